public import Mosaic

/// How much ground each class of a finished raster covers.
public struct ClassAreas: Encodable, Sendable {
    /// By the values of the classes.
    public private(set) var hectares: [String: Double] = [:]
    /// False where an overview was counted.
    public var isExact: Bool

    /// They are counted while somebody waits.
    private static let maxPixels = 1 << 27

    /// - Throws: `RasterError` when the file cannot be read.
    public init(of path: String, on grid: Grid) throws {
        let pixels = try CogPixels(path: path, grid: grid)
        let level =
            (0..<pixels.deepestLevel).first { pixels.window(ofLevel: $0).count <= Self.maxPixels }
            ?? pixels.deepestLevel
        let (whole, edge) = (pixels.window(ofLevel: level), MosaicPlan.blockEdge)
        var coarse = grid
        coarse.pixelWidth *= Double(1 << level)
        coarse.pixelHeight *= Double(1 << level)
        isExact = level == 0
        let ground = try PixelAreas(whole, of: coarse)
        var values = [Float](repeating: 0, count: edge * edge)
        var areas = [Double](repeating: 0, count: edge * edge)
        var sums: [Int: Double] = [:]
        for y in stride(from: 0, to: whole.height, by: edge) {
            for x in stride(from: 0, to: whole.width, by: edge) {
                let block = PixelWindow(x: x, y: y, width: edge, height: edge).intersection(whole)
                try pixels.read(block, level: level, into: &values)
                ground.fill(block, into: &areas, stride: block.width)
                var run = 0.0
                for place in 0..<block.count {
                    run += areas[place]
                    guard place + 1 == block.count || values[place + 1] != values[place] else { continue }
                    if let value = Int(exactly: values[place]) { sums[value, default: 0] += run }
                    run = 0
                }
            }
        }
        for (value, sum) in sums { hectares["\(value)"] = sum / 10_000 }
    }
}
