/// Tracks which live peers this node cannot dial, and whether any peer can dial it (Networks.md).
///
/// A failed dial proves little, because the peer may have died. It leads to a test dial, and if that fails
/// too, the peer has to answer a probe before it is listed.
struct DialChecks: Sendable {
    /// The progress of the check of one peer. A peer without a step is not being checked, which is also
    /// where any step leads when the peer dies or gets another address.
    enum Step: Equatable, Sendable {
        /// A test dial begins once the peer is alive and has an address. → testing (`beginTest`)
        case due
        /// A test dial is under way. `addressTested` leads to:
        /// - none, if the peer answers at the address in its record, or is known to be undialable;
        /// - moving, if it answers at another address;
        /// - testing, if it does not answer, but its datagrams come from elsewhere;
        /// - due, if it is suspect meanwhile, and has not moved;
        /// - confirming otherwise.
        case testing(Address)
        /// The test has failed, and the peer is probed. → none and listed if it answers, or else due
        /// (`probeEnded`)
        case confirming(DialObstacle)
        /// The peer is dialled at the address at which it has answered. → none, once it has been told that
        /// address (`tellNewAddress`) or the dial has failed (`noteFailedDial`)
        case moving(Address)
    }

    /// The listed and the dial-only peers are tested again in turn, one at this interval.
    static let retestInterval = Span.seconds(5)

    /// The findings, with a complete list.
    var local = Reachability()
    /// The findings that the newest record was to carry.
    var announced = Reachability()
    var steps: [NodeID: Step] = [:]
    /// The peers that have dialled this node, and have not reported a failure since.
    var dialledBy: Set<NodeID> = []
    /// The present peers that report that they cannot dial this node.
    var listedBy: Set<NodeID> = []
    /// The present peers that report any fault.
    var faulty: Set<NodeID> = []
    /// The peers whose datagrams used to come from the address in their records.
    var seenAtAddress: Set<NodeID> = []
    /// For those whose datagrams now come from another host, the address at which they would listen there.
    var seenElsewhere: [NodeID: Address] = [:]
    /// The addresses from which peers have opened their present links to this node.
    var linkSources: [NodeID: Address] = [:]
    private var lastRetest: (peer: NodeID, at: Instant)?

    /// Whether some connection in the cluster is known to fail.
    var hasFaults: Bool { local.hasFaults || !faulty.isEmpty }

    /// Begins a check, unless one is under way.
    mutating func doubt(_ peer: NodeID) { steps[peer] = steps[peer] ?? .due }

    /// Begins the check of the next listed or dial-only peer, if it is time.
    mutating func retest(dialOnly: Set<NodeID>, now: Instant) {
        guard !local.undialable.isEmpty || !dialOnly.isEmpty,
            lastRetest.map({ now - $0.at >= Self.retestInterval }) ?? true
        else { return }
        let listed = dialOnly.union(local.undialable.keys).sorted()
        let next = listed.first { id in lastRetest.map { id > $0.peer } ?? true } ?? listed[0]
        lastRetest = (next, now)
        doubt(next)
    }

    /// Forgets what was found out about a peer's address.
    mutating func forgetAddress(of peer: NodeID) {
        steps[peer] = nil
        local.undialable[peer] = nil
        seenAtAddress.remove(peer)
        seenElsewhere[peer] = nil
    }

    /// Forgets a dead peer, except where it was seen, because a machine that sleeps may wake elsewhere.
    mutating func forgetDead(_ peer: NodeID) {
        let wasSeen = seenAtAddress.contains(peer)
        forget(peer)
        if wasSeen { seenAtAddress.insert(peer) }
    }

    /// Forgets a peer whose process has ended.
    mutating func forget(_ peer: NodeID) {
        forgetAddress(of: peer)
        dialledBy.remove(peer)
        listedBy.remove(peer)
        faulty.remove(peer)
    }
}

extension DialObstacle {
    /// Returns nil for a failure that the network has not caused.
    init?(_ failure: DialFailure) {
        switch failure {
        case .timedOut: self = .noAnswer
        case .refused, .ourselves, .otherStart: self = .refused
        case .stalled: self = .largePackets
        case .noLink: return nil
        }
    }
}
