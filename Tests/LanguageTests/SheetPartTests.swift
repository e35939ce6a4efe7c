import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests splitting a large mosaic into map sheets, each of which has a plan for its window of the grid.
struct SheetPartTests {
    /// A mosaic of 1,100 × 700 pixels, with a scene in its left part and one in the right.
    private func whole() throws -> MosaicPlan {
        let left = TinyPlan.scene("left", TinyPlan.grid(500, 700))
        let right = TinyPlan.scene("right", TinyPlan.grid(300, 200, left: 608_000))
        return try TinyPlan.plan(TinyPlan.grid(1100, 700), [left, right])
    }

    private func sheet(_ window: PixelWindow, scale: Int = 1) -> SheetPart {
        SheetPart(plan: String(repeating: "0a", count: 32), window: window, side: 512, scale: scale)
    }

    @Test func sheetsCoverWhatScenesTouch() throws {
        let sheets = try whole().sheets(side: 512)
        expectEqual(sheets.map { [$0.column, $0.row] }, [[0, 0], [1, 0], [2, 0], [0, 1]])
        expectEqual(sheets[2].window, PixelWindow(x: 1024, y: 0, width: 76, height: 512))
        #expect(throws: PlanError.self) {
            try TinyPlan.plan(TinyPlan.grid(200_000, 200_000), []).sheets(side: 512)
        }
    }

    @Test func aSheetHasItsPixelsAndScenes() throws {
        let whole = try whole()
        let part = try whole.part(sheet(PixelWindow(x: 512, y: 0, width: 512, height: 512)), each: nil)
        expectEqual(part.scenes.map(\.id), ["right"])
        expectTrue(part.grid.originX == 605_120 && part.grid.columns == 512 && part.grid.pixelWidth == 10)
        try part.check(
            answering: {
                var request = MosaicRequest()
                request.scenes = ["right"]
                return request
            }())
        #expect(throws: PlanError.self) {
            try whole.part(sheet(PixelWindow(x: 512, y: 512, width: 512, height: 188)), each: nil)
        }
        #expect(throws: PlanError.self) {
            try whole.part(sheet(PixelWindow(x: 1024, y: 0, width: 512, height: 512)), each: nil)
        }
    }

    /// `provenance.tif` numbers the scenes of its plan.
    @Test func withProvenanceEachSheetKeepsAllScenes() throws {
        var whole = try whole()
        let window = sheet(PixelWindow(x: 512, y: 0, width: 512, height: 512))
        #expect(try whole.part(window, each: nil).scenes != whole.scenes)
        whole.rules.provenance = true
        try expectEqual(whole.part(window, each: nil).scenes, whole.scenes)
    }

    @Test func smallSheetsHaveTheTasksOfTheWhole() throws {
        let small = try whole()
        let whole = MosaicPlan(
            grid: small.grid, scenes: small.scenes, extents: small.extents, layers: small.layers,
            rules: small.rules, taskEdge: 1024)
        /// Returns the ids of each task's scenes, by the task's window in the whole mosaic.
        func tasks(of plan: MosaicPlan, at origin: PixelWindow) -> [PixelWindow: [String]] {
            Dictionary(
                uniqueKeysWithValues: plan.tasks.map { task in
                    (task.window.offset(x: origin.x, y: origin.y), task.scenes.map { plan.scenes[$0].id })
                })
        }
        // On their own, grids as small as these sheets would get tasks of 512 pixels.
        var ofSheets: [PixelWindow: [String]] = [:]
        for window in try whole.sheets(side: 1024).map(\.window) {
            ofSheets.merge(
                tasks(of: try whole.part(sheet(window), each: nil), at: window), uniquingKeysWith: +)
        }
        expectTrue(ofSheets.count == 2 && ofSheets == tasks(of: whole, at: whole.grid.window))
    }

    @Test func anOverviewHasLargerPixels() throws {
        let whole = try whole()
        expectEqual(whole.overviewScale, 1)
        let part = try whole.part(sheet(whole.grid.window, scale: 8), each: nil)
        expectTrue(part.grid.columns == 138 && part.grid.rows == 88 && part.grid.pixelWidth == 80)
        expectTrue(part.rules.averaging == .overviews && part.scenes.count == 2)
    }

    @Test func onlyWholeBlocksMakeSheets() {
        var request = MosaicRequest()
        request.scenes = ["scene"]
        for side in [0, 100, 1000, 1 << 20] {
            request.sheets = side
            #expect(throws: RequestError.self) { try request.validate() }
        }
        request.sheets = 1024
        #expect(throws: Never.self) { try request.validate() }
        request.fields = "parcels.gpkg"
        #expect(throws: RequestError.self) { try request.validate() }
    }
}
