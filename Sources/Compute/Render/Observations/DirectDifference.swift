import Basics
import CKernels
import Formats
import Plans
import Requests

/// A fast path that computes a masked normalised difference, such as NDVI, straight from decoded blocks. It
/// needs two 16-bit bands that are aligned with the output grid.
///
/// This is by far the most common job. The result is identical to that of the general path, but takes one
/// pass over the pixels instead of five. Over a long series those passes cost half as much as decoding.
struct DirectDifference {
    private let first: Band
    private let second: Band
    /// The output window in the pixel coordinates of each band.
    private let windows: (first: PixelWindow, second: PixelWindow)

    /// Returns nil for another formula, other bands, and a window that reaches beyond bands of different
    /// grids.
    init?(_ choice: SceneChoice, _ bands: [String: SampledBand], in window: PixelWindow, of outputGrid: Grid)
    {
        func alignedBand(_ name: String) -> (band: Band, window: PixelWindow)? {
            guard let sampled = bands[name], sampled.factor == 1, sampled.band.sample == .uint16,
                !sampled.band.nodata.needsOtherBands,
                sampled.band.radiometry.keepsSign != true, sampled.band.nodata.gaps == nil,
                !sampled.band.nodata.assumesFill, sampled.band.file.isSouthUp == nil,
                sampled.band.radiometry.isSquared == nil,
                let offset = outputGrid.offset(in: sampled.grid)
            else { return nil }
            return (sampled.band, window.offset(x: offset.x, y: offset.y))
        }
        guard choice.planes.count == 1, case .normalisedDifference(let a, let b) = choice.planes[0], a != b,
            let first = alignedBand(a), let second = alignedBand(b),
            first.band.grid == second.band.grid
                || [first, second].allSatisfy({ $0.band.grid.window.contains($0.window) })
        else { return nil }
        self.first = first.band
        self.second = second.band
        windows = (first.window, second.window)
    }

    /// Writes the value of each pixel, with NaN for nodata, and its `Reason` code.
    ///
    /// - Parameter hidden: 1 for masked pixels.
    /// - Throws: `RasterError` when a block cannot be read.
    func compute(
        from reader: SourceReader, clamp: ClampRule, hidden: UnsafePointer<UInt8>?,
        only sparse: SparsePixels?,
        into values: UnsafeMutablePointer<Float>, _ reasons: UnsafeMutablePointer<UInt8>
    ) throws {
        // The scale cancels; only bands of different scale are brought to reflectance first.
        let isScaled = first.radiometry.scale != second.radiometry.scale
        let a = windows.first
        let b = windows.second
        let width = windows.first.width
        let inside = a.intersection(first.grid.window)
        if inside != a {
            values.update(repeating: .nan, count: a.count)
            reasons.update(repeating: Reason.outside.rawValue, count: a.count)
        }
        try reader.forEachBlock(of: first, in: inside) { outer, firstSamples, firstStride, _ in
            try reader.forEachBlock(of: second, in: outer.offset(x: b.x - a.x, y: b.y - a.y)) {
                inner, secondSamples, secondStride, _ in
                let both = inner.offset(x: a.x - b.x, y: a.y - b.y)
                for part in sparse?.windows.map({ $0.offset(x: a.x, y: a.y).intersection(both) }) ?? [both]
                where !part.isEmpty {
                    let start = (part.y - a.y) * width + part.x - a.x
                    let samples = firstSamples + (part.y - outer.y) * firstStride + (part.x - outer.x) * 2
                    let others = secondSamples + (part.y - both.y) * secondStride + (part.x - both.x) * 2
                    arb_direct_difference(
                        Self.kernelInput(first, samples, firstStride, isScaled: isScaled),
                        Self.kernelInput(second, others, secondStride, isScaled: isScaled),
                        clamp == .zero ? 1 : 0, hidden.map { $0 + start }, values + start, reasons + start,
                        width, part.width, part.height)
                }
            }
        }
    }

    private static func kernelInput(
        _ band: Band, _ samples: UnsafeRawPointer, _ strideBytes: Int, isScaled: Bool
    ) -> arb_numbers {
        arb_numbers(
            samples: samples.assumingMemoryBound(to: UInt16.self), stride: strideBytes / 2,
            nodata: band.nodata.value ?? .nan, offset: Float(band.radiometry.offset),
            factor: isScaled ? Float(band.radiometry.scale) : 1,
            type: band.wrapsBelowZero ? ARB_W16 : ARB_U16,
            alone: band.nodata.zero == .value ? 1 : 0, is_dark: band.nodata.zero == .dark ? 1 : 0)
    }
}
