import TestSupport
import Testing

@testable import Basics

/// Tests parsing of dates and date ranges, and the error messages for invalid ones.
struct DateRangeTests {
    @Test(arguments: [
        ("2024-07", "2024-07-01T00:00:00Z/2024-07-31T23:59:59Z"),
        ("2024-02", "2024-02-01T00:00:00Z/2024-02-29T23:59:59Z"),
        ("2023", "2023-01-01T00:00:00Z/2023-12-31T23:59:59Z"),
        ("2024-07-01", "2024-07-01T00:00:00Z/2024-07-01T23:59:59Z"),
        ("2024-07-01/..", "2024-07-01T00:00:00Z/.."), ("2024-07-01/", "2024-07-01T00:00:00Z/.."),
        ("../2024-12", "../2024-12-31T23:59:59Z"),
        ("2024-07-01/2024-07-31", "2024-07-01T00:00:00Z/2024-07-31T23:59:59Z"),
        (" 2024-06/2024-08 ", "2024-06-01T00:00:00Z/2024-08-31T23:59:59Z"),
        ("2024-07-01T10:00:00Z/2024-07-01T12:00:00+01:00", "2024-07-01T10:00:00Z/2024-07-01T11:00:00Z"),
    ])
    func periodsAreRead(_ text: String, _ interval: String) throws {
        try expectEqual(DateRange(text).interval, interval)
    }

    @Test(arguments: [
        ("1.7.2024", "use 2024-07-01"), ("31. 12. 2024", "use 2024-12-31"),
        ("07/01/2024", "use 2024-07-01, 2024-07, or a period such as 2024-07-01/2024-07-31"),
        ("2024-13", "use 2024-07-01, 2024-07, or a period such as 2024-07-01/2024-07-31"),
        ("2024-02-30", "2024-02 has 29 days; use 2024-02 for the whole month"),
        ("../..", "use 2024-07-01, 2024-07, or a period such as 2024-07-01/2024-07-31"),
        ("", "use 2024-07-01, 2024-07, or a period such as 2024-07-01/2024-07-31"),
    ])
    func invalidDatesAreRefusedWithARemedy(_ text: String, _ remedy: String) {
        #expect(throws: RequestError("\"\(text)\" is not a date or period; \(remedy)")) {
            try DateRange(text)
        }
    }

    @Test func aPeriodDoesNotEndBeforeItBegins() {
        #expect(throws: RequestError.self) { try DateRange("2024-08/2024-07") }
    }

    @Test func aRangeIncludesItsLastSecond() throws {
        let july = try DateRange("2024-07")
        let end = try unwrap(Timestamp.seconds("2024-08-01T00:00:00Z"))
        #expect(july.contains(end - 0.5))
        #expect(!july.contains(end))
        expectEqual(july.sentence, "2024-07-01 to 2024-07-31")
    }

    @Test(arguments: ["1970-01-01", "2000-02-29", "2024-03-01", "2024-12-31", "2100-02-28", "9999-12-31"])
    func daysAreWrittenAsTheyAreRead(_ day: String) throws {
        expectEqual(Timestamp.day(try unwrap(Timestamp.seconds(day))), day)
    }
}
