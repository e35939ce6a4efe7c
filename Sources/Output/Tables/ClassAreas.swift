public import Basics
import MapTiles
import Projection

/// Measures the ground area that each class of a finished categorical raster covers.
public struct ClassAreas: Encodable, Sendable {
    /// The area of each class, keyed by its value.
    public private(set) var hectares: [String: Double] = [:]
    /// The area of the values that are not integers, such as the median 0.5 of a condition.
    public private(set) var otherHectares = 0.0
    /// Whether the full resolution was counted rather than an overview.
    public var isExact: Bool

    /// Larger rasters are counted on an overview, because a user is waiting.
    private static let maxPixels = 1 << 27

    /// - Throws: `RasterError` when the file cannot be read.
    public init(of path: String, on grid: Grid) throws {
        let pixels = try CogPixels(path: path, grid: grid)
        let level =
            (0..<pixels.deepestLevel).first { pixels.window(ofLevel: $0).count <= Self.maxPixels }
            ?? pixels.deepestLevel
        let whole = pixels.window(ofLevel: level)
        let edge = Grid.blockEdge
        var coarse = grid
        coarse.pixelWidth *= Double(1 << level)
        coarse.pixelHeight *= Double(1 << level)
        isExact = level == 0
        let pixelAreas = try PixelAreas(whole, of: coarse)
        var values = [Float](repeating: 0, count: edge * edge)
        var areas = [Double](repeating: 0, count: edge * edge)
        var sums: [Int: Double] = [:]
        for y in stride(from: 0, to: whole.height, by: edge) {
            for x in stride(from: 0, to: whole.width, by: edge) {
                let block = PixelWindow(x: x, y: y, width: edge, height: edge).intersection(whole)
                try pixels.read(block, level: level, into: &values)
                pixelAreas.fill(block, into: &areas, stride: block.width)
                var run = 0.0
                for index in 0..<block.count {
                    run += areas[index]
                    guard index + 1 == block.count || values[index + 1] != values[index] else { continue }
                    if let value = Int(exactly: values[index]) {
                        sums[value, default: 0] += run
                    } else if !values[index].isNaN {
                        otherHectares += run / 10_000
                    }
                    run = 0
                }
            }
        }
        for (value, sum) in sums { hectares["\(value)"] = sum / 10_000 }
    }
}
