import Mosaic
import Raster

/// Opens the files of a draft and makes the scene of it: grids, sample types, radiometry, and the checks
/// between bands.
struct SceneAssembler {
    let request: MosaicRequest
    /// Names of the bands that the job reads; nil for all that are there.
    var needed: Set<String>?
    var masks: OwnMasks?
    var options = BandOptions()
    /// What the other scenes of the job have.
    var known: Set<String> = []

    /// The same for one of the drafts that a scene is joined of.
    func restricted(to part: SceneDraft, isFirst: Bool) -> SceneAssembler {
        var own = self
        own.needed = needed.map(part.bands)
        if !isFirst { own.masks = nil }
        return own
    }

    /// Addresses of the files that the job reads of a scene.
    func files(of draft: SceneDraft) -> [String] {
        let sources = sources(of: draft)
        let classes = request.mask == .none ? [] : [BandFileName.classification]
        return ((needed ?? []).sorted() + classes).compactMap { sources[$0]?.address }
    }

    /// - Throws: `SceneError` or `RasterError` when a band is missing or unreadable, or bands do not fit.
    func assemble(_ draft: SceneDraft) throws -> (scene: Scene, bands: [BandDescriber]) {
        try CodedExpressions.check(request.formulas, on: draft)
        var scene = draft.about.scene
        scene.warnings = draft.warnings
        let sources = sources(of: draft)
        let (all, masks) = (try wanted(draft, sources), needed == nil ? [:] : draft.masks)
        let names = all.subtracting(masks.keys).sorted()
        if names.contains("nir"), draft.sources["nir"] == nil, draft.about.sensor == .sentinel2 {
            scene.warnings.append(
                draft.has("nir08")
                    ? "it has no B08; using B8A (nir08, 20 m) as nir"
                    : "it has no B8A, which is adjusted to Landsat; using B08 as nir")
        }
        var bands = try names.map {
            BandDescriber($0, sources[$0]!, try info($0, sources[$0]!, draft), of: draft, options)
        }
        var look = PixelSample()
        do {
            look = try PixelSample(
                at: Dictionary(uniqueKeysWithValues: bands.filter(\.isJudged).map { ($0.name, $0.source) }),
                of: draft)
        } catch let error as RasterError {
            // Whether holes end the job is for its tasks to say.
            scene.warnings.append(
                "its samples cannot be checked, so names and metadata decide what they mean: \(error)")
        }
        for (place, name) in names.enumerated() {
            scene.bands[name] =
                try bands[place].isJudged
                ? reflectance(&bands[place], look) : bands[place].stated(offset: request.offset)
        }
        let lines = bands.compactMap { scene.bands[$0.name].flatMap($0.line) } + draft.notes
        scene.reading?.bands = lines.isEmpty ? nil : lines
        scene.warnings += bands.flatMap(\.warnings)
        if request.offset == nil { try look.correct(&scene, called: draft.address) }
        for (name, source) in masks where all.contains(name) {
            scene.bands[name] = try stored(name, source, draft)
        }
        try mask(&scene, draft)
        try check(scene, draft)
        if draft.lostOffsets, request.offset == nil {
            scene.warnings.append(
                "its XML lists no offsets, although products of its baseline have them; assuming -1000")
        }
        return (scene, bands)
    }

    /// The bands that bear witness of a scene's offset, read by the job or not; none where it is settled.
    ///
    /// One on a disk that cannot be opened is no reason to stop: the scene gets a warning.
    func witnesses(of scene: inout Scene, _ draft: SceneDraft) -> [String: RadiometryGuard.ReferenceBand] {
        guard
            scene.bands.values.contains(where: {
                RadiometryGuard.isQuestionable($0) || scene.sensor == .sentinel2 && RadiometryGuard.isOpen($0)
            })
        else { return [:] }
        let infrared =
            OffsetEvidence.infrared.first { scene.bands[$0] != nil }
            ?? OffsetEvidence.infrared.first { draft.sources[$0]?.isLocal == true }
            ?? OffsetEvidence.infrared.first { draft.sources[$0] != nil }
        var found: [String: RadiometryGuard.ReferenceBand] = [:]
        for name in OffsetEvidence.visible.keys.sorted() + [infrared].compactMap({ $0 }) {
            if let band = scene.bands[name] {
                found[name] = .init(file: band.file, number: band.number, nodata: band.nodata, isNear: true)
            } else if let source = draft.sources[name], source.isLocal {
                do {
                    let info = try draft.files.info(source.address)
                    found[name] = .init(
                        file: info.file, number: source.number, nodata: info.bands[source.number - 1].nodata,
                        isNear: true)
                } catch {
                    scene.warnings.append("checking the radiometry without \(name): \(error)")
                }
            } else if let source = draft.sources[name] {
                let file = SourceFile(address: source.address)
                found[name] = .init(file: file, number: source.number, nodata: nil, isNear: false)
            }
        }
        return found
    }

    /// A mask as a band.
    private func stored(_ name: String, _ source: SceneDraft.Source, _ draft: SceneDraft) throws -> Band {
        let info = try info(name, source, draft)
        let stored = info.bands[source.number - 1]
        var band = Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample,
            nodata: stored.nodata.flatMap { $0.isFinite ? $0 : nil }, zero: .value,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        band.radiometry.keepsSign = true
        (band.isClasses, band.isMask) = (true, true)
        band.chunks = source.isStep || info.variable != nil ? info.chunks : nil
        return band
    }

    /// Gives a scene the request's mask, or its own.
    private func mask(_ scene: inout Scene, _ draft: SceneDraft) throws {
        if let masks { return try masks.apply(to: &scene, draft) }
        guard request.mask != .none else { return }
        guard !draft.lostClassification else {
            throw SceneError(
                "cannot mask clouds in scene \(draft.address.onOneLine): the classification "
                    + "file (SCL) listed in its XML is missing; restore it, or use `mask=none`")
        }
        guard let source = draft.sources[BandName.classification], needed != nil || source.isLocal else {
            let profile = draft.about.profile
            if profile.isDescribed, let mask = profile.masks.first {
                scene.warnings.append("it has no mask (\(mask.title)), so its clouds are not masked")
            } else if !profile.isDescribed,
                scene.bands.values.contains(where: { $0.radiometry.keepsSign != true })
                    || profile != .plain && BandName.common.contains(where: draft.has)
            {
                scene.warnings.append("it has no scene classification (SCL), so its clouds are not masked")
            }
            return
        }
        let info = try info(BandName.classification, source, draft)
        let stored = info.bands[source.number - 1]
        // Stacks of bands have one sample type for all.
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

    /// A scene's bands, also under the words that the job has for them: codes, and `nir` where another band
    /// stands for it.
    private func sources(of draft: SceneDraft) -> [String: SceneDraft.Source] {
        var sources = draft.sources
        for word in needed ?? (draft.about.sensor == .sentinel2 ? [] : ["nir"]) {
            if let name = draft.band(meant: word) { sources[word] = draft.sources[name] }
        }
        return sources
    }

    private func wanted(_ draft: SceneDraft, _ sources: [String: SceneDraft.Source]) throws -> Set<String> {
        let there = Set(sources.keys).subtracting([BandFileName.classification])
        let isAlone = SourceAddress.name(of: draft.address).hasPrefix(draft.about.id)
        let shown = (isAlone ? "" : "\(draft.about.id.onOneLine) in ") + draft.address.onOneLine
        guard !there.isEmpty else {
            throw SceneError("cannot use scene \(shown): it has no spectral band; remove it from the job")
        }
        guard let needed else {
            let local = there.filter { sources[$0]!.isLocal }
            return local.isEmpty ? there : local
        }
        let missing = needed.subtracting(there).subtracting(draft.masks.keys).sorted()
        guard missing.isEmpty else {
            throw try MissingBands(
                draft: draft, shown: shown, missing: missing, isOneOfSeveral: !isAlone,
                isElsewhere: known.isSuperset(of: missing)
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
                "cannot read scene \(draft.address.onOneLine): \(source.address.onOneLine) "
                    + "should have \(name) as band \(source.number), but has \(info.bands.count); "
                    + "restore the file")
        }
        return info
    }

    private func check(_ scene: Scene, _ draft: SceneDraft) throws {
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
