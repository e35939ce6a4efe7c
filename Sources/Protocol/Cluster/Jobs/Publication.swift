/// Takes a run from its last task result to published outputs, at the coordinator. The outputs are written
/// under temporary names, replicated to a second node, and only then named in the manifest. A former
/// coordinator that writes late therefore cannot corrupt them (Replicas.md, Outputs).
public struct Publication: Equatable, Sendable {
    /// An action for the coordinator to perform.
    public enum Action: Equatable, Sendable {
        /// Write the result blobs into temporary output files, then hash, fsync and rename these.
        case assemble
        /// The outputs are on these nodes. This is repeated until the coordinator has ended the run.
        case publish(outputs: Digest, replicas: [NodeID])
        /// The outputs cannot be made; the reason is the last error.
        case giveUp(reason: String)
    }

    /// Outputs that wait for their replica, which `ReplicaReconciler` requests.
    struct MadeOutputs: Equatable, Sendable {
        let outputs: Digest
        let bytes: Int
        /// The nodes that confirmed a replica, with their start ids.
        var confirmed: [NodeID: UInt64] = [:]
        /// The nodes that had the space for a replica. Their free space shrinks while they copy.
        var candidates: Set<NodeID> = []

        func nodes(with me: NodeID) -> [NodeID] { ([me] + confirmed.keys).sorted() }
    }

    enum State: Equatable, Sendable {
        /// Blobs are still missing.
        case idle
        /// The runtime is writing the outputs.
        case assembling
        /// The runtime is still writing, but a blob was lost, so the outputs will be ignored.
        case abandoned
        /// Assembly failed, and is retried after a pause.
        case resting(Backoff, reason: String)
        /// The outputs are here, and are copied to a second node.
        case made(MadeOutputs)
        /// Nothing more to do.
        case over
    }

    private(set) var state = State.idle
    private var wait: Backoff?

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? {
        switch state {
        case .resting(let wait, _): wait.due
        case .idle, .assembling, .abandoned, .made, .over: nil
        }
    }

    /// True from the first assembly until the outputs are published: the blobs stay pinned.
    public var isAtWork: Bool {
        switch state {
        case .idle, .over: false
        case .assembling, .abandoned, .resting, .made: true
        }
    }

    /// Whether the outputs already take up space on the disk.
    var isWritingOrWritten: Bool { if case .resting = state { false } else { isAtWork } }

    /// Starts the assembly. Call it once all available blobs of the run are on this node.
    mutating func begin() -> [Action] {
        guard state == .idle else { return [] }
        state = .assembling
        return [.assemble]
    }

    /// A blob turned out to be missing before the outputs were made: start again with `begin`.
    mutating func interrupt() {
        switch state {
        case .assembling: state = .abandoned
        case .resting: state = .idle
        case .idle, .abandoned, .made, .over: break
        }
    }

    /// Discards even finished outputs, because the sheets or partitions that they describe have changed.
    mutating func discard() {
        if case .made = state { state = .idle } else { interrupt() }
    }

    /// The outputs are on our disk.
    mutating func assembled(_ outputs: Digest, bytes: Int) {
        if state == .abandoned { state = .idle }
        if state == .assembling { state = .made(MadeOutputs(outputs: outputs, bytes: bytes)) }
    }

    /// Another node has stored outputs.
    mutating func replicated(_ outputs: Digest, by peer: Peer) {
        guard case .made(var made) = state, made.outputs == outputs else { return }
        made.confirmed[peer.id] = peer.start
        state = .made(made)
    }

    /// Writes the outputs again, because no node can copy them and they may be damaged.
    mutating func reassemble() -> [Action] {
        guard case .made = state else { return [] }
        state = .assembling
        return [.assemble]
    }

    /// Handles a failed assembly, caused for example by a full disk or a missing blob.
    mutating func failed(reason: String, now: Instant) -> [Action] {
        if state == .abandoned { state = .idle }
        guard state == .assembling else { return [] }
        guard var again = wait else {
            let first = Backoff(failedAt: now)
            wait = first
            state = .resting(first, reason: reason)
            return []
        }
        guard again.failedAgain(now: now) else {
            state = .over
            return [.giveUp(reason: reason)]
        }
        wait = again
        state = .resting(again, reason: reason)
        return []
    }

    /// Publishes the outputs once they are replicated, and retries after a failure.
    mutating func advance(_ record: ReplicatedRecord, _ view: PeerView, now: Instant) -> [Action] {
        switch state {
        case .resting(let wait, _) where wait.due <= now:
            state = .assembling
            return [.assemble]
        case .made(var made):
            made.confirmed = made.confirmed.filter { $0.key != view.me && view.isSameStart($0.key, $0.value) }
            let nodes = made.nodes(with: view.me)
            made.candidates.formUnion(view.replicaNodes(besides: nodes, bytes: made.bytes).map(\.id))
            state = .made(made)
            let isReplicated =
                view.isReplicated(on: nodes, bytes: 0)
                || view.isReplicated(on: nodes, bytes: made.bytes)
                    && !view.replicaNodes(besides: nodes, bytes: 0).contains {
                        made.candidates.contains($0.id)
                    }
            let needsNoReplica = record.hasObjectStore || record.fault.isInjected.completeWithoutReplica
            guard needsNoReplica || isReplicated && nodes.contains(where: view.hasSoundReplicas) else {
                return []
            }
            let sound = nodes.filter(view.hasSoundReplicas)
            return [
                .publish(outputs: made.outputs, replicas: Array(sound.prefix(JobHeader.maxOutputReplicas)))
            ]
        case .idle, .assembling, .abandoned, .resting, .over: return []
        }
    }
}
