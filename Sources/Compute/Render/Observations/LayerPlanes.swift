import Mosaic

/// The job's layers at the pixels of the windows at hand. One thread's.
final class LayerPlanes {
    /// Those of a deep task.
    private static let maxWindows = 4

    private final class Plane {
        let values: UnsafeMutablePointer<Float>

        init(count: Int) { values = .allocate(capacity: count) }

        deinit { values.deallocate() }
    }

    private let rules: RenderRules
    private let job: Grid
    private let sampler: BandSampler
    private var known: [(window: PixelWindow, planes: [String: Plane])] = []

    init(_ plan: MosaicPlan, sampler: BandSampler) {
        (rules, job, self.sampler) = (plan.rules, plan.grid, sampler)
    }

    /// The values of each layer, NaN without one. They last until other windows were asked for.
    ///
    /// - Throws: `RasterError` when a layer cannot be read.
    func values(in window: PixelWindow) throws -> [String: UnsafePointer<Float>] {
        guard let layers = rules.layers else { return [:] }
        if !known.contains(where: { $0.window == window }) {
            let planes = try layers.mapValues { try sample($0, window) }
            known = known.suffix(Self.maxWindows - 1) + [(window, planes)]
        }
        return known.first { $0.window == window }?.planes.mapValues { UnsafePointer($0.values) } ?? [:]
    }

    private func sample(_ band: Band, _ window: PixelWindow) throws -> Plane {
        let before = (sampler.fillsCorners, sampler.stripRows)
        defer { (sampler.fillsCorners, sampler.stripRows) = before }
        (sampler.fillsCorners, sampler.stripRows) = (false, MosaicPlan.blockEdge)
        // Whole numbers may be classes, which have no mean.
        let ratio = try sampler.ratio(to: band.grid)
        let isAveraged = band.isClasses == false && ratio >= AdjoiningTiles.minRatio
        let method = band.sample.isInteger && !isAveraged ? .nearest : band.resampling(rules.resampling)
        let sampled = SampledBand(band, ratio: ratio, job: job, resampling: method)
        let plane = Plane(count: window.count)
        try sampler.sample(sampled, window, method, without: nil, into: plane.values)
        let (scale, offset) = (band.radiometry.scale, band.radiometry.offset)
        guard scale != 1 || offset != 0 else { return plane }
        for pixel in 0..<window.count {
            plane.values[pixel] = Float(scale * (Double(plane.values[pixel]) + offset))
        }
        return plane
    }
}
