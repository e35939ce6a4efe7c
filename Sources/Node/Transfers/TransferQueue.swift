package import Threads

/// Threads for what waits on the network: so many copies at a time, the rest in order.
package typealias TransferQueue = WorkThreads<@Sendable () -> Void>

extension TransferQueue {
    /// - Parameter atOnce: copies at a time, at least 1.
    package convenience init(atOnce: Int) {
        self.init("transfer", count: atOnce, replacesBlocked: true) { next in
            while let transfer = next() { transfer() }
        }
    }

    /// Drops what waits and returns when the running transfers have ended.
    package func shutDown() {
        close()
        wait()
    }
}
