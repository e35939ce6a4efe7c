import Foundation
import TestClock
import TestSupport
import Testing
import Threads

/// Tests that timers, pauses and timeouts follow the clock that they are given.
struct NodeClockTests {
    private let time = TestClock()

    @Test func aStoppedClockMovesOnlyWhenItIsAdvanced() {
        let clock = time.clock
        let start = clock.now
        let date = clock.date
        expectEqual(clock.now, start)
        time.advance(by: .seconds(3600))
        expectEqual(clock.now - start, .seconds(3600))
        #expect(abs(clock.date.timeIntervalSince(date) - 3600) < 1e-3)
    }

    @Test func aTimerFiresOnceItsTimeHasCome() throws {
        let clock = time.clock
        let start = clock.now
        let (early, late) = (BlockingFuture<Duration>(), BlockingFuture<Duration>())
        clock.after(.seconds(600)) { early.resolve(.success(clock.now - start)) }
        clock.after(.seconds(900)) { late.resolve(.success(clock.now - start)) }
        time.advance(by: .seconds(600))
        try expectEqual(early.wait(), .seconds(600))
        time.advance(by: .seconds(300))
        try expectEqual(late.wait(), .seconds(900))
    }

    @Test func aWaitEndsWithItsValueOrAtItsTimeout() {
        let clock = time.clock
        let start = clock.now
        expectEqual(clock.wait(on: Monitor(7), atMost: .seconds(3600)) { $0 }, 7)
        let result: Int? = clock.wait(on: Monitor(7), atMost: .seconds(3600)) { [time] _ in
            if clock.now - start < .seconds(3600) { time.advance(by: .seconds(1200)) }
            return nil
        }
        expectEqual(result, nil)
        expectEqual(clock.now - start, .seconds(3600))
    }

    @Test func aSleepCanBeCancelled() async {
        let sleeper = Task { [clock = time.clock] in try await clock.sleep(for: .seconds(3600)) }
        sleeper.cancel()
        await #expect(throws: CancellationError.self) { try await sleeper.value }
    }
}
