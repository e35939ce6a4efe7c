import Basics

/// The order in which tasks traverse the grid. Nodes take ranges of this order, and a source block that two
/// ranges share is decoded twice, so tasks that share blocks should be close.
///
/// Row order is best if task rows align with the source blocks, and column order if task columns do.
/// Otherwise a Hilbert curve keeps neighbours close in both directions.
enum TaskOrder: Equatable {
    case rows, columns, hilbert

    /// - Parameters:
    ///   - sources: the grids of the bands that are read. Their blocks are taken to be as large as a task in
    ///     pixels, or a part of it.
    ///   - edge: side of a task in pixels of `grid`.
    init(_ grid: Grid, sources: [Grid], edge: Int) {
        var isSharedAcross = false
        var isSharedDown = false
        for source in sources {
            let isFine =
                source.crs == grid.crs && source.pixelWidth < 1.001 * grid.pixelWidth
                && source.pixelHeight < 1.001 * grid.pixelHeight
            let right = (source.originX - grid.originX) / grid.pixelWidth
            let down = (grid.originY - source.originY) / grid.pixelHeight
            if !isFine || !Self.isWhole(right / Double(edge)) { isSharedAcross = true }
            if !isFine || !Self.isWhole(down / Double(edge)) { isSharedDown = true }
        }
        switch (isSharedAcross, isSharedDown) {
        case (true, false): self = .rows
        case (false, true): self = .columns
        case (true, true), (false, false): self = .hilbert
        }
    }

    private static func isWhole(_ value: Double) -> Bool { abs(value - value.rounded()) < 1e-6 }

    /// Returns the position of a cell in a grid of `columns` × `rows` tasks.
    func rank(column: Int, row: Int, columns: Int, rows: Int) -> Int {
        switch self {
        case .rows: return row * columns + column
        case .columns: return column * rows + row
        case .hilbert:
            var side = 1
            while side < max(columns, rows) { side *= 2 }
            return HilbertCurve.distance(x: column, y: row, side: side)
        }
    }
}
