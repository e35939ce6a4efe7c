import Basics
import Plans
import Requests

/// Resamples a job's layers (auxiliary rasters, such as elevation) to windows of the output grid, and caches
/// the latest windows. It is not thread-safe.
final class AuxiliaryPlanes {
    /// A task with many scenes renders up to this many blocks together.
    private static let maxWindows = 4

    private final class Plane {
        let values: UnsafeMutablePointer<Float>

        init(count: Int) { values = .allocate(capacity: count) }

        deinit { values.deallocate() }
    }

    private let rules: RenderRules
    private let outputGrid: Grid
    private let sampler: BandSampler
    private var cached: [(window: PixelWindow, month: Int?, planes: [String: Plane])] = []

    init(_ plan: MosaicPlan, sampler: BandSampler) {
        rules = plan.rules
        outputGrid = plan.grid
        self.sampler = sampler
    }

    /// Returns the values of each layer, with NaN for nodata. They stay valid until the window is evicted.
    ///
    /// - Parameter month: chooses the raster of a layer that has one for each month.
    /// - Throws: `RasterError` when a layer cannot be read.
    func values(in window: PixelWindow, month: Int?) throws -> [String: UnsafePointer<Float>] {
        guard let layers = rules.auxiliaryLayers else { return [:] }
        let month = layers.values.contains { $0.months != nil } ? month : nil
        if !cached.contains(where: { $0.window == window && $0.month == month }) {
            let planes = try layers.mapValues {
                try sample($0.months == nil ? $0 : $0.months?[month ?? 0], window)
            }
            cached = cached.suffix(Self.maxWindows - 1) + [(window, month, planes)]
        }
        return cached.first { $0.window == window && $0.month == month }?.planes.mapValues {
            UnsafePointer($0.values)
        } ?? [:]
    }

    private func sample(_ band: Band?, _ window: PixelWindow) throws -> Plane {
        let plane = Plane(count: window.count)
        guard let band else {
            plane.values.initialize(repeating: .nan, count: window.count)
            return plane
        }
        let savedSettings = (sampler.fillsCorners, sampler.stripRows)
        defer { (sampler.fillsCorners, sampler.stripRows) = savedSettings }
        sampler.fillsCorners = false
        sampler.stripRows = Grid.blockEdge
        // Integers may be class codes, which must not be averaged.
        let ratio = try sampler.ratio(to: band.grid)
        let isAveraged = band.isClasses == false && ratio >= AdjoiningTiles.minRatio
        let method =
            band.sample.isInteger && !isAveraged && band.method == nil
            ? .nearest : band.resampling(rules.resampling)
        let sampled = SampledBand(band, ratio: ratio, job: outputGrid, resampling: method)

        try sampler.sample(sampled, window, method, without: nil, into: plane.values)
        let (scale, offset) = (band.radiometry.scale, band.radiometry.offset)
        guard scale != 1 || offset != 0 else { return plane }
        for pixel in 0..<window.count {
            plane.values[pixel] = Float(scale * (Double(plane.values[pixel]) + offset))
        }
        return plane
    }
}
