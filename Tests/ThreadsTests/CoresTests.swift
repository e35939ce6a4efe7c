import Glibc
import TestSupport
import Testing
import Threads

/// Tests how `Cores` runs the steps of one task in parallel on idle CPU cores.
struct CoresTests {
    private func always(_ begun: Int) -> Bool { true }

    /// Each step waits until all have started, so the test needs three threads to finish.
    @Test func spareCoresWorkOnOneTask() {
        let (cores, begun) = (Cores(3), Monitor(0))
        let ranAllSteps = cores.withBusyCore {
            cores.parallelFor(3, while: always) { _ in
                begun.change { $0 += 1 }
                begun.wait { $0 == 3 ? () : nil }
            }
        }
        expectTrue(ranAllSteps && begun.withLock { $0 } == 3)
    }

    @Test func busyCoresAreNotLent() {
        let (cores, order) = (Cores(2), Monitor<[Int]>([]))
        let callingThread = Monitor(pthread_self())
        _ = cores.withBusyCore {
            cores.withBusyCore {
                cores.parallelFor(50, while: always) { step in
                    expectEqual(callingThread.withLock { $0 }, pthread_self())
                    order.change { $0.append(step) }
                }
            }
        }
        expectEqual(order.withLock { $0 }, Array(0..<50))
    }

    @Test func aStepMayWaitForTheOneBefore() {
        let order = Monitor<[Int]>([])
        Cores(4).parallelFor(200, while: always) { step in
            order.wait { $0.count == step ? () : nil }
            order.change { $0.append(step) }
        }
        expectEqual(order.withLock { $0 }, Array(0..<200))
    }

    @Test func noStepBeginsAfterTheEnd() {
        let done = Monitor(0)
        func four(_ begun: Int) -> Bool { begun < 4 }
        #expect(!Cores(1).parallelFor(10, while: four) { _ in done.change { $0 += 1 } })
        expectEqual(done.withLock { $0 }, 4)
    }
}
