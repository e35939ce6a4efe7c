import TestSupport
import Testing

@testable import Basics
@testable import Plans

/// Tests the choice of task order (rows, columns or Hilbert curve), which keeps tasks that share source
/// blocks close together.
struct TaskOrderTests {
    private func grid(_ x: Double, _ y: Double, pixel: Double = 10, zone: Int = 32610) -> Grid {
        Grid(
            crs: CRS("EPSG:\(zone)"), originX: x, originY: y, pixelWidth: pixel, pixelHeight: pixel,
            columns: 10_980,
            rows: 10_980)
    }

    /// Sentinel-2 granules in one row are 10,002 px apart, so only horizontally adjacent tasks share their
    /// blocks. The figures are computed by hand: 1024 px of 10 m are 10,240 m.
    @Test func theOrderFollowsTheDirectionOfSharedBlocks() {
        let outputGrid = grid(399_960, 5_600_040)
        func order(_ sources: Grid...) -> TaskOrder { TaskOrder(outputGrid, sources: sources, edge: 1024) }
        expectEqual(order(outputGrid, grid(499_980, 5_600_040)), .rows)
        expectEqual(order(outputGrid, grid(399_960, 5_500_020)), .columns)
        expectEqual(order(outputGrid, grid(499_980, 5_500_020)), .hilbert)
        expectEqual(
            order(outputGrid, grid(399_960 + 10_240, 5_600_040 - 20_480)), .hilbert, "nothing is shared")
        expectEqual(
            order(outputGrid, grid(499_980, 5_600_040), grid(399_960, 5_600_040, pixel: 20)), .hilbert)
        expectEqual(order(outputGrid, grid(499_980, 5_600_040, zone: 32611)), .hilbert)
    }

    @Test func everyCellHasAUniquePosition() {
        for order in [TaskOrder.rows, .columns, .hilbert] {
            let places = (0..<15).map { order.rank(column: $0 % 5, row: $0 / 5, columns: 5, rows: 3) }
            expectEqual(Set(places).count, 15)
        }
        expectEqual(TaskOrder.rows.rank(column: 4, row: 1, columns: 5, rows: 3), 9)
        expectEqual(TaskOrder.columns.rank(column: 4, row: 1, columns: 5, rows: 3), 13)
    }
}
