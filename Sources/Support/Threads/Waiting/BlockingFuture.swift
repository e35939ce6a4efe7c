import Foundation

/// A blocking future: one thread sets a result, and other threads wait for it.
public final class BlockingFuture<Value: Sendable>: Sendable {
    private let result = Monitor<Result<Value, any Error>?>(nil)
    private let resolved = StopSignal()

    public init() {}

    /// Sets the result. Later calls are ignored.
    public func resolve(_ result: Result<Value, any Error>) {
        self.result.change { $0 = $0 ?? result }
        resolved.set()
    }

    /// Calls `handler` with the result: at once if there is one, or else on the thread that sets it.
    public func whenResolved(_ handler: @escaping @Sendable (Result<Value, any Error>) -> Void) {
        _ = resolved.observe { [result] in result.withLock { $0 }.map(handler) }
    }

    /// Waits for the result; nil when it does not come in time.
    public func wait(atMost span: Duration) throws -> Value? { try result.wait(atMost: span) { $0 }?.get() }

    /// Waits for the result.
    public func wait() throws -> Value { try result.wait { $0 }.get() }

    /// Runs asynchronous work, and blocks the calling thread until it ends. The end of the thread's inquiry
    /// cancels it.
    public static func run(_ body: @escaping @Sendable () async throws -> Value) throws -> Value {
        let result = BlockingFuture()
        let task = Task {
            do { result.resolve(.success(try await body())) } catch { result.resolve(.failure(error)) }
        }
        let endObserving = Inquiry.current?.stop.observe {
            result.resolve(.failure(InquiryFailure.cancelled))
            task.cancel()
        }
        defer { endObserving?() }
        return try result.wait()
    }
}
