import Basics
import TestSupport
import Testing
import Wire

@testable import NodeRuntime

/// Tests finding the sheets (the rectangular parts of a large mosaic) that cover a point or a map tile.
struct SheetLayoutTests {
    /// 4 × 2 sheets of 1,024 pixels of 10 m, in the west of Lower Austria; the overview has pixels of 40 m.
    private let layout = SheetLayout(
        grid: Grid(
            crs: CRS("EPSG:32633"), originX: 500_000, originY: 5_340_000, pixelWidth: 40, pixelHeight: 40,
            columns: 1024, rows: 512), scale: 4,
        window: PixelWindow(x: 0, y: 0, width: 4096, height: 2046), side: 1024)

    @Test func aPointMapsToOneSheet() throws {
        try expectEqual(layout.sheet(longitude: 15.2, latitude: 48.15), SheetLayout.Cell(column: 1, row: 0))
        let bounds = Bounds(left: 500_000, bottom: 5_319_540, right: 540_960, top: 5_340_000)
        expectEqual(layout.whole.bounds, bounds)
        try expectEqual(layout.sheet(longitude: 14, latitude: 48.15), nil)
    }

    @Test func onlyTilesFinerThanTheOverviewNeedSheets() throws {
        func sheets(_ zoom: Int) throws -> Set<SheetLayout.Cell>? {
            // 15.1° E, 48.15° N.
            let count = Double(1 << zoom)
            let tile = MapTileName(zoom: zoom, column: Int(count * 0.541_944), row: Int(count * 0.347))
            return try layout.sheets(under: unwrap(tile))
        }
        try expectEqual(sheets(9), nil)
        try expectEqual(sheets(14), [SheetLayout.Cell(column: 0, row: 0)])
        try expectEqual(sheets(12)?.isEmpty, false)
    }
}
