import Basics
import Cluster
import NodeState
import TestSupport
import Testing

/// Tests the due times of schedules that follow the calendar.
struct ScheduleTimingTests {
    @Test(arguments: [
        // The clocks of Vienna skip 02:30 on 28 March 2027, and repeat it on 31 October.
        [
            "1d at 02:30 Europe/Vienna", "2027-03-28T12:00:00Z", "2027-03-28T01:30:00Z",
            "2027-03-29T00:30:00Z",
        ],
        [
            "1d at 02:30 Europe/Vienna", "2027-10-31T01:45:00Z", "2027-10-31T00:30:00Z",
            "2027-11-01T01:30:00Z",
        ],
        // The clocks of Santiago change at midnight.
        [
            "1d at 00:00 America/Santiago", "2027-09-05T12:00:00Z", "2027-09-05T04:00:00Z",
            "2027-09-06T03:00:00Z",
        ],
        [
            "1d at 00:00 America/Santiago", "2027-04-04T03:30:00Z", "2027-04-03T03:00:00Z",
            "2027-04-04T04:00:00Z",
        ],
        [
            "1w at 23:00 America/Vancouver", "2027-01-20T00:00:00Z", "2027-01-19T07:00:00Z",
            "2027-01-26T07:00:00Z",
        ],
        ["1mo at 00:00 UTC", "2028-02-29T23:59:59Z", "2028-02-01T00:00:00Z", "2028-03-01T00:00:00Z"],
        [
            "1mo at 06:00 Pacific/Auckland", "2027-12-31T16:59:00Z", "2027-11-30T17:00:00Z",
            "2027-12-31T17:00:00Z",
        ],
    ])
    func dueTimesFollowTheLocalClock(row: [String]) throws {
        func seconds(_ text: String) -> Int { Int(Timestamp.seconds(text) ?? 0) }
        let timing = try ScheduleTiming(row[0])
        var schedule = Schedule(
            salt: JobID(high: 1, low: 1), request: Digest(1, 2, 3, 4), interval: timing.interval,
            anchor: seconds("2027-01-05T01:00:00Z"), user: "", token: nil)
        schedule.calendar = timing.calendar
        expectEqual(
            ScheduleTiming.period(of: schedule, at: seconds(row[1])), seconds(row[2])..<seconds(row[3]))
        expectEqual("\(timing)", row[0])
    }

    @Test(arguments: [
        "2mo", "6h at 01:00 UTC", "1d at 24:00 UTC", "1d at 06:00", "1d at 06:00 CST", "1d at 6:00 Mars/Base",
    ])
    func aMistakeIsRefused(text: String) { #expect(throws: (any Error).self) { try ScheduleTiming(text) } }
}
