import Basics
import CKernels
import Formats
import Plans
import Projection
import Requests

/// Resamples a band with `sum` or `mode`, which use every sample under an output pixel (Grid.md, Resampling).
///
/// One valid sample gives a pixel a value. On nearly upright grids, `mode` equals that of gdalwarp 3.11,
/// except for votes within a hundredth of a sample, and for pixels that reach beyond the raster.
struct AreaResampler {
    /// A window is split until it needs no more samples than this, or is a single pixel.
    private static let maxSamples = 1 << 21

    private let band: SampledBand
    private let window: PixelWindow
    private let scratch: Scratch
    /// The corners of the window's pixels in the band's pixel coordinates, row by row.
    private let xs, ys: UnsafeMutablePointer<Double>
    /// The band's columns in 360 degrees, if a pixel may lie across its seam.
    private let period: Double

    /// - Parameter transform: leads from the job's CRS to the band's. It is nil if they are the same.
    init(
        _ band: SampledBand, _ window: PixelWindow, of job: Grid, by transform: CoordinateTransform?,
        scratch: Scratch
    ) throws {
        let source = band.grid
        let corners = PixelWindow(
            x: window.x, y: window.y, width: window.width + 1, height: window.height + 1)
        self.band = band
        self.window = window
        self.scratch = scratch
        xs = scratch.doubles(.coordinateX, atLeast: corners.count)
        ys = scratch.doubles(.coordinateY, atLeast: corners.count)
        period =
            try transform != nil && CoordinateSystem(source.crs).isGeographic
            ? 360 / source.pixelWidth : .infinity
        if let transform {
            // The pixel centres of this grid are the corners of the job's pixels.
            var shifted = job
            shifted.originX -= job.pixelWidth / 2
            shifted.originY += job.pixelHeight / 2
            try Coordinates(job: shifted, source: source, transform: transform).fill(corners, xs, ys)
            return
        }
        let columns = (corners.x..<corners.endX).map {
            (job.originX - source.originX + Double($0) * job.pixelWidth) / source.pixelWidth
        }
        for row in 0..<corners.height {
            let distance = source.originY - job.originY + Double(corners.y + row) * job.pixelHeight
            (xs + row * corners.width).update(from: columns, count: corners.width)
            (ys + row * corners.width).update(repeating: distance / source.pixelHeight, count: corners.width)
        }
    }

    /// Fills `target` with the window's values, and with NaN where a pixel has no valid sample.
    func fill(_ target: UnsafeMutablePointer<Float>, from reader: SourceReader, without hidden: SampleMask?)
        throws
    {
        target.update(repeating: .nan, count: window.count)
        var parts = [window.offset(x: -window.x, y: -window.y)]
        while let part = parts.popLast() {
            guard let needed = samples(under: part), !needed.isEmpty else { continue }
            guard needed.count <= Self.maxSamples || part.count == 1 else {
                parts += Self.halves(of: part).reversed()
                continue
            }
            let source = arb_area_source(
                samples: try band.load(needed, from: reader, scratch: scratch, without: hidden),
                left: Int64(needed.x), top: Int64(needed.y), width: Int64(needed.width),
                height: Int64(needed.height), period: period, offset: band.band.radiometry.offset)
            let corner = part.y * (window.width + 1) + part.x
            let pixels = arb_area_target(
                values: target + part.y * window.width + part.x, xs: xs + corner, ys: ys + corner,
                width: part.width, height: part.height, stride: window.width)
            if band.band.method == .sum {
                arb_area_sum(source, pixels)
            } else if !arb_area_mode(source, pixels) {
                throw RasterError(
                    "not enough memory to count the classes of a pixel; choose a finer `resolution`")
            }
        }
    }

    private static func halves(of part: PixelWindow) -> [PixelWindow] {
        let (x, y) = part.width > part.height ? (part.width / 2, 0) : (0, part.height / 2)
        return [
            PixelWindow(x: part.x, y: part.y, width: x > 0 ? x : part.width, height: y > 0 ? y : part.height),
            PixelWindow(x: part.x + x, y: part.y + y, width: part.width - x, height: part.height - y),
        ]
    }

    private func samples(under part: PixelWindow) -> PixelWindow? {
        let finite = arb_extent(left: -1e12, top: -1e12, right: 1e12, bottom: 1e12)
        let rows = (part.y...part.endY).compactMap { row -> PixelWindow? in
            let first = row * (window.width + 1) + part.x
            let found = arb_extent_within(xs + first, ys + first, part.width + 1, finite)
            guard found.left <= found.right else { return nil }
            let (x, y) = (Int(found.left.rounded(.down)), Int(found.top.rounded(.down)))
            return PixelWindow(
                x: x, y: y, width: max(1, Int(found.right.rounded(.up)) - x),
                height: max(1, Int(found.bottom.rounded(.up)) - y))
        }
        guard !rows.isEmpty else { return nil }
        let (box, tiles) = (PixelWindow.around(rows), band.tilesWindow)
        guard Double(box.width) > period / 2 else { return box.intersection(tiles) }
        return PixelWindow(x: tiles.x, y: box.y, width: tiles.width, height: box.height).intersection(tiles)
    }
}
