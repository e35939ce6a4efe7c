public import Basics
public import Requests
import Writers

/// The pixels of an output whose physical values come from elsewhere, such as the sheets on other nodes.
public final class PlanePixels: MosaicPixels {
    public let grid: Grid
    public let deepestLevel: Int
    private let layer: OutputLayer
    private let planes: (PixelWindow, _ level: Int) throws -> [Float]

    /// - Parameter planes: returns the output's planes in a window of a level, with NaN for nodata.
    public init(
        of layer: OutputLayer, on grid: Grid, deepestLevel: Int,
        planes: @escaping (PixelWindow, _ level: Int) throws -> [Float]
    ) {
        self.layer = layer
        self.grid = grid
        self.deepestLevel = deepestLevel
        self.planes = planes
    }

    /// Fills `target` with a window of a level, with NaN for nodata.
    public func read(_ window: PixelWindow, level: Int, into target: UnsafeMutablePointer<Float>) throws {
        let values = try planes(window, level)
        let count = window.count
        guard layer.isTrueColour else { return target.update(from: values, count: count) }
        let scale = ColourScale(layer)
        for pixel in 0..<count {
            let colour = scale.pixel(values[pixel], values[count + pixel], values[2 * count + pixel])
            target[pixel] = ColourImage.packed(colour, isStretched: layer.isStretched == true)
        }
    }
}
