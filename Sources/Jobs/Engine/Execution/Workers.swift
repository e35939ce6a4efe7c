import Foundation
import Synchronization

/// Runs pixel work on dedicated threads, never on an event loop or Swift's cooperative pool (Reading.md).
enum Workers {
    /// Runs `body` on `count` threads at once and returns when all have ended; throws the first error in
    /// worker order.
    static func run(
        _ count: Int, _ body: @escaping @Sendable (_ worker: Int) throws -> Void
    ) throws {
        let failures = Mutex<[Int: any Error]>([:])
        let group = DispatchGroup()
        for worker in 0..<count {
            start("worker \(worker)", in: group) {
                do {
                    try body(worker)
                } catch {
                    failures.withLock { $0[worker] = error }
                }
            }
        }
        group.wait()
        let first = failures.withLock { found in found.keys.min().flatMap { found[$0] } }
        if let first { throw first }
    }

    /// Runs `body` on a thread of its own, whose end `group` waits for.
    ///
    /// - Parameter name: the thread's name in debuggers.
    static func start(_ name: String, in group: DispatchGroup, _ body: @escaping @Sendable () -> Void) {
        group.enter()
        let thread = Thread {
            body()
            group.leave()
        }
        thread.name = "arbutus \(name)"
        thread.stackSize = 4 << 20
        thread.start()
    }
}

/// The job was told to stop.
public struct JobCancelled: Error, CustomStringConvertible {
    public var description: String { "stopped; run the same command again to resume" }

    public init() {}
}
