/// Detects killed processes quickly. Unlike a silent host, their kernel resets connections and refuses new
/// ones. If a second node (a witness) is refused too, the suspicion timeout drops from five seconds to one
/// (Members.md, Suspicion).
public struct FastPath: Equatable, Sendable {
    /// What the runtime does next.
    public enum Action: Equatable, Sendable {
        case redial(NodeID)
        case askWitnesses(NodeID, UInt64)
        /// Suspect the peer, which refused this node and a witness, if there is one.
        case suspect(NodeID)
    }

    /// The check of one broken link: first a redial, then a request to witnesses.
    enum LinkCheck: Equatable, Sendable {
        case redialling(NodeID)
        case asking(NodeID, UInt64, until: Instant)

        var subject: NodeID {
            switch self {
            case .redialling(let id), .asking(let id, _, _): id
            }
        }
    }

    private(set) var linkChecks: [LinkCheck] = []
    private let timeout: Span
    /// The time at which `timer` must next be called.
    public private(set) var nextDeadline = Instant.never

    public init(_ configuration: Configuration) { timeout = configuration.witnessSpan }

    /// Handles a broken link. Refusals without an earlier link prove nothing, and are not checked.
    public mutating func linkBroke(_ peer: NodeID) -> [Action] {
        guard !linkChecks.contains(where: { $0.subject == peer }) else { return [] }
        linkChecks.append(.redialling(peer))
        return [.redial(peer)]
    }

    /// Handles a refused redial. `alone` means that no other member can act as a witness.
    public mutating func refused(_ peer: NodeID, alone: Bool, nonce: UInt64, at now: Instant) -> [Action] {
        guard let at = linkChecks.firstIndex(of: .redialling(peer)) else { return [] }
        if alone {
            linkChecks.remove(at: at)
            return [.suspect(peer)]
        }
        linkChecks[at] = .asking(peer, nonce, until: now + timeout)
        refreshDeadline()
        return [.askWitnesses(peer, nonce)]
    }

    /// Whether a link to this peer broke and is being looked into.
    public func isFollowing(_ peer: NodeID) -> Bool { linkChecks.contains { $0.subject == peer } }

    /// Ends the check after the redial timed out. The ordinary probes judge silent hosts.
    public mutating func timedOut(_ peer: NodeID) { drop(peer) }

    /// Ends the check, because an authenticated frame arrived.
    public mutating func heard(_ peer: NodeID) { if !linkChecks.isEmpty { drop(peer) } }

    /// A relay answers whether its own dial was refused too.
    public mutating func witnessed(_ nonce: UInt64, refused: Bool) -> [Action] {
        for check in linkChecks {
            if case .asking(let peer, nonce, _) = check {
                drop(peer)
                return refused ? [.suspect(peer)] : []
            }
        }
        return []
    }

    /// Drops the checks whose witnesses did not answer in time.
    public mutating func timer(_ now: Instant) {
        guard now >= nextDeadline else { return }
        linkChecks.removeAll {
            if case .asking(_, _, let until) = $0 { return until <= now }
            return false
        }
        refreshDeadline()
    }

    private mutating func drop(_ peer: NodeID) {
        linkChecks.removeAll { $0.subject == peer }
        refreshDeadline()
    }

    private mutating func refreshDeadline() {
        nextDeadline = .never
        for case .asking(_, _, let until) in linkChecks { nextDeadline = min(nextDeadline, until) }
    }
}
