/// Takes a run from its last task result to published outputs, at the coordinator. The outputs are written
/// under temporary names, replicated to a second node, and only then named in the manifest. A former
/// coordinator that writes late therefore cannot corrupt them (Jobs.md, Outputs).
public struct Publication: Equatable, Sendable {
    /// An action for the coordinator to perform.
    public enum Action: Equatable, Sendable {
        /// Write the result blobs into temporary output files, then hash, fsync and rename these.
        case assemble
        /// Ask this node to copy the outputs.
        case replicate(Digest, to: NodeID)
        /// The outputs are on these nodes. This is repeated until the coordinator has ended the run.
        case publish(outputs: Digest, replicas: [NodeID])
        /// The outputs cannot be made; the reason is the last error.
        case giveUp(reason: String)
    }

    enum State: Equatable, Sendable {
        /// Blobs are still missing.
        case idle
        /// The runtime is writing the outputs.
        case assembling
        /// The runtime is still writing, but a blob was lost, so the outputs will be ignored.
        case abandoned
        /// Assembly failed, and is retried after a pause.
        case resting(BackOff, reason: String)
        /// The outputs are here, and are copied to a second node.
        case made(Replication)
        /// Nothing more to do.
        case over
    }

    private(set) var state = State.idle
    private var wait: BackOff?

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? {
        switch state {
        case .resting(let wait, _): wait.until
        case .made(let replication): replication.nextDeadline
        case .idle, .assembling, .abandoned, .over: nil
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
        if state == .assembling { state = .made(Replication(of: outputs, bytes: bytes)) }
    }

    /// Another node has stored outputs.
    mutating func replicated(_ outputs: Digest, by peer: Peer) {
        guard case .made(var replication) = state, replication.outputs == outputs else { return }
        replication.confirm(by: peer)
        state = .made(replication)
    }

    /// Extends the deadlines by the time for which this process was paused.
    mutating func stalled(_ length: Span) {
        guard case .made(var replication) = state else { return }
        replication.stalled(length)
        state = .made(replication)
    }

    /// Handles a failed assembly, caused for example by a full disk or a missing blob.
    mutating func failed(reason: String, now: Instant) -> [Action] {
        if state == .abandoned { state = .idle }
        guard state == .assembling else { return [] }
        guard var again = wait else {
            let first = BackOff(now: now)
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
        case .resting(let wait, _) where wait.until <= now:
            state = .assembling
            return [.assemble]
        case .made(var replication):
            let step =
                record.hasObjectStore || record.fault.isInjected.completeWithoutReplica
                ? .done(replicas: [view.me]) : replication.advance(record.header, view, now: now)
            state = .made(replication)
            switch step {
            case .wait: return []
            case .ask(let node): return [.replicate(replication.outputs, to: node)]
            case .done(let replicas): return [.publish(outputs: replication.outputs, replicas: replicas)]
            case .failed:
                // Our own files may be damaged, so they are written again.
                state = .assembling
                return [.assemble]
            }
        case .idle, .assembling, .abandoned, .resting, .over: return []
        }
    }
}
