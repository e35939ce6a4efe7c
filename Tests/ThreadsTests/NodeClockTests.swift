import Foundation
import TestClock
import Testing
import Threads

/// Tests that timers, pauses and timeouts follow the clock that they are given.
@Suite struct NodeClockTests {
    private let time = TestClock()

    @Test func aStoppedClockMovesOnlyWhenItIsAdvanced() {
        let clock = time.clock
        let start = clock.now
        let date = clock.date
        #expect(clock.now == start)
        time.advance(by: .seconds(3600))
        #expect(clock.now - start == .seconds(3600))
        #expect(abs(clock.date.timeIntervalSince(date) - 3600) < 1e-3)
    }

    @Test func aTimerFiresOnceItsTimeHasCome() throws {
        let clock = time.clock
        let start = clock.now
        let (early, late) = (BlockingFuture<Duration>(), BlockingFuture<Duration>())
        clock.after(.seconds(600)) { early.resolve(.success(clock.now - start)) }
        clock.after(.seconds(900)) { late.resolve(.success(clock.now - start)) }
        time.advance(by: .seconds(600))
        #expect(try early.wait() == .seconds(600))
        time.advance(by: .seconds(300))
        #expect(try late.wait() == .seconds(900))
    }

    @Test func aWaitEndsWithItsValueOrAtItsTimeout() {
        let clock = time.clock
        let start = clock.now
        #expect(clock.wait(on: Monitor(7), atMost: .seconds(3600)) { $0 } == 7)
        let result: Int? = clock.wait(on: Monitor(7), atMost: .seconds(3600)) { [time] _ in
            if clock.now - start < .seconds(3600) { time.advance(by: .seconds(1200)) }
            return nil
        }
        #expect(result == nil)
        #expect(clock.now - start == .seconds(3600))
    }

    @Test func aSleepCanBeCancelled() async {
        let sleeper = Task { [clock = time.clock] in try await clock.sleep(for: .seconds(3600)) }
        sleeper.cancel()
        await #expect(throws: CancellationError.self) { try await sleeper.value }
    }
}
