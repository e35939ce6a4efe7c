import Basics
import Formats
import Products
import Requests

/// Builds a `Scene` from a draft, which has only names and metadata, by opening its files. It determines
/// grids, sample types and radiometry, and checks that the bands fit together.
struct SceneAssembler {
    let request: MosaicRequest
    /// Names of the bands that the job reads; nil for all that are there.
    var needed: Set<String>?
    var masks: CustomMasks?
    var options = BandOptions()
    /// The needed bands that any scene of the job has.
    var known: Set<String> = []

    /// Returns an assembler for one part of a scene whose bands come from several products or grids.
    func restricted(to part: SceneDraft, isFirst: Bool) -> SceneAssembler {
        var assembler = self
        assembler.needed = needed.map(part.bands)
        if !isFirst { assembler.masks = nil }
        return assembler
    }

    /// Addresses of the files that the job reads of a scene.
    func files(of draft: SceneDraft) -> [String] {
        let sources = sources(of: draft)
        let classes = request.mask == .none ? [] : [BandFileName.classification]
        return ((needed ?? []).sorted() + classes).compactMap { sources[$0]?.address }
    }

    /// - Throws: `SceneError` or `RasterError` when a band is missing or unreadable, or bands do not fit.
    func assemble(_ draft: SceneDraft) throws -> (scene: Scene, bands: [BandDescriber]) {
        try AmbiguousBandCodes.check(request.formulas, on: draft)
        var scene = draft.about.scene
        scene.warnings = draft.warnings
        let sources = sources(of: draft)
        let all = try bandNamesToRead(draft, sources)
        let masks = needed == nil ? [:] : draft.masks
        let names = all.subtracting(masks.keys).sorted()
        if names.contains("nir"), draft.sources["nir"] == nil, draft.about.sensor == .sentinel2 {
            scene.warnings.append(
                draft.has("nir08")
                    ? "it has no B08; using B8A (nir08, 20 m) as nir"
                    : "it has no B8A, the band that is harmonised with Landsat; using B08 as nir")
        }
        var bands = try names.map {
            BandDescriber($0, sources[$0]!, try info($0, sources[$0]!, draft), of: draft, options)
        }
        var sample = PixelSample()
        do {
            sample = try PixelSample(
                at: Dictionary(
                    uniqueKeysWithValues: bands.filter(\.needsInference).map { ($0.name, $0.source) }),
                of: draft)
        } catch let error as RasterError {
            // The tasks decide whether missing data fails the job.
            scene.warnings.append(
                "its pixel values cannot be checked, so they are interpreted from names and metadata "
                    + "only: \(error)")
        }
        for (index, name) in names.enumerated() { scene.bands[name] = try bands[index].band(sampled: sample) }
        let lines = bands.compactMap { scene.bands[$0.name].flatMap($0.line) } + draft.notes
        scene.reading?.bands = lines.isEmpty ? nil : lines
        scene.warnings += bands.flatMap(\.warnings)
        if request.offset == nil { try sample.correct(&scene, called: draft.address) }
        for (name, source) in masks where all.contains(name) {
            scene.bands[name] = try rawMaskBand(name, source, draft)
        }
        try attachMask(&scene, draft)
        try checkGrids(scene, draft)
        if draft.lostOffsets, request.offset == nil {
            scene.warnings.append(
                "its XML lists no offsets, although products of its baseline have them; assuming -1000")
        }
        return (scene, bands)
    }

    /// Returns the bands by which a scene's offset is checked, or none if the offset is certain.
    ///
    /// A local band that cannot be opened only adds a warning to the scene.
    func referenceBands(of scene: inout Scene, _ draft: SceneDraft) -> [String: RadiometryGuard.ReferenceBand]
    {
        guard
            scene.bands.values.contains(where: {
                RadiometryGuard.isQuestionable($0)
                    || scene.sensor == .sentinel2 && RadiometryGuard.hasUnknownOffset($0)
            })
        else { return [:] }
        let infrared =
            OffsetEvidence.infrared.first { scene.bands[$0] != nil }
            ?? OffsetEvidence.infrared.first { draft.sources[$0]?.isLocal == true }
            ?? OffsetEvidence.infrared.first { draft.sources[$0] != nil }
        var found: [String: RadiometryGuard.ReferenceBand] = [:]
        for name in OffsetEvidence.visible.keys.sorted() + [infrared].compactMap({ $0 }) {
            if let band = scene.bands[name] {
                found[name] = .init(
                    file: band.file, number: band.number, nodata: band.nodata.value, isCheap: true)
            } else if let source = draft.sources[name], source.isLocal {
                do {
                    let info = try draft.files.info(source.address)
                    found[name] = .init(
                        file: info.file, number: source.number, nodata: info.bands[source.number - 1].nodata,
                        isCheap: true)
                } catch {
                    scene.warnings.append("checking the radiometry without \(name): \(error)")
                }
            } else if let source = draft.sources[name] {
                let file = SourceFile(address: source.address)
                found[name] = .init(file: file, number: source.number, nodata: nil, isCheap: false)
            }
        }
        return found
    }

    /// Returns a mask as a band of raw values, for formulas that read it.
    private func rawMaskBand(_ name: String, _ source: SceneDraft.Source, _ draft: SceneDraft) throws -> Band
    {
        let info = try info(name, source, draft)
        let stored = info.bands[source.number - 1]
        var band = Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample,
            nodata: stored.nodata.flatMap { $0.isFinite ? $0 : nil }, zero: .value,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        band.radiometry.keepsSign = true
        band.isClasses = true
        band.isRawQualityBand = true
        band.method = request.resampling.method(of: name, mayBeClasses: true, isCount: false)
        band.chunks = source.isStep || info.variable != nil ? info.chunks : nil
        return band
    }

    /// Gives a scene the request's mask, or its own.
    private func attachMask(_ scene: inout Scene, _ draft: SceneDraft) throws {
        if let masks { return try masks.apply(to: &scene, draft) }
        guard request.mask != .none else { return }
        guard !draft.lostClassification else {
            throw SceneError(
                "cannot mask clouds in scene \(draft.address.onOneLine): the classification "
                    + "file (SCL) listed in its XML is missing; restore it, or use `mask=none`")
        }
        guard let source = draft.sources[BandName.classification], needed != nil || source.isLocal else {
            let profile = draft.about.profile
            if profile.isProfileDefined, let mask = profile.masks.first {
                scene.warnings.append("it has no mask (\(mask.title)), so its clouds are not masked")
            } else if !profile.isProfileDefined,
                scene.bands.values.contains(where: { $0.radiometry.keepsSign != true })
                    || profile != .plain && BandName.common.contains(where: draft.has)
            {
                scene.warnings.append("it has no scene classification (SCL), so its clouds are not masked")
            }
            return
        }
        let info = try info(BandName.classification, source, draft)
        let stored = info.bands[source.number - 1]
        // A mask in a multi-band file has the sample type of the other bands, which may be floating-point.
        guard stored.sample.isInteger || info.bands.count > 1 || info.variable != nil || source.mask != nil
        else {
            throw SceneError(
                "cannot read scene \(draft.address.onOneLine): the scene classification "
                    + "\(source.address.onOneLine) has \(stored.sample.rawValue) samples instead of "
                    + "classes; restore it, or use `mask=none`")
        }
        let decoding = try draft.decoding(of: source, info)
        scene.classification = try decoding.band(source.number, of: info, for: draft.address)
        if source.isStep { scene.classification?.chunks = info.chunks }
        scene.reading?.mask = decoding.mask.title
        scene.reading?.maskEvidence = decoding.evidence
        for source in draft.moreMasks {
            let info = try self.info(BandName.classification, source, draft)
            let more = try draft.decoding(of: source, info)
            scene.add(
                mask: try more.band(source.number, of: info, for: draft.address), titled: more.mask.title)
        }
    }

    /// Returns a scene's bands, also keyed by the job's names for them: band codes, and `nir` if another band
    /// replaces it.
    private func sources(of draft: SceneDraft) -> [String: SceneDraft.Source] {
        var sources = draft.sources
        for word in needed ?? (draft.about.sensor == .sentinel2 ? [] : ["nir"]) {
            if let name = draft.band(for: word) { sources[word] = draft.sources[name] }
        }
        return sources
    }

    private func bandNamesToRead(_ draft: SceneDraft, _ sources: [String: SceneDraft.Source]) throws -> Set<
        String
    > {
        let available = Set(sources.keys).subtracting([BandFileName.classification])
        let isAlone = SourceAddress.name(of: draft.address).hasPrefix(draft.about.id)
        let shown = (isAlone ? "" : "\(draft.about.id.onOneLine) in ") + draft.address.onOneLine
        guard !available.isEmpty else {
            throw SceneError("cannot use scene \(shown): it has no spectral band; remove it from the job")
        }
        guard let needed else {
            let local = available.filter { sources[$0]!.isLocal }
            return local.isEmpty ? available : local
        }
        let missing = needed.subtracting(available).subtracting(draft.masks.keys).sorted()
        guard missing.isEmpty else {
            throw try MissingBands(
                draft: draft, shown: shown, missing: missing, isOneOfSeveral: !isAlone,
                isElsewhere: known.isSuperset(of: missing), request: request
            )
            .error()
        }
        return needed
    }

    private func info(_ name: String, _ source: SceneDraft.Source, _ draft: SceneDraft) throws -> RasterInfo {
        let info: RasterInfo
        do {
            info = try draft.files.info(source.address)
        } catch {
            throw draft.failure(of: name, source, error)
        }
        try FoundDrafts.check(info, of: draft)
        guard info.bands.indices.contains(source.number - 1) else {
            throw SceneError(
                "cannot read scene \(draft.address.onOneLine): \(source.address.onOneLine) should have "
                    + "\(name) as band \(source.number), but its last band is \(info.bands.count); restore "
                    + "the file")
        }
        return info
    }

    private func checkGrids(_ scene: Scene, _ draft: SceneDraft) throws {
        let grids = scene.bands.mapValues(\.grid)
        if let difference = SceneGeometry.mismatch(grids) {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): its bands differ in size: "
                    + "\(difference); restore the files or remove the scene from the job")
        }
        guard let classification = scene.classification, masks == nil,
            let any = grids.min(by: { $0.key < $1.key })
        else {
            return
        }
        if let difference = SceneGeometry.mismatch([any.key: any.value, "the SCL": classification.grid]) {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): the SCL does not cover the same "
                    + "area as the bands: \(difference); restore the file, or use `mask=none`")
        }
    }

}
