package import Threads

/// A thread pool for blocking network transfers. Work beyond the thread count is queued in order.
package typealias TransferQueue = WorkThreads<@Sendable () -> Void>

extension TransferQueue {
    /// - Parameter atOnce: the number of concurrent transfers, at least 1.
    package convenience init(_ name: String, atOnce: Int) {
        self.init(name, count: atOnce, replacesBlocked: true) { next in
            while let transfer = next() { transfer() }
        }
    }

    /// Drops queued work and returns when the running transfers have ended.
    package func shutDown() {
        close()
        wait()
    }
}
