import Foundation

/// A mutex with a condition variable: it protects shared state, and lets threads wait for changes to it. Use
/// the standard library's `Mutex` where no thread waits.
///
/// The class is `@unchecked Sendable` because it accesses `state` only while `condition` is locked. The
/// compiler checks the types that are built on it.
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

    /// Reads or changes the state without waking any thread.
    public func withLock<Result, Failure: Error>(
        _ body: (inout sending State) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        condition.lock()
        defer { condition.unlock() }
        return try body(&state.pointee)
    }

    /// Changes the state and wakes all waiting threads.
    public func change<Result, Failure: Error>(
        _ body: (inout sending State) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        // A thread that is woken before the lock is free would only go back to sleep.
        defer { condition.broadcast() }
        return try withLock(body)
    }

    /// Changes the state and wakes one waiting thread. Use it when any one of them can consume the change.
    public func offer<Result>(_ body: (inout sending State) -> sending Result) -> sending Result {
        defer { condition.signal() }
        return withLock(body)
    }

    /// Waits until `body` returns a value. It is called at once, and again after each change.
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

    /// Waits until `body` returns a value. Returns nil on timeout.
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
