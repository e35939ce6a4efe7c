import Synchronization
import TestSupport
import Testing

@testable import HTTP

/// Tests the backoff and the time limits for retrying HTTP requests, in virtual time.
struct RetriesTests {
    private let outages = HostOutages()
    private let start = ContinuousClock.now

    private var retries: Retries {
        var policy = RetryPolicy()
        policy.seconds = 300
        return Retries(host: "archive", policy: policy, outages: outages)
    }

    /// Returns the pauses of a request that fails for good, in virtual time.
    private func pauses(_ fault: RetryPolicy.Fault, from second: Double = 0) -> [Double] {
        var (retries, pauses) = (retries, [Double]())
        while let pause = retries.pause(
            after: fault, reason: "it is away", at: start + .seconds(pauses.reduce(second, +)))
        { pauses.append(pause) }
        return pauses
    }

    @Test(arguments: [(RetryPolicy.Fault.noConnection, 7.0), (.unknownHost, 1), (.busy, 45)])
    func aHostThatNeverAnsweredIsGivenUpSoon(fault: RetryPolicy.Fault, seconds: Double) {
        #expect(abs(pauses(fault).reduce(0, +) - seconds) < 0.3)
    }

    @Test func aKnownHostGetsMinutesOfGrowingPauses() {
        let notices = Mutex([String]())
        outages.observe { text in notices.withLock { $0.append(text) } }
        retries.answered(at: start)
        let all = pauses(.noConnection)
        expectTrue(
            abs(all.reduce(0, +) - 300) < 0.3 && all[0] < 0.5 && all[..<6].sorted() == Array(all[..<6]))
        expectTrue(all.allSatisfy { $0 <= 12.5 } && Set(all).count > 20)
        let shown = notices.withLock { $0 }
        expectTrue((10...31).contains(shown.count) && shown[0].hasPrefix("waiting for archive: it is away;"))
    }

    @Test func allRequestsShareTheDeadlineUntilTheHostIsBack() {
        retries.answered(at: start)
        _ = pauses(.noConnection)
        expectEqual(pauses(.noConnection, from: 301).count, 2)
        retries.answered(at: start + .seconds(310))
        #expect(pauses(.noConnection, from: 311).reduce(0, +) > 299)
    }

    @Test func manyBrokenFilesCostOneWait() {
        retries.answered(at: start)
        _ = pauses(.busy)
        retries.answered(at: start + .seconds(301))
        expectEqual(pauses(.busy, from: 302).count, 2)
        #expect(pauses(.busy, from: 700).reduce(0, +) > 299)
    }
}
