import TestSupport
import Testing

@testable import Threads

/// Tests the counts that queues report.
struct QueueLoadTests {
    @Test func aPoolCountsWaitingRunningAndDoneItems() throws {
        let (began, mayEnd) = (BlockingFuture<Bool>(), BlockingFuture<Bool>())
        let pool = WorkThreads<Int>("counted pool", count: 1) { next in
            while next() != nil {
                began.resolve(.success(true))
                _ = try? mayEnd.wait()
            }
        }
        for item in 1...4 { pool.add(item) }
        _ = try began.wait()
        expectEqual(pool.remove { $0 == 4 }, [4])
        expectEqual(QueueLoad.all["counted pool"], .init(waiting: 2, running: 1, done: 0))
        pool.close()
        mayEnd.resolve(.success(true))
        pool.wait()
        expectEqual(QueueLoad.all["counted pool"], .init(waiting: 0, running: 0, done: 1))
    }

    @Test func aSerialQueueCountsItsItems() {
        let queue = WorkQueue("counted queue")
        queue.async {}
        expectEqual(queue.sync { QueueLoad.all["counted queue"] }, .init(waiting: 0, running: 1, done: 1))
    }
}
