import Mosaic
import Raster

/// A look at the samples of a scene's bands, where names and metadata do not settle what its numbers mean.
struct PixelSample {
    /// Pixels a side.
    private static let side = 256

    private(set) var bands: [String: BandNumbers] = [:]
    /// Of the bands that are stored as this one is; none where nobody had to look, or no band has data.
    private(set) var together: [String: SceneNumbers] = [:]

    /// Bands of one scene may be stored differently; those that share this are judged together.
    private struct Storage: Hashable {
        var isInteger: Bool
        var scale: Double?
    }

    /// No look.
    init() {}

    /// - Parameter sources: the bands that the job reads.
    /// - Throws: `RasterError` when samples cannot be read.
    init(at sources: [String: SceneDraft.Source], of draft: SceneDraft) throws {
        let all = try sources.compactMapValues {
            source -> (source: SceneDraft.Source, band: RasterInfo.Band)? in
            let stored = try draft.files.info(source.address).bands
            return stored.indices.contains(source.number - 1) ? (source, stored[source.number - 1]) : nil
        }
        guard all.values.contains(where: { !$0.band.isUsual($0.source.evidence, draft.about.sensor) }) else {
            return
        }
        bands = try all.mapValues { source, stored in
            let sample = try draft.files.open(source.address).look(band: source.number, side: Self.side)
            return BandNumbers(sample, nodata: stored.nodata, isInteger: stored.sample.isInteger)
        }
        let groups = Dictionary(grouping: all.keys) { name in
            all[name].map { source, band in
                Storage(isInteger: band.sample.isInteger, scale: source.evidence.item.scale ?? band.scale)
            }
        }
        for names in groups.values {
            let numbers = SceneNumbers(bands.filter { names.contains($0.key) })
            for name in names { together[name] = numbers }
        }
    }

    /// Gives a scene's bands the radiometry that their numbers have, where names or metadata say what cannot
    /// be.
    ///
    /// - Throws: `RasterError` when the numbers are reflectance in no usual unit.
    func correct(_ made: inout Scene, called address: String) throws {
        var changes: [String: [String]] = [:]
        for (name, band) in made.bands.sorted(by: { $0.key < $1.key }) {
            guard let numbers = together[name], band.radiometry.origin != .scaleOption else { continue }
            let isOther =
                band.grid.metres ?? 30 < Product.landsat8.finest * 5 || made.reading?.evidence == .request
                || CodeDoubt.sensor(namedIn: [SourceAddress.name(of: band.file.address), made.id]) != nil
            guard
                let right = try numbers.correction(
                    of: band.radiometry, made.sensor, mayBeLandsat: made.sensor == .landsat || !isOther,
                    in: address)
            else { continue }
            made.bands[name]?.radiometry = right
            changes["\(right.words), not \(band.radiometry.words)", default: []].append(name)
        }
        for (what, names) in changes.sorted(by: { $0.key < $1.key }) {
            made.note(
                "the numbers of \(names.joined(separator: ", ")) are read as \(what), which would give "
                    + "values that no land has")
        }
    }
}

extension RasterInfo.Band {
    /// Whether the band is stored as its maker stores it, and known to be, so that its samples need not tell.
    fileprivate func isUsual(_ evidence: RadiometryEvidence, _ sensor: Scene.Sensor) -> Bool {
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
