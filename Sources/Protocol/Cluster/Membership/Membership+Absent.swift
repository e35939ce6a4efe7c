// This extension lists the unreachable members that may return, and lets an operator remove one (Members.md,
// Leaving).

/// A member that is away and may come back.
public struct Absentee: Equatable, Sendable {
    public let id: NodeID
    /// Whether the member is only suspect, and may still answer.
    public let isSuspect: Bool
    /// When the member fell silent, or nil if that was before this node started.
    public let silentSince: Instant?
    /// The member's last known rendering engine and capacity.
    public let engine: EngineState?

    public init(id: NodeID, isSuspect: Bool = false, silentSince: Instant? = nil, engine: EngineState? = nil)
    {
        self.id = id
        self.isSuspect = isSuspect
        self.silentSince = silentSince
        self.engine = engine
    }
}

extension Membership {
    /// Members that are away, without guests and those whose address another node has now.
    public var absentees: [Absentee] {
        let replaced = replaced
        let taken = addressesInUse
        let rows = table.rows.filter {
            [.suspect, .dead].contains($0.status) && !replaced.contains($0.id) && !$0.record.isGuest
        }
        let unseen = remembered.filter { table.slot(of: $0.id) == nil && !taken.contains($0.address) }
        return rows.map {
            Absentee(
                id: $0.id, isSuspect: $0.status == .suspect, silentSince: $0.silentSince,
                engine: $0.record.claim.engine)
        } + unseen.map { Absentee(id: $0.id, engine: $0.claim.engine) }
    }

    /// The seeds and members that this node keeps dialling, without guests (temporary compute nodes).
    public var missingPeers: [DialTarget] {
        reconnector.wanted.map(\.target).filter { target in
            guard case .member(let id, _) = target else { return true }
            return table[id]?.record.isGuest != true
        }
    }

    /// Whether the first dial of every seed has ended.
    public var hasHeardSeeds: Bool { reconnector.hasHeardAllSeeds }

    /// Whether a member is dead, or was not heard of since this node started.
    public func isRemovable(_ id: NodeID) -> Bool {
        table[id].map { $0.status == .dead } ?? remembered.contains { $0.id == id }
    }

    /// Removes a dead member at an operator's request. If it returns, it refutes the removal and rejoins.
    mutating func remove(_ id: NodeID) {
        guard phase == .running, isRemovable(id) else { return }
        if let row = table[id] {
            hearEnd(id, row.version, .left)
        } else {
            remembered.removeAll { $0.id == id }
            reconnector.release(id)
            persist(.gone(id))
        }
    }
}
