import Basics
import Formats
import Plans
import Requests

/// The bands of a scene, ready to be sampled on the job's grid.
struct PreparedScene {
    let bands: [String: SampledBand]
    let radiometry: [String: Radiometry]
    /// For each `SceneChoice` (a group of outputs), the finest grid of its bands, so that its coverage does
    /// not depend on other outputs. It is nil if the scene lacks these bands, as a radar scene lacks those of
    /// NDVI.
    let grids: [Grid?]
    /// The choices whose pixels each span several pixels of the mask.
    let averaged: Set<Int>
    /// The mask buffer in pixels of the classification.
    let maskReach: Double
    let date: DateNumbers

    init(
        _ number: Int, of plan: MosaicPlan, bands names: [String], _ choices: SceneChoices,
        _ sampler: BandSampler
    ) throws {
        let scene = plan.scenes[number]
        let rules = plan.rules
        var bands: [String: SampledBand] = [:]
        var footprints: [String: Grid] = [:]
        for name in names {
            guard let band = scene.bands[name] else { continue }
            let ratio = try sampler.ratio(to: band.grid)
            let adjoining = plan.tiles(adjoining: number, band: name).compactMap { tile in
                tile.bands[name].map { ($0, tile.classification) }
            }
            let sampled = SampledBand(
                band, ratio: ratio, job: plan.grid, resampling: band.resampling(rules.resampling),
                halvings: try Self.usableHalvings(of: band, ratio: ratio, rules, sampler),
                adjoining: adjoining)
            bands[name] = sampled
            if band.isResampledByArea { footprints[name] = sampled.footprint(on: plan.grid, ratio: ratio) }
        }
        grids = try choices.all.map { choice in
            let grids = choice.bands.compactMap { footprints[$0] ?? scene.bands[$0]?.grid }
            if !grids.isEmpty || scene.bands.isEmpty,
                let missing = choice.reads.first(where: { bands[$0] == nil })
            {
                throw RasterError(
                    "scene \(scene.id) has no band \(missing); remove the scene, or choose another index")
            }
            return grids.min { $0.pixelWidth < $1.pixelWidth }
        }
        let coarse = choices.all.indices.filter {
            Self.averagesSamples(choices.all[$0].bands.compactMap { bands[$0] })
        }
        let mask = rules.maskBuffer > 0 || !coarse.isEmpty ? scene.classification : nil
        let maskRatio = try mask.map { try sampler.ratio(to: $0.grid) } ?? 0
        self.bands = bands
        radiometry = bands.mapValues(\.band.radiometry)
        // A preview masks as its job does, whose pixels may be too small for that.
        let jobRatio = maskRatio * Double(1 << (mask?.halvings ?? 0)) / Double(rules.previewScale ?? 1)
        averaged = jobRatio < AdjoiningTiles.minRatio ? [] : Set(coarse)
        maskReach = rules.maskBuffer * maskRatio
        date = DateNumbers(secondsSince1970: scene.acquired, season: rules.season)
    }

    /// Returns the coarser levels of a band's file that may replace the averaging of its samples.
    ///
    /// - Parameter ratio: the width of a job pixel in pixels of the band.
    private static func usableHalvings(
        of band: Band, ratio: Double, _ rules: RenderRules, _ sampler: BandSampler
    ) throws -> (times: Int, by: CoarserLevels)? {
        // The first level needs job pixels of about twice the width, so finer jobs do not open the file.
        guard ratio > 1.9, (rules.averaging ?? .samples) != .samples, !band.isResampledByArea else {
            return nil
        }
        let halvings = try sampler.reader.halvings(of: band)
        return halvings.by == .wavelet || rules.averaging == .overviews ? halvings : nil
    }

    /// Returns whether an output pixel of these bands is made from several of their pixels.
    private static func averagesSamples(_ bands: [SampledBand]) -> Bool {
        bands.contains { $0.factor > 1 || $0.band.isResampledByArea }
            && !bands.contains { $0.band.resampling(.bilinear) == .nearest }
    }
}
