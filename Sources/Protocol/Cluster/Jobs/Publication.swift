// How the blobs become outputs that nobody can spoil: laid out under temporary names, and only then named in
// the manifest. A late writer of an old term writes files that no manifest names (Jobs.md, Outputs). The
// manifest waits for a replica on a second node.

/// Takes one run from its last blob to its manifest, at the coordinator.
public struct Publication: Equatable, Sendable {
    /// What the coordinator has to do.
    public enum Action: Equatable, Sendable {
        /// Lay the blobs into temporary outputs; digest, fsync, rename.
        case assemble
        /// Ask this node to copy the outputs.
        case replicate(Digest, to: NodeID)
        /// The outputs are on these nodes. This is repeated until the coordinator has ended the run.
        case publish(outputs: Digest, holders: [NodeID])
        /// The outputs cannot be made; the reason is the last error.
        case giveUp(reason: String)
    }

    enum State: Equatable, Sendable {
        /// Blobs are still missing.
        case idle
        /// The shell lays them out.
        case assembling
        /// The shell still lays them out, but a blob is missing now: whatever comes of it does not count.
        case abandoned
        /// It failed; again after a pause.
        case resting(BackOff, reason: String)
        /// The outputs are here, and are copied to a second node.
        case made(Replication)
        /// Nothing more to do.
        case over
    }

    private(set) var state = State.idle
    private var wait: BackOff?

    /// When `advance` has something to do.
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

    /// Every blob that the run can have is here.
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

    /// The sheets or partitions changed that the outputs describe, so even finished outputs do not count.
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

    /// Our own stall is no delay of the replica.
    mutating func stalled(_ length: Span) {
        guard case .made(var replication) = state else { return }
        replication.stalled(length)
        state = .made(replication)
    }

    /// The shell could not assemble: a full disk, a blob that vanished.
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

    /// Publishes what is safe, and tries again after a failure.
    mutating func advance(_ record: KeptRecord, _ view: PeerView, now: Instant) -> [Action] {
        switch state {
        case .resting(let wait, _) where wait.until <= now:
            state = .assembling
            return [.assemble]
        case .made(var replication):
            let step =
                record.hasObjectStore || record.fault.is.completeWithoutReplica
                ? .done(holders: [view.me]) : replication.advance(record.header, view, now: now)
            state = .made(replication)
            switch step {
            case .wait: return []
            case .ask(let node): return [.replicate(replication.outputs, to: node)]
            case .done(let holders): return [.publish(outputs: replication.outputs, holders: holders)]
            case .failed:
                // Our own files may be damaged, so they are written again.
                state = .assembling
                return [.assemble]
            }
        case .idle, .assembling, .abandoned, .resting, .over: return []
        }
    }
}
