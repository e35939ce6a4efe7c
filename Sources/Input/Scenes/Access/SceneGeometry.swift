import Mosaic

/// Whether the bands of a scene fit on each other.
enum SceneGeometry {
    /// Bands of one scene share their CRS, and the pixels of the coarser are whole multiples of the finer;
    /// their edges differ by less than one coarse pixel, as those of bands that were cropped one by one. nil
    /// when all do, else what does not.
    static func mismatch(_ bands: [String: Grid]) -> String? {
        let sorted = bands.sorted { ($0.value.pixelWidth, $0.key) < ($1.value.pixelWidth, $1.key) }
        guard let (first, fine) = sorted.first else { return nil }
        for (name, grid) in sorted.dropFirst() where !fits(grid, on: fine) {
            let places = grid.crs == fine.crs ? ["", ""] : [" in \(fine.crs)", " in \(grid.crs)"]
            return "\(first) is \(describe(fine))\(places[0]), \(name) is \(describe(grid))\(places[1])"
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

    /// - Parameter shift: how far the coarser begins after the finer.
    private static func fitsAxis(_ shift: Double, _ fine: Double, _ n: Int, _ coarse: Double, _ m: Int)
        -> Bool
    {
        let ratio = coarse / fine
        let most = coarse * (1 - 1e-6)
        return ratio.rounded() >= 1 && abs(ratio - ratio.rounded()) < 1e-6 * ratio && abs(shift) < most
            && abs(shift + Double(m) * coarse - Double(n) * fine) < most
    }

    private static func describe(_ grid: Grid) -> String {
        "\(grid.columns) × \(grid.rows) pixels of \(number(grid.pixelWidth)) × \(number(grid.pixelHeight)) "
            + "from \(number(grid.originX)), \(number(grid.originY))"
    }

    private static func number(_ value: Double) -> String {
        value == value.rounded() && abs(value) < 1e15 ? "\(Int(value))" : "\(value)"
    }
}
