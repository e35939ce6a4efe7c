// Members that are away: who of them is waited for, and how an operator removes one (Members.md, Leaving).

/// A member that is away and may come back.
public struct Absentee: Equatable, Sendable {
    public let id: NodeID
    /// It is only suspect: it may answer in a moment.
    public let isSuspect: Bool
    /// Since when nobody hears of it; nil: since before this node started.
    public let silentSince: Instant?
    /// What it offered to jobs.
    public let engine: EngineState?

    public init(id: NodeID, isSuspect: Bool = false, silentSince: Instant? = nil, engine: EngineState? = nil)
    {
        (self.id, self.isSuspect, self.silentSince, self.engine) = (id, isSuspect, silentSince, engine)
    }
}

extension Membership {
    /// Members that are away, without guests and those whose address another node has now.
    public var absentees: [Absentee] {
        let (replaced, taken) = (replaced, addressesInUse)
        let rows = table.rows.filter {
            [.suspect, .dead].contains($0.standing) && !replaced.contains($0.id) && !$0.record.isGuest
        }
        let unseen = remembered.filter { table.slot(of: $0.id) == nil && !taken.contains($0.address) }
        return rows.map {
            Absentee(
                id: $0.id, isSuspect: $0.standing == .suspect, silentSince: $0.silentSince,
                engine: $0.record.claim.engine)
        } + unseen.map { Absentee(id: $0.id, engine: $0.claim.engine) }
    }

    /// The seeds and members that this node dials until they answer; guests are not missed.
    public var sought: [DialTarget] {
        reconnector.wanted.map(\.target).filter { target in
            guard case .member(let id, _) = target else { return true }
            return table[id]?.record.isGuest != true
        }
    }

    /// Whether the first dial of every seed has ended.
    public var hasHeardSeeds: Bool { reconnector.hasHeardAllSeeds }

    /// Whether a member is dead, or was not heard of since this node started.
    public func isRemovable(_ id: NodeID) -> Bool {
        table[id].map { $0.standing == .dead } ?? remembered.contains { $0.id == id }
    }

    /// An operator says that a dead member will not come back. If it does, it contradicts that and is a
    /// member again.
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
