import CKernels
import Mosaic

/// What kinds of outputs do differently on their way into a blob.
protocol LayerCoder: BlockCoder {
    /// Of a pixel of the picture: a palette index, or red, green and blue.
    static var pictureBytes: Int { get }

    /// A block's pixels as the file holds them, row by row; valid until the next call.
    func pixels(of plane: FinishedPlane, _ index: SpectralIndex) -> UnsafePointer<Pixel>

    /// `none` where the file has none.
    func statistics(_ pixels: UnsafePointer<Pixel>, columns: Int, rows: Int) -> PixelStatistics

    /// Draws a block's part of the picture, whose rows are `rowBytes` apart.
    func draw(
        _ pixels: UnsafePointer<Pixel>, columns: Int, rows: Int, _ index: SpectralIndex,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int)
}

extension FloatBlockCoder: LayerCoder {
    static var pictureBytes: Int { 1 }

    func pixels(of plane: FinishedPlane, _ index: SpectralIndex) -> UnsafePointer<Float> {
        UnsafePointer(plane.values)
    }

    func statistics(_ pixels: UnsafePointer<Float>, columns: Int, rows: Int) -> PixelStatistics {
        PixelStatistics(pixels, stride: columns, columns: columns, rows: rows)
    }

    func draw(
        _ pixels: UnsafePointer<Float>, columns: Int, rows: Int, _ index: SpectralIndex,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int
    ) {
        index.quantise(pixels, columns: columns, rows: rows, into: target, rowBytes: rowBytes)
    }
}

extension ColourBlockCoder: LayerCoder {
    static var pictureBytes: Int { 3 }

    func pixels(of plane: FinishedPlane, _ index: SpectralIndex) -> UnsafePointer<ColourPixel> {
        precondition(
            plane.depth == 3 && plane.count <= block.count, "\(plane.depth) planes of \(plane.count)")
        let (values, count) = (plane.values, plane.count)
        let scale = ColourScale(index)
        for pixel in 0..<count {
            block[pixel] = scale.pixel(values[pixel], values[count + pixel], values[2 * count + pixel])
        }
        return UnsafePointer(block.baseAddress!)
    }

    func statistics(_ pixels: UnsafePointer<ColourPixel>, columns: Int, rows: Int) -> PixelStatistics {
        .none
    }

    func draw(
        _ pixels: UnsafePointer<ColourPixel>, columns: Int, rows: Int, _ index: SpectralIndex,
        into target: UnsafeMutablePointer<UInt8>, rowBytes: Int
    ) {
        for row in 0..<rows {
            ColourPicture.draw(
                pixels + row * columns, count: columns, isStretched: index.isStretched == true,
                into: target + row * rowBytes)
        }
    }
}

extension SpectralIndex {
    /// Turns values into entries of its palette.
    func quantise(
        _ values: UnsafePointer<Float>, columns: Int, rows: Int, into target: UnsafeMutablePointer<UInt8>,
        rowBytes: Int
    ) {
        guard classes != nil else {
            return arb_quantise(
                values, columns, columns, rows, Float(range.low), Float(range.high), target, rowBytes)
        }
        let entries = Dictionary(legend.map { (Float($0.member.value), UInt8($0.entry)) }) { first, _ in first
        }
        var (last, entry) = (Float.nan, UInt8(0))
        for row in 0..<rows {
            for column in 0..<columns {
                let value = values[row * columns + column]
                if value.bitPattern != last.bitPattern { (last, entry) = (value, entries[value] ?? 0) }
                target[row * rowBytes + column] = entry
            }
        }
    }
}
