import Formats
import Products
import Requests

/// Samples the pixels of a scene to infer its reflectance scale, when names and metadata leave it uncertain.
struct PixelSample {
    /// The side length of a sample in pixels.
    private static let side = 256

    private(set) var bands: [String: SampledValues] = [:]
    /// For each band, the joint statistics of all bands with the same storage. There is no entry if sampling
    /// was unnecessary or found no data.
    private(set) var distributions: [String: ReflectanceDistribution] = [:]

    /// The bands of a scene may differ in type and scale. Bands that agree in both are evaluated together.
    private struct Storage: Hashable {
        var isInteger: Bool
        var scale: Double?
    }

    init() {}

    /// - Parameter sources: the bands that the job reads.
    /// - Throws: `RasterError` when samples cannot be read.
    init(at sources: [String: SceneDraft.Source], of draft: SceneDraft) throws {
        let all = try sources.compactMapValues {
            source -> (source: SceneDraft.Source, band: RasterInfo.Band)? in
            let stored = try draft.files.info(source.address).bands
            return stored.indices.contains(source.number - 1) ? (source, stored[source.number - 1]) : nil
        }
        guard
            all.values.contains(where: { !$0.band.isInOriginalFormat($0.source.evidence, draft.about.sensor) }
            )
        else {
            return
        }
        bands = try all.mapValues { source, stored in
            let sample = try draft.files.open(source.address).sparseSample(
                band: source.number, side: Self.side)
            return SampledValues(sample, nodata: stored.nodata, isInteger: stored.sample.isInteger)
        }
        let groups = Dictionary(grouping: all.keys) { name in
            all[name].map { source, band in
                Storage(isInteger: band.sample.isInteger, scale: source.evidence.item.scale ?? band.scale)
            }
        }
        for names in groups.values {
            let numbers = ReflectanceDistribution(bands.filter { names.contains($0.key) })
            for name in names { distributions[name] = numbers }
        }
    }

    /// Corrects the radiometry of bands for which names or metadata imply impossible reflectances.
    ///
    /// - Throws: `RasterError` when the numbers are reflectance in no usual unit.
    func correct(_ scene: inout Scene, called address: String) throws {
        var changes: [String: [String]] = [:]
        for (name, band) in scene.bands.sorted(by: { $0.key < $1.key }) {
            guard let numbers = distributions[name], band.radiometry.origin != .scaleOption else { continue }
            let cannotBeLandsat =
                band.grid.metres ?? 30 < Product.landsat8.finest * 5 || scene.reading?.evidence == .request
                || BandCodeCheck.sensor(namedIn: [SourceAddress.name(of: band.file.address), scene.id]) != nil
            guard
                let corrected = try numbers.correction(
                    of: band.radiometry, scene.sensor,
                    mayBeLandsat: scene.sensor == .landsat || !cannotBeLandsat,
                    in: address)
            else { continue }
            scene.bands[name]?.radiometry = corrected
            changes["\(corrected.unitDescription), not \(band.radiometry.unitDescription)", default: []]
                .append(name)
        }
        for (what, names) in changes.sorted(by: { $0.key < $1.key }) {
            scene.note(
                "the values of \(names.joined(separator: ", ")) are read as \(what), because they would "
                    + "otherwise be implausible for land")
        }
    }
}

extension RasterInfo.Band {
    /// Returns whether the band is known to be stored in its producer's format, so that it needs no sampling.
    fileprivate func isInOriginalFormat(_ evidence: RadiometryEvidence, _ sensor: Scene.Sensor) -> Bool {
        let stated = evidence.item.scale ?? scale
        switch (sensor, sample) {
        case (.plain, .uint8): return true
        case (_, .uint16): break
        case (_, .int16): guard nodata != nil else { return false }
        default: return false
        }
        switch sensor {
        case .sentinel2, .earthDaily: return [nil, 1, 1e-4].contains(stated)
        case .landsat: return stated.map { abs($0 - 2.75e-5) < 1e-9 } ?? false
        case .plain: return stated == 1e-4
        }
    }
}
