import Foundation
import TestSupport
import Testing

@testable import Threads

/// Tests that threads which hang in a read are detected and replaced, and which paths then count as blocked.
struct WaitsTests {
    @Test func aStuckThreadIsReportedReplacedAndLeftBehind() {
        let (disk, done, seen) = (
            DispatchSemaphore(value: 0), DispatchSemaphore(value: 0), Monitor<Wait?>(nil)
        )
        let threads = WorkThreads<@Sendable () -> Void>("test", count: 1, replacesBlocked: true) { next in
            while let work = next() { work() }
        }
        threads.add {
            Waits.observing { wait in
                seen.change { $0 = wait }
            } during: {
                Waits.reading("archive.example") { disk.wait() }
            }
        }
        threads.add { done.signal() }
        done.wait()
        let wait = seen.wait { $0 }
        expectEqual(wait, .read(source: "archive.example"))
        threads.close()
        threads.wait()
        disk.signal()
    }

    @Test func aRequestInAQueueIsBlamedOnTheServerOnlyOnceItHasRunForAWhile() {
        let start = ContinuousClock.now
        var queue = RequestQueue(host: "archive.example")
        queue.add()
        queue.add()
        #expect(queue.delaysReaders(at: start + .seconds(60)))
        let wasDelayed = queue.admit(waitingSince: start, at: start + .seconds(60))
        expectTrue(wasDelayed && queue.delaysReaders(at: start + .seconds(61)))
        #expect(!queue.delaysReaders(at: start + .seconds(63)))
        queue.finish()
        #expect(queue.delaysReaders(at: start + .seconds(63)))
    }

    @Test func theReadersOfAQueuedRequestWaitForAConnection() {
        let seen = Monitor<Wait?>(nil)
        let isReported = DispatchSemaphore(value: 0)
        let isQueued = DispatchSemaphore(value: 0)
        Thread.detachNewThread {
            Waits.reading("queued.example") {
                Waits.queuing(for: "files.example") {
                    isQueued.signal()
                    isReported.wait()
                } request: { _ in
                }
            }
        }
        isQueued.wait()
        Waits.observing { wait in
            seen.change { $0 = $0 ?? wait }
        } during: {
            Waits.reading("queued.example") {
                expectEqual(seen.wait { $0 }, .connection(host: "files.example"))
                #expect(!Waits.stuckReads.contains { $0.source == "queued.example" })
            }
        }
        isReported.signal()
    }

    @Test func severalHungFilesBlockTheirCommonFolderAndNoOther() {
        func blocked(by sources: [String]) -> [String] {
            let hung = HungReads(reads: sources.map { ($0, .seconds(20)) })
            return ["/mnt/a/1/b.tif", "/mnt/a/1", "/mnt/a/9/b.tif", "/mnt/ab/b.tif"].filter {
                hung.blocker(of: [$0]) != nil
            }
        }
        expectEqual(blocked(by: ["host.example"]), [])
        expectEqual(blocked(by: ["/mnt/a/1/b.tif"]), ["/mnt/a/1/b.tif", "/mnt/a/1"])
        expectEqual(
            blocked(by: (1...4).map { "/mnt/a/\($0)/b.tif" }),
            [
                "/mnt/a/1/b.tif", "/mnt/a/1", "/mnt/a/9/b.tif",
            ])
    }
}
