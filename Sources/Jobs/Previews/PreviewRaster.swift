package import Basics
package import MapTiles
package import Requests
import Writers

/// The values of one output in a view, on the job's grid or on a coarsened one.
package struct PreviewRaster: Sendable {
    /// The output with the colours in which it is drawn.
    package var layer: OutputLayer
    package let grid: Grid
    /// The output's planes, one after the other, with NaN for nodata.
    let planes: [Float]

    /// About ten thousand of the valid values. The odd step avoids sampling only a few columns.
    var sample: [Float] {
        stride(from: 0, to: planes.count, by: planes.count / 10_000 | 1).map { planes[$0] }.filter(\.isFinite)
    }

    package var histogram: ValueHistogram? { layer.isTrueColour ? nil : ValueHistogram(sample) }

    /// The values that the job's file would have. It stores a three-band image as 16-bit integers.
    package var values: [Float] {
        guard layer.isTrueColour else { return planes }
        let (scale, count) = (ColourScale(layer), grid.window.count)
        var values = planes
        for index in 0..<count {
            let pixel = scale.pixel(planes[index], planes[count + index], planes[2 * count + index])
            func value(_ sample: UInt16) -> Float {
                pixel.isValid ? Float(Double(sample) * scale.scale + scale.offset) : .nan
            }
            values[index] = value(pixel.red)
            values[count + index] = value(pixel.green)
            values[2 * count + index] = value(pixel.blue)
        }
        return values
    }

    /// Returns a PNG with one pixel for each value.
    func png() throws -> [UInt8] {
        var values = [Float](repeating: .nan, count: grid.window.count)
        try pixels.read(grid.window, level: 0, into: &values)
        return try MapTilePainter().png(of: values, columns: grid.columns, as: layer)
    }

    /// Returns a PNG in Web Mercator that covers an area.
    func png(of area: Area, columns: Int, rows: Int) throws -> [UInt8] {
        let painter = MapTilePainter()
        let values = try painter.sample(of: pixels, in: area, columns: columns, rows: rows)
        return try painter.png(of: values, columns: columns, as: layer)
    }

    private var pixels: PlanePixels {
        PlanePixels(of: layer, on: grid, deepestLevel: 0) { window, _ in
            var part = [Float](repeating: .nan, count: layer.planeCount * window.count)
            part.copy(planes, of: grid.window, into: window)
            return part
        }
    }
}

extension [Float] {
    /// Copies the pixels that the planes of another window share with these planes, which cover `window`.
    mutating func copy(_ source: [Float], of other: PixelWindow, into window: PixelWindow) {
        let common = window.intersection(other)
        guard !common.isEmpty else { return }
        let depth = count / window.count
        withUnsafeMutableBufferPointer { target in
            source.withUnsafeBufferPointer { source in
                for plane in 0..<depth {
                    for y in common.y..<common.endY {
                        let to = plane * window.count + (y - window.y) * window.width + common.x - window.x
                        let from = plane * other.count + (y - other.y) * other.width + common.x - other.x
                        (target.baseAddress! + to).update(
                            from: source.baseAddress! + from, count: common.width)
                    }
                }
            }
        }
    }
}
