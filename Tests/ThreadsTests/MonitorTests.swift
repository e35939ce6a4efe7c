import Foundation
import TestSupport
import Testing

@testable import Threads

/// Tests the blocking primitives: the monitor, the future and the thread pool.
struct MonitorTests {
    @Test("a thread waits until another one has changed the state") func waits() {
        let count = Monitor(0)
        let thread = Thread { for _ in 0..<5 { count.change { $0 += 1 } } }
        thread.start()
        expectEqual(count.wait { $0 == 5 ? $0 : nil }, 5)
    }

    @Test("waiting ends with its time") func endsInTime() {
        let state = Monitor(0)
        expectEqual(state.wait(atMost: .milliseconds(10)) { $0 > 0 ? $0 : nil }, nil)
    }

    @Test("a result is given once, and to all who wait") func result() throws {
        let result = BlockingFuture<Int>()
        try expectEqual(result.wait(atMost: .milliseconds(10)), nil)
        result.resolve(.success(1))
        result.resolve(.success(2))
        try expectEqual(result.wait(), 1)
        try expectEqual(result.wait(atMost: .zero), 1)
    }

    @Test("orders are done in their order, and none after the end") func orders() {
        let done = Monitor([Int]())
        let threads = WorkThreads<Int>("test", count: 1) { next in
            while let item = next() { done.change { $0.append(item) } }
        }
        for item in 0..<10 { threads.add(item) }
        expectEqual(done.wait { $0.count == 10 ? $0 : nil }, Array(0..<10))
        threads.close()
        #expect(!threads.add(11))
        threads.wait()
        expectEqual(done.withLock { $0.count }, 10)
    }

    @Test func aPoolStartsOnlyTheThreadsThatItsItemsNeed() {
        let state = Monitor((threads: 0, running: 0, isOver: false))
        let pool = WorkThreads<Int>("test", count: 8) { next in
            state.change { $0.threads += 1 }
            while next() != nil {
                state.change { $0.running += 1 }
                state.wait { $0.isOver ? () : nil }
            }
        }
        for item in 0..<3 { pool.add(item) }
        state.wait { $0.running == 3 ? () : nil }
        state.change { $0.isOver = true }
        pool.close()
        pool.wait()
        expectEqual(state.withLock { $0.threads }, 3)
    }
}
