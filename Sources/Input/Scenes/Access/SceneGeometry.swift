import Basics

/// Checks that the pixel grids of a scene's bands are aligned.
enum SceneGeometry {
    /// Describes the first mismatch, or returns nil. Bands must share a CRS, and coarse pixel sizes must be
    /// integer multiples of the finest. Edges may differ by less than one coarse pixel, as they do when bands
    /// are cropped separately.
    static func mismatch(_ bands: [String: Grid]) -> String? {
        let sorted = bands.sorted { ($0.value.pixelWidth, $0.key) < ($1.value.pixelWidth, $1.key) }
        guard let (first, fine) = sorted.first else { return nil }
        for (name, grid) in sorted.dropFirst() where !fits(grid, on: fine) {
            let crsNotes = grid.crs == fine.crs ? ["", ""] : [" in \(fine.crs)", " in \(grid.crs)"]
            return "\(first) is \(describe(fine))\(crsNotes[0]), \(name) is \(describe(grid))\(crsNotes[1])"
        }
        return nil
    }

    private static func fits(_ coarse: Grid, on fine: Grid) -> Bool {
        guard coarse.crs == fine.crs else { return false }
        return fitsAxis(
            coarse.originX - fine.originX, fine.pixelWidth, fine.columns, coarse.pixelWidth, coarse.columns)
            && fitsAxis(
                fine.originY - coarse.originY, fine.pixelHeight, fine.rows, coarse.pixelHeight, coarse.rows)
    }

    /// - Parameter shift: the distance from the fine grid's origin to the coarse grid's.
    private static func fitsAxis(
        _ shift: Double, _ fine: Double, _ fineCount: Int, _ coarse: Double, _ coarseCount: Int
    )
        -> Bool
    {
        let ratio = coarse / fine
        let tolerance = coarse * (1 - 1e-6)
        return ratio.rounded() >= 1 && abs(ratio - ratio.rounded()) < 1e-6 * ratio && abs(shift) < tolerance
            && abs(shift + Double(coarseCount) * coarse - Double(fineCount) * fine) < tolerance
    }

    private static func describe(_ grid: Grid) -> String {
        "\(grid.columns) × \(grid.rows) pixels of \(number(grid.pixelWidth)) × \(number(grid.pixelHeight)) "
            + "from \(number(grid.originX)), \(number(grid.originY))"
    }

    private static func number(_ value: Double) -> String {
        value == value.rounded() && abs(value) < 1e15 ? "\(Int(value))" : "\(value)"
    }
}
