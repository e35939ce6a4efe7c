import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests formatting of bounding boxes, and the suggestions for coordinates typed in the wrong order.
struct AreaTextTests {
    @Test func areasAsPeopleReadThem() {
        expectEqual(
            Area(west: 15.01, south: 46.92, east: 15.03, north: 46.95).sentence,
            "15.01–15.03° E, 46.92–46.95° N")
        expectEqual(Area(west: 179, south: -17, east: -179, north: -16).sentence, "179° E–179° W, 17–16° S")
        expectEqual(Area(west: -1, south: -2.5, east: 1, north: 3).numbers, "-1,-2.5,1,3")
    }

    @Test func theSameNumbersInOtherOrders() {
        let meant = Area(west: 15.01, south: 46.92, east: 15.03, north: 46.95)
        let typed = [
            Area(west: 15.01, south: 15.03, east: 46.92, north: 46.95),  // W, E, S, N
            Area(west: 46.92, south: 15.01, east: 46.95, north: 15.03),  // S, W, N, E
            Area(west: 46.95, south: 15.01, east: 46.92, north: 15.03),  // N, W, S, E
            Area(west: 46.92, south: 46.95, east: 15.01, north: 15.03),  // S, N, W, E
        ]
        for area in typed { #expect(area.otherOrders.contains(meant), "\(area)") }
        #expect(!meant.otherOrders.contains(meant))
    }
}
