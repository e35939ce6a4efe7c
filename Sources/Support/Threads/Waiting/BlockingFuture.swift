import Foundation

/// A result that other threads wait for.
public final class Awaited<Value: Sendable>: Sendable {
    private let result = Monitor<Result<Value, any Error>?>(nil)

    public init() {}

    /// Gives the result; a second one is ignored.
    public func give(_ result: Result<Value, any Error>) { self.result.change { $0 = $0 ?? result } }

    /// Waits for the result; nil when it does not come in time.
    public func wait(atMost span: Duration) throws -> Value? { try result.wait(atMost: span) { $0 }?.get() }

    /// Waits for the result.
    public func wait() throws -> Value { try result.wait { $0 }.get() }

    /// Runs asynchronous work from a thread that has nothing else to do.
    public static func run(_ body: @escaping @Sendable () async throws -> Value) throws -> Value {
        let result = Awaited()
        Task {
            do { result.give(.success(try await body())) } catch { result.give(.failure(error)) }
        }
        return try result.wait()
    }
}
