/// Gets the outputs that a coordinator has assembled onto a second node, before the job is complete.
struct Replication: Equatable, Sendable {
    /// A node gets this time, plus a second for each megabyte, before the next one is asked.
    static let baseTimeout = Span.seconds(30)

    enum Step: Equatable {
        case wait
        case ask(NodeID)
        /// The outputs are on these nodes, and the job may end.
        case done(replicas: [NodeID])
        /// Every candidate node has timed out.
        case failed
    }

    private struct Request: Equatable {
        let node: NodeID
        var deadline: Instant
        var retry = RetryBackoff()
    }

    let outputs: Digest
    private let bytes: Int
    private var request: Request?
    private var timedOut: Set<NodeID> = []
    /// The nodes that confirmed a replica, with their start ids.
    private var confirmed: [NodeID: UInt64] = [:]

    init(of outputs: Digest, bytes: Int) { (self.outputs, self.bytes) = (outputs, bytes) }

    var nextDeadline: Instant? { request.map { min($0.deadline, $0.retry.due) } }

    mutating func confirm(by peer: Peer) { confirmed[peer.id] = peer.start }

    mutating func stalled(_ length: Span) {
        if let deadline = request?.deadline { request?.deadline = deadline + length }
    }

    mutating func advance(_ header: JobHeader, _ view: PeerView, now: Instant) -> Step {
        let replica = view.others.first { confirmed[$0.id] == $0.start && !$0.isTransient }
        var candidates = view.replicaNodes(besides: [view.me], bytes: bytes).map(\.id)
        // The free space of the asked node shrinks while it copies.
        if let node = request?.node, view.isAliveOrSuspect(node), view[node]?.canCoordinateAndStore == true {
            candidates.append(node)
        }
        guard replica == nil, !candidates.isEmpty else {
            request = nil
            return .done(replicas: [view.me, replica?.id].compactMap(\.self).sorted())
        }
        if let request, request.deadline <= now { timedOut.insert(request.node) }
        candidates.removeAll(where: timedOut.contains)
        let live = Self.preference(for: header, view).filter(candidates.contains)
        if request.map({ live.contains($0.node) }) != true {
            request = live.first.map {
                Request(node: $0, deadline: now + Self.baseTimeout + .seconds(bytes >> 20))
            }
        }
        guard let node = request?.node else { return candidates.isEmpty ? .failed : .wait }
        return request?.retry.fireIfDue(now) == true ? .ask(node) : .wait
    }

    /// Record replicas come first, since they have the plan. A sheet goes to the next node by id instead,
    /// which spreads the replicas of a mosaic as evenly as its sheets.
    private static func preference(for header: JobHeader, _ view: PeerView) -> [NodeID] {
        let first =
            header.sheet == nil
            ? header.termState.recordReplicas : view.others.map(\.id).filter { $0 > view.me }
        return first.filter(view.isAlive) + view.others.map(\.id)
    }
}
