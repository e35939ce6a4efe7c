import Synchronization

/// A cancellation flag that any thread can set and that long-running work polls.
public final class StopSignal: Sendable {
    private let flag = Atomic(false)

    public init() {}

    /// Whether cancellation was requested.
    public var isSet: Bool { flag.load(ordering: .acquiring) }

    /// - Returns: whether it was set already.
    @discardableResult
    public func set() -> Bool { flag.exchange(true, ordering: .acquiringAndReleasing) }
}
