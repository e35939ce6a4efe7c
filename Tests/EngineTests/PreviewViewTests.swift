import Basics
import Projection
import TestSupport
import Testing

@testable import Previews

/// Tests what a preview chooses to compute. The Python tests compare its values with those of jobs.
struct PreviewViewTests {
    private func frame(_ area: Area?, west: Double = 10, isCoarse: Bool = false) throws -> ViewFrame {
        var view = PreviewView()
        view.area = area?.wrapped
        view.isCoarse = isCoarse
        let grid = Grid(
            crs: .wgs84, originX: west, originY: 4, pixelWidth: 1 / 1024, pixelHeight: 1 / 1024,
            columns: 8192, rows: 8192)
        return try ViewFrame(view, on: grid)
    }

    @Test func theScaleIsThePowerOfTwoNearestToTheScreen() throws {
        try expectEqual(frame(nil).scale, 8)
        try expectEqual(frame(nil, isCoarse: true).scale, 32)
        try expectEqual(frame(Area(west: 11, south: 0, east: 12.4, north: 1.4)).scale, 1)
        try expectEqual(frame(Area(west: 11, south: 0, east: 12.5, north: 1.5)).scale, 2)
    }

    @Test func aJobAtTheEdgeOfTheViewGetsItsPartOfTheScreen() throws {
        let half = try frame(Area(west: 9.5, south: 0, east: 10.5, north: 1))
        expectEqual(half.window, PixelWindow(x: 0, y: 3072, width: 512, height: 1024))
        expectTrue(abs(half.width - 512) <= 1 && half.height == 1024)
        #expect(throws: PreviewRefusal.self) { try frame(Area(west: 0, south: 0, east: 1, north: 1)) }
    }

    @Test(arguments: [179.5, -180.5, 539.5])
    func aViewMayCrossTheAntimeridianOnAnyCopyOfTheWorld(west: Double) throws {
        let found = try frame(Area(west: west, south: 0, east: west + 1, north: 1), west: 176)
        expectEqual(found.window, PixelWindow(x: 3584, y: 3072, width: 1024, height: 1024))
    }

    @Test func everyGroupKeepsDatesThatAreSpreadOverItsTime() {
        let scenes =
            (0..<9).map { DateThinning.Candidate(group: "west", date: "\($0)", cost: 1) }
            + [DateThinning.Candidate(group: "east", date: "0", cost: 1)]
        let thinning = DateThinning(scenes, keepsFirst: false)
        expectEqual(thinning.fitting(10), Array(0..<10))
        expectEqual(thinning.fitting(4), [1, 4, 7, 9])
        expectEqual(thinning.fitting(10, maxDates: 1), [4, 9])
        expectEqual(thinning.fitting(1), nil)
        expectEqual(DateThinning(scenes, keepsFirst: true).fitting(3), [0, 1, 9])
    }
}
