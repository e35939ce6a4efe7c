import CKernels
import Mosaic

/// A normalised difference straight from decoded blocks, mask and reasons included, for two bands of 16 bits
/// on the job's own lattice.
///
/// That is the commonest job by far, and it has the same bits as the way through planes of floats. But it
/// passes over the pixels once, not five times, and over a long series those passes cost half as much as
/// decoding.
struct DirectDifference {
    private let first: Band
    private let second: Band
    /// The window in the grid of each.
    private let places: (first: PixelWindow, second: PixelWindow)

    /// nil for another formula, other bands, and a window that reaches beyond bands of different grids.
    init?(_ choice: SceneChoice, _ bands: [String: SampledBand], in window: PixelWindow, of job: Grid) {
        func place(_ name: String) -> (band: Band, window: PixelWindow)? {
            guard let sampled = bands[name], sampled.factor == 1, sampled.band.sample == .uint16,
                sampled.band.zero != .fill, sampled.band.zero != .masked,
                sampled.band.radiometry.keepsSign != true, sampled.band.gaps == nil,
                sampled.band.assumesFill != true,
                let offset = job.offset(in: sampled.grid)
            else { return nil }
            return (sampled.band, window.offset(x: offset.x, y: offset.y))
        }
        guard choice.planes.count == 1, case .normalisedDifference(let a, let b) = choice.planes[0], a != b,
            let first = place(a), let second = place(b),
            first.band.grid == second.band.grid
                || [first, second].allSatisfy({ $0.band.grid.window.contains($0.window) })
        else { return nil }
        (self.first, self.second, places) = (first.band, second.band, (first.window, second.window))
    }

    /// Fills a plane of values, NaN without one, and a plane of reasons.
    ///
    /// - Parameter hidden: 1 for masked pixels.
    /// - Throws: `RasterError` when a block cannot be read.
    func compute(
        from reader: SourceReader, clamp: ClampRule, hidden: UnsafePointer<UInt8>?,
        into values: UnsafeMutablePointer<Float>, _ reasons: UnsafeMutablePointer<UInt8>
    ) throws {
        // The scale cancels; only bands of different scale are brought to reflectance first.
        let isScaled = first.radiometry.scale != second.radiometry.scale
        let (a, b, width) = (places.first, places.second, places.first.width)
        let inside = a.intersection(first.grid.window)
        if inside != a {
            values.update(repeating: .nan, count: a.count)
            reasons.update(repeating: Reason.outside.rawValue, count: a.count)
        }
        try reader.forEachBlock(of: first, in: inside) { outer, firstSamples, firstStride, _ in
            try reader.forEachBlock(of: second, in: outer.offset(x: b.x - a.x, y: b.y - a.y)) {
                inner, secondSamples, secondStride, _ in
                let part = inner.offset(x: a.x - b.x, y: a.y - b.y)
                let start = (part.y - a.y) * width + part.x - a.x
                let samples = firstSamples + (part.y - outer.y) * firstStride + (part.x - outer.x) * 2
                arb_direct_difference(
                    Self.numbers(first, samples, firstStride, isScaled: isScaled),
                    Self.numbers(second, secondSamples, secondStride, isScaled: isScaled),
                    clamp == .zero ? 1 : 0, hidden.map { $0 + start }, values + start, reasons + start, width,
                    part.width, part.height)
            }
        }
    }

    private static func numbers(
        _ band: Band, _ samples: UnsafeRawPointer, _ strideBytes: Int, isScaled: Bool
    ) -> arb_numbers {
        arb_numbers(
            samples: samples.assumingMemoryBound(to: UInt16.self), stride: strideBytes / 2,
            nodata: band.nodata ?? .nan, offset: Float(band.radiometry.offset),
            factor: isScaled ? Float(band.radiometry.scale) : 1,
            type: band.wrapsBelowZero ? ARB_W16 : ARB_U16,
            alone: band.zero == .value ? 1 : 0, is_dark: band.zero == .dark ? 1 : 0)
    }
}
