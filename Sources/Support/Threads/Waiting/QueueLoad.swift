import Synchronization

/// Counts the items of a kind of background work for the metrics. All queues with one name share the counts.
public final class QueueLoad: Sendable {
    /// The numbers of items that wait, that run, and that have been done.
    public struct Counts: Equatable, Sendable {
        public var waiting = 0
        public var running = 0
        public var done = 0
    }

    private static let loads = Mutex<[String: QueueLoad]>([:])
    private let counts = Mutex(Counts())

    /// The counts of this process, by the name of the work.
    public static var all: [String: Counts] { loads.withLock { $0 }.mapValues { $0.counts.withLock { $0 } } }

    static func named(_ name: String) -> QueueLoad {
        loads.withLock { loads in
            let load = loads[name] ?? QueueLoad()
            loads[name] = load
            return load
        }
    }

    /// Counts items that were queued or, if negative, withdrawn.
    func add(_ count: Int = 1) { counts.withLock { $0.waiting += count } }

    func begin() { counts.withLock { ($0.waiting, $0.running) = ($0.waiting - 1, $0.running + 1) } }

    func end() { counts.withLock { ($0.running, $0.done) = ($0.running - 1, $0.done + 1) } }

    /// Runs an item that was queued.
    func run<Value>(_ work: () throws -> Value) rethrows -> Value {
        begin()
        defer { end() }
        return try work()
    }
}
