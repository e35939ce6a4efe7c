import Synchronization

/// A cancellation flag that any thread can set. Long-running work polls it, and blocked work observes it.
public final class StopSignal: Sendable {
    private let flag = Atomic(false)
    private let observers = Mutex<(handlers: [Int: @Sendable () -> Void], count: Int)>(([:], 0))

    public init() {}

    /// Whether cancellation was requested.
    public var isSet: Bool { flag.load(ordering: .acquiring) }

    /// - Returns: whether it was set already.
    @discardableResult
    public func set() -> Bool {
        let wasSet = flag.exchange(true, ordering: .acquiringAndReleasing)
        for handler in observers.withLock({ exchange(&$0.handlers, with: [:]) }).values { handler() }
        return wasSet
    }

    /// Calls `handler` once when the signal is set, or at once if it is set already.
    ///
    /// - Returns: the function that ends the observation.
    public func observe(_ handler: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        let number = observers.withLock {
            $0.count += 1
            $0.handlers[$0.count] = handler
            return $0.count
        }
        if isSet { set() }
        return { self.observers.withLock { $0.handlers[number] = nil } }
    }
}
