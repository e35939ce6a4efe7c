import CKernels
import Requests
import Writers

/// The encoding steps that differ between float outputs and colour outputs.
protocol LayerCoder: BlockCoder {
    /// The bytes per pixel of the PNG image: 1 for a palette index, or 3 for RGB.
    static var imagePixelBytes: Int { get }

    /// A block's pixels as the file holds them, row by row; valid until the next call.
    func pixels(of plane: FinishedPlane, _ layer: OutputLayer) -> UnsafePointer<Pixel>

    /// Returns the statistics of a block, or `none` for colour outputs.
    func statistics(_ pixels: UnsafePointer<Pixel>, columns: Int, rows: Int) -> PixelStatistics

    /// Draws a block into the PNG image, whose rows are `rowBytes` apart.
    func draw(
        _ pixels: UnsafePointer<Pixel>, columns: Int, rows: Int, _ layer: OutputLayer,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int)
}

extension FloatBlockCoder: LayerCoder {
    static var imagePixelBytes: Int { 1 }

    func pixels(of plane: FinishedPlane, _ layer: OutputLayer) -> UnsafePointer<Float> {
        storable(plane.values, count: plane.count)
    }

    func statistics(_ pixels: UnsafePointer<Float>, columns: Int, rows: Int) -> PixelStatistics {
        PixelStatistics(pixels, stride: columns, columns: columns, rows: rows)
    }

    func draw(
        _ pixels: UnsafePointer<Float>, columns: Int, rows: Int, _ layer: OutputLayer,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int
    ) {
        layer.quantise(pixels, columns: columns, rows: rows, into: target, rowBytes: rowBytes)
    }
}

extension ColourBlockCoder: LayerCoder {
    static var imagePixelBytes: Int { 3 }

    func pixels(of plane: FinishedPlane, _ layer: OutputLayer) -> UnsafePointer<ColourPixel> {
        precondition(
            plane.depth == 3 && plane.count <= block.count, "\(plane.depth) planes of \(plane.count)")
        let values = plane.values
        let count = plane.count
        let scale = ColourScale(layer)
        for pixel in 0..<count {
            block[pixel] = scale.pixel(values[pixel], values[count + pixel], values[2 * count + pixel])
        }
        return UnsafePointer(block.baseAddress!)
    }

    func statistics(_ pixels: UnsafePointer<ColourPixel>, columns: Int, rows: Int) -> PixelStatistics {
        .none
    }

    func draw(
        _ pixels: UnsafePointer<ColourPixel>, columns: Int, rows: Int, _ layer: OutputLayer,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int
    ) {
        for row in 0..<rows {
            ColourImage.draw(
                pixels + row * columns, count: columns, isStretched: layer.isStretched == true,
                into: target + row * rowBytes)
        }
    }
}
