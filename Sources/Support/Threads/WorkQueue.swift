package import Dispatch

/// A serial queue that takes a thread only while it has work.
public struct WorkQueue: Sendable {
    /// Tests suspend this.
    package let queue: DispatchQueue
    private let load: QueueLoad

    /// - Parameter name: says in the metrics what the queue does.
    public init(_ name: String) {
        queue = DispatchQueue(label: "arbutus \(name)")
        load = .named(name)
    }

    /// Queues work.
    public func async(_ work: @escaping @Sendable () -> Void) {
        load.add()
        queue.async { load.run(work) }
    }

    /// Queues work, and waits for its result.
    public func sync<Value>(execute work: () throws -> Value) rethrows -> Value {
        load.add()
        return try queue.sync { try load.run(work) }
    }
}

extension NodeClock {
    /// Queues `work` after `span`.
    public func after(_ span: Duration, on queue: WorkQueue, _ work: @escaping @Sendable () -> Void) {
        after(span) { queue.async(work) }
    }
}
