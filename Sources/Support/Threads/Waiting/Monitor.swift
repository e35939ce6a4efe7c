import Foundation

/// State that several threads share, and can wait for: a lock with the state inside, so that nobody touches
/// it without. Where nobody waits, the standard library's `Mutex` does.
///
/// `@unchecked` stands for this one class's promise that `state` is touched under `condition` alone; what is
/// built of it is checked by the compiler.
public final class Monitor<State>: @unchecked Sendable {
    private let condition = NSCondition()
    private let state: UnsafeMutablePointer<State>

    /// - Parameter state: belongs to the monitor from now on.
    public init(_ state: consuming sending State) {
        self.state = .allocate(capacity: 1)
        self.state.initialize(to: state)
    }

    deinit {
        state.deinitialize(count: 1)
        state.deallocate()
    }

    /// Reads or changes the state; nobody who waits is woken.
    public func withLock<Result, Failure: Error>(
        _ body: (inout sending State) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        condition.lock()
        defer { condition.unlock() }
        return try body(&state.pointee)
    }

    /// Changes the state, and has everybody who waits look at it again.
    public func change<Result, Failure: Error>(
        _ body: (inout sending State) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        condition.lock()
        defer {
            condition.broadcast()
            condition.unlock()
        }
        return try body(&state.pointee)
    }

    /// As `change`, but only one of those who wait looks again: for a change that any of them can take up,
    /// and that leaves nothing for a second one.
    public func offer<Result>(_ body: (inout sending State) -> sending Result) -> sending Result {
        defer { condition.signal() }
        return withLock(body)
    }

    /// Waits until `body` gives something; it is called at once, and again after each change.
    public func wait<Result, Failure: Error>(
        for body: (inout sending State) throws(Failure) -> sending Result?
    ) throws(Failure) -> sending Result {
        condition.lock()
        defer { condition.unlock() }
        while true {
            if let result = try body(&state.pointee) { return result }
            condition.wait()
        }
    }

    /// Waits until `body` gives something; nil when it did not in time.
    public func wait<Result, Failure: Error>(
        atMost span: Duration, for body: (inout sending State) throws(Failure) -> sending Result?
    ) throws(Failure) -> sending Result? {
        let end = Date(timeIntervalSinceNow: span / .seconds(1))
        condition.lock()
        defer { condition.unlock() }
        while true {
            if let result = try body(&state.pointee) { return result }
            guard condition.wait(until: end) else { return try body(&state.pointee) }
        }
    }
}
