import Basics
import TestSupport
import Testing

/// Tests the periods that end now.
struct RelativeDateTests {
    private let now = Timestamp.seconds("2024-03-31T10:00:00Z") ?? 0

    @Test(arguments: [
        ("P30D", "2024-03-01T10"), ("P1M", "2024-02-29T10"), ("P1Y1M", "2023-02-28T10"),
        ("P3M", "2023-12-31T10"),
        ("P2W", "2024-03-17T10"), ("P1DT12H", "2024-03-29T22"), ("2023-07", "2023-07-01T00"),
    ])
    func theStartFollowsTheCalendar(first: String, start: String) throws {
        let period = try DateRange(possiblyRelative: "\(first)/now").resolved(at: now + 0.5)
        expectEqual(period.text, "\(start):00:00Z/2024-03-31T10:00:00Z")
    }

    @Test(arguments: [
        "now", "P30D", "30d/now", "P/now", "P0D/now", "P9999Y/now", "now/P3D", "/now", "2025/now",
    ])
    func otherFormsAreRefused(text: String) {
        #expect(throws: RequestError.self) { try DateRange(possiblyRelative: text).resolved(at: now) }
    }

    @Test func aFormulaHasNoRelativeDates() {
        #expect(throws: RequestError.self) { try DateRange("P30D/now") }
    }
}
