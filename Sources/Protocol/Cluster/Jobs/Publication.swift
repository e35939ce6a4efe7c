// How the blobs become outputs that nobody can spoil: laid out under temporary names, and only then named in
// the manifest. A late writer of an old term writes files that no manifest names (Jobs.md, Outputs). The
// second copy is made afterwards (`OutputCopies`): until then the tasks' results are on other nodes.

/// Takes one run from its last blob to its manifest, at the coordinator.
public struct Publication: Equatable, Sendable {
    /// What the coordinator has to do.
    public enum Action: Equatable, Sendable {
        /// Lay the blobs into temporary outputs; digest, fsync, rename.
        case assemble
        /// Outputs and manifest are on our disk: replace the manifest.
        case publish(outputs: Digest)
        /// The outputs cannot be made; the reason is the last error.
        case giveUp(reason: String)
    }

    /// So long it waits at most until other nodes have the results, too.
    static let timeout = Span.seconds(10)

    enum State: Equatable, Sendable {
        /// Blobs are still missing.
        case idle
        /// The shell lays them out.
        case assembling
        /// The shell still lays them out, but a blob is missing now: whatever comes of it does not count.
        case abandoned
        /// It failed; again after a pause.
        case resting(BackOff, reason: String)
        /// They are here. Results that only this node has are still on their way to another.
        case made(Digest, since: Instant)
        /// Nothing more to do.
        case over
    }

    private(set) var state = State.idle
    private var wait: BackOff?

    /// When `advance` has something to do.
    public var nextDeadline: Instant? {
        switch state {
        case .resting(let wait, _): wait.until
        case .made(_, let since): since + Self.timeout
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

    /// The outputs are on our disk.
    ///
    /// - Parameter areSafe: other nodes have all results, so that the outputs can be made again without us.
    mutating func assembled(_ outputs: Digest, areSafe: Bool, now: Instant) -> [Action] {
        if state == .abandoned { state = .idle }
        guard state == .assembling else { return [] }
        state = .made(outputs, since: now)
        return advance(areSafe: areSafe, now: now)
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
    mutating func advance(areSafe: @autoclosure () -> Bool, now: Instant) -> [Action] {
        switch state {
        case .resting(let wait, _) where wait.until <= now:
            state = .assembling
            return [.assemble]
        case .made(let outputs, let since) where areSafe() || now - since >= Self.timeout:
            state = .over
            return [.publish(outputs: outputs)]
        case .idle, .assembling, .abandoned, .resting, .made, .over: return []
        }
    }
}
