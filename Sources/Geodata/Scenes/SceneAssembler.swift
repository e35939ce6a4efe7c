import Mosaic
import Raster

/// Opens the files of a draft and makes the scene of it: grids, sample types, radiometry, and the checks
/// between bands.
struct SceneAssembler {
    let request: MosaicRequest
    /// Names of the bands that the job reads; nil for all that are there.
    let needed: Set<String>?
    var masks: OwnMasks?

    /// Beyond it an offset is a slip, such as DN where reflectance belongs; what `offset` takes.
    private static let maxOffset = 65_535.0

    /// Addresses of the files that the job reads of a scene.
    func files(of draft: SceneDraft) -> [String] {
        let sources = sources(of: draft)
        let classes = request.mask == .none ? [] : [BandFileName.classification]
        return ((needed ?? []).sorted() + classes).compactMap { sources[$0]?.address }
    }

    /// - Throws: `SceneError` or `RasterError` when a band is missing or unreadable, or bands do not fit.
    func assemble(_ draft: SceneDraft) throws -> Scene {
        try CodedExpressions.check(request.formulas, on: draft)
        var scene = draft.about.scene
        scene.warnings = draft.warnings
        let sources = sources(of: draft)
        let names = try wanted(draft, sources).sorted()
        if names.contains("nir"), draft.sources["nir"] == nil, draft.about.sensor == .sentinel2 {
            scene.warnings.append(
                draft.has("nir08")
                    ? "it has no B08; using B8A (nir08, 20 m) as nir"
                    : "it has no B8A, which is adjusted to Landsat; using B08 as nir")
        }
        var look = PixelSample()
        do {
            look = try PixelSample(
                at: sources.filter { names.contains($0.key) && isJudged($0.key, draft) }, of: draft)
        } catch let error as RasterError {
            // Whether holes end the job is for its tasks to say.
            scene.warnings.append(
                "its samples cannot be checked, so names and metadata decide what they mean: \(error)")
        }
        for name in names { scene.bands[name] = try band(name, sources[name]!, draft, look) }
        if request.offset == nil { try look.correct(&scene, called: draft.address) }
        try mask(&scene, draft)
        try check(scene, draft)
        if draft.lostOffsets, request.offset == nil {
            scene.warnings.append(
                "its XML lists no offsets, although products of its baseline have them; assuming -1000")
        }
        return scene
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
                scene.bands.values.contains(where: { $0.radiometry.keepsSign != true }) || profile != .plain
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
        scene.reading?.mask = decoding.mask.title
        scene.reading?.maskEvidence = decoding.evidence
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

    /// Whether a band is reflectance of which names and samples have to tell how it is stored.
    private func isJudged(_ word: String, _ draft: SceneDraft) -> Bool {
        let name = draft.band(meant: word) ?? word
        return BandName.common.contains(name) && draft.about.profile[name]?.scale == nil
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
        let missing = needed.subtracting(there).sorted()
        guard missing.isEmpty else {
            throw try MissingBands(draft: draft, shown: shown, missing: missing, isOneOfSeveral: !isAlone)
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

    private func band(_ name: String, _ source: SceneDraft.Source, _ draft: SceneDraft, _ look: PixelSample)
        throws -> Band
    {
        let info = try info(name, source, draft)
        guard isJudged(name, draft) else {
            let profile = draft.about.profile[draft.band(meant: name) ?? name]
            if source.evidence.landsat == .level1, profile != nil {
                throw SceneError(LandsatProduct.refusal(of: source.name, in: draft.address))
            }
            return try StatedNumbers(request: request, source: source, profile: profile, draft: draft).band(
                name, info)
        }
        let stored = info.bands[source.number - 1]
        let isCounted = stored.sample.isInteger ? true : look.together[name].map { $0.kind == .counted }
        let radiometry = try radiometry(source, draft, stored, isCounted: isCounted, look.together[name])
        if stored.sample.isInteger, stored.sample.bytes <= 2, !(abs(radiometry.offset) <= Self.maxOffset) {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): its metadata specifies an "
                    + "impossible offset of \(radiometry.offset) for \(name); restore the metadata, "
                    + "or set `offset`"
            )
        }
        // NaN and infinities are never valid samples, nodata value or not. Satellites count no 0, which their
        // files keep for pixels without data, also as floats.
        let isFloatNumber = !stored.sample.isInteger && isCounted == true && draft.about.sensor != .plain
        let named =
            stored.nodata.flatMap { $0.isFinite ? $0 : nil } ?? draft.about.profile[name]?.nodata
            ?? (isFloatNumber ? 0 : nil)
        let fill = look.bands[name]?.fill
        let companions = UnnamedFill.companions(of: source, info, in: draft)
        let zero = ZeroMeaning(
            sensor: draft.about.sensor, sample: stored.sample, nodata: named ?? fill,
            isOffsetTaken: draft.mayLackOffset(radiometry),
            hasMask: stored.hasMask && !draft.names(info.alpha, in: source),
            bandCount: info.bands.count + companions.count)
        var band = Band(
            file: info.file, number: source.number, grid: info.grid, sample: stored.sample,
            nodata: fill ?? named ?? (stored.nodata != nil ? nil : stored.sample.usualFill), zero: zero,
            radiometry: radiometry)
        if zero == .fill, !companions.isEmpty { band.companions = companions }
        return band
    }

    private func radiometry(
        _ source: SceneDraft.Source, _ draft: SceneDraft, _ stored: RasterInfo.Band, isCounted: Bool?,
        _ look: SceneNumbers?
    ) throws -> Radiometry {
        let sensor = draft.about.sensor
        var evidence = source.evidence
        if sensor == .landsat, isCounted == true {
            if evidence.landsat == .level1 {
                let file = SourceAddress.name(of: source.address)
                throw SceneError(LandsatProduct.refusal(of: file, in: draft.address))
            }
            if evidence.landsat == .unknown {
                let isKnown = request.offset != nil || look?.isInTenThousandths ?? true
                guard isKnown else { throw SceneError(LandsatProduct.doubt(in: draft.address)) }
                if request.offset ?? 0 == 0 { evidence.landsat = .collection1 }
            }
        }
        var radiometry = evidence.decide(
            sensor: sensor, sample: stored.sample, isCounted: isCounted, fileScale: stored.scale,
            fileOffset: stored.offset, option: request.offset)
        let isDeclared = ![evidence.itemScale ?? 1, stored.scale ?? 1].allSatisfy { $0 == 1 }
        if let scale = request.scale, sensor == .plain, !isDeclared {
            radiometry = Radiometry(scale: scale, offset: request.offset ?? 0, origin: .scaleOption)
        }
        if radiometry.origin == .option, isCounted == true { try OffsetOption.check(radiometry, of: sensor) }
        return radiometry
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

    /// What is taken for granted of a scene's numbers, once its samples were looked at.
    func radiometryWarnings(_ scene: Scene) -> [String] {
        let bands = scene.bands.sorted { $0.key < $1.key }
        var warnings: [String] = []
        let assumed = bands.filter {
            $0.value.radiometry.origin == .assumed && $0.value.radiometry.scale < 0.01
        }
        .map(\.key)
        if !assumed.isEmpty, scene.sensor == .sentinel2 {
            warnings.append(
                "the offset of \(assumed.joined(separator: ", ")) is unknown; assuming 0. "
                    + "Products of baseline 04.00 and later need `offset=-1000`")
        } else if !assumed.isEmpty, scene.sensor == .plain {
            let scale = scene.bands[assumed[0]]!.radiometry.scale
            warnings.append(
                "the scale of \(assumed.joined(separator: ", ")) is unknown; assuming "
                    + "reflectance = DN × \(scale) (`scale` sets it)"
                    + (scale == 1e-4 ? "; Sentinel-2 of baseline 04.00 and later needs `offset=-1000`" : ""))
        }
        if request.scale != nil, request.scale != 1,
            !bands.contains(where: { $0.value.radiometry.scale == request.scale })
        {
            warnings.append("`scale` has no effect, because its files or its product declare another")
        }
        let floats = bands.filter { !$0.value.sample.isInteger }
        if let offset = request.offset, offset != 0, !floats.isEmpty {
            let isAdded = floats.contains { $0.value.radiometry.origin == .option }
            warnings.append(
                "`offset` is \(isAdded ? "added to" : "not for") the floating-point samples of "
                    + floats.map(\.key).joined(separator: ", ") + (isAdded ? "" : ", which are reflectance"))
        }
        return warnings
    }
}
