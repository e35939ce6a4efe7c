import Basics
import Formats
import Foundation
import Products
import Projection
import Requests

/// Applies user-supplied cloud masks (`mask_file`) in place of the scenes' classifications. There is either
/// one file for all scenes or one per scene (Grid.md, Cloud masks).
struct CustomMasks {
    /// The mask's path, in which `{scene}` is replaced by the name of each scene.
    private let pattern: String
    private let kind: MaskKind?
    private let maskedValues: [Int]?
    /// The mask's band number within the scene's file, if the request gives one.
    private let number: Int?
    private let files: SceneFiles

    /// Returns nil if the request uses no mask file.
    ///
    /// - Throws: `SceneError` for an invalid address.
    init?(of request: MosaicRequest, _ providers: SceneProviders, _ registry: SceneFiles.FileRegistry) throws
    {
        guard let address = request.maskFile, request.mask != .none else { return nil }
        let location = try providers.location(of: address)

        kind = request.maskKind
        number = request.bands[BandName.classification]
        files = SceneFiles(on: location.disk, registry)
        let isResult = Location(location.path).fileSystem == .job && !address.contains("{scene}")
        let result = try isResult ? ResultScenes.at(location.path, files) : nil
        pattern = try result?.single(as: "`mask_file`").bands[0].source.address ?? location.path
        maskedValues = if case .classes(let numbers) = request.mask { numbers } else { nil }
    }

    /// Returns whether a node that has the files of a scene also has its mask.
    func areReadable(with scene: SceneFiles) -> Bool {
        files.isOnDisk(of: scene) || Location(fileOf: pattern).localFile == nil
    }

    /// Attaches the mask to a scene, and records how it is interpreted.
    ///
    /// - Throws: `SceneError` if the mask is missing, does not overlap the scene, or has ambiguous values;
    ///   `RasterError` if it cannot be read.
    func apply(to scene: inout Scene, _ draft: SceneDraft) throws {
        let (files, address) = try file(of: draft)
        let info: RasterInfo
        do { info = try files.info(address) } catch {
            throw SceneError("cannot mask clouds in scene \(draft.address.onOneLine): \(error)")
        }
        try checkOverlap(info.grid, of: scene, draft, address)
        let isScene = draft.sources.values.contains { $0.address == info.file.address }
        let bandIndex = try maskBandIndex(in: info, isScene: isScene, draft)
        let stored = info.bands[bandIndex ?? 0]
        var cachedSample: [Double]?
        func sampleValues() throws -> [Double] {
            cachedSample =
                try cachedSample
                ?? files.open(address).sparseSample(band: stored.number, side: 512).values.filter(\.isFinite)
            return cachedSample ?? []
        }
        // If the mask is a band of the scene's file, the file name says nothing about the mask.
        let fileName = isScene ? "" : SourceAddress.name(of: address)
        let patternName = isScene ? "" : SourceAddress.name(of: pattern).replacing("{scene}", with: "")
        let names = [stored.description ?? "", patternName, fileName]
        let found: (band: Band, title: String, evidence: SceneRecognition.Evidence)
        if let decoding = try decoding(of: names, info, stored, draft, sampleValues) {
            found = (
                try decoding.band(stored.number, of: info, for: draft.address), decoding.mask.title,
                decoding.evidence
            )
        } else {
            found = try band(stored, of: info, called: names, sampleValues)
        }
        if bandIndex == nil, info.bands.count > 1,
            found.band.decoding?.coding?.bands.contains(where: { $0 != nil }) != true
        {
            scene.warnings.append(
                "its mask has \(info.bands.count) bands, and none has the name of a mask; using the "
                    + "first band")
        }
        scene.classification = found.band
        scene.reading?.mask = found.title
        scene.reading?.maskEvidence = found.evidence
    }

    /// Returns the index of the mask band, or nil if nothing identifies it.
    ///
    /// - Parameter isScene: the file holds the scene's bands, too.
    private func maskBandIndex(in info: RasterInfo, isScene: Bool, _ draft: SceneDraft) throws -> Int? {
        if isScene, let number, number <= info.bands.count { return number - 1 }
        let names = info.bands.map { $0.description ?? "" }
        let masks = draft.about.profile.masks + Product.builtIn.flatMap(\.masks)
        // Cloud Score+ has two bands, and its authors advise the second one, cs_cdf.
        let found =
            names.firstIndex { $0.lowercased() == "cs_cdf" }
            ?? names.firstIndex {
                MaskTool.named($0) != nil || NameWords($0).longest(of: masks, \.names) != nil
            }
            ?? names.firstIndex {
                NameWords($0).words.contains(where: ["mask", "cloud", "clouds", "qa"].contains)
            }
        guard found == nil, isScene else { return found }
        throw SceneError(
            "cannot mask clouds in scene \(draft.address.onOneLine): `mask_file` points to the scene "
                + "itself, but it is unclear which band is the mask; add the mask's band number to `bands` "
                + "as \(BandName.classification)=N"
        )
    }

    /// Returns the decoding of a product's mask, if the request or a name identifies one.
    private func decoding(
        of names: [String], _ info: RasterInfo, _ stored: RasterInfo.Band, _ draft: SceneDraft,
        _ sampleValues: () throws -> [Double]
    ) throws -> MaskDecoding? {
        let classes = Product.Mask.shared("s2cloudlessClasses")
        if maskedValues == nil, [nil, .s2cloudless].contains(kind),
            names.contains(where: { NameWords($0).longest(of: [classes], \.names) != nil })
        {
            return MaskDecoding(classes, .name)
        }
        guard maskedValues == nil, MaskTool.of(kind) == nil,
            kind != nil || !names.prefix(2).contains(where: { MaskTool.named($0) != nil })
        else { return nil }
        let isUDM2 = info.bands.prefix(3).map { $0.description?.lowercased() } == ["clear", "snow", "shadow"]
        for name in kind.map({ [$0.rawValue] })
            ?? (isUDM2 ? [MaskKind.udm2.rawValue] : Array(names.prefix(2)))
        {
            let found = try MaskDecoding(
                naming: name, for: draft.about.profile, evidence: kind == nil ? .name : .request
            ) {
                (try sampleValues(), stored.nodata)
            }
            guard let found else { continue }
            // A binary mask derived from such a mask often keeps its name.
            let mayBeDerived =
                kind == nil && info.bands.count == 1 && stored.nodata != 0
                && (found.mask.coding == nil || found.mask.id != nil)
            guard mayBeDerived, try Set(sampleValues()).subtracting([255]) == [0, 1] else { return found }
            guard Product.Mask.matchingSuffix(of: name)?.id?.hasPrefix("fmask") == true else { return nil }
            // On a clear day, Fmask itself has only land and water.
            guard
                try stored.nodata == 255 || sampleValues().contains(255)
                    || !NameWords(name).words.contains("fmask")
            else { throw ambiguityError(info.file.address, [0, 1]) }
            return found
        }
        return nil
    }

    /// Interprets the mask as a list of values to mask, as classes or as scores.
    private func band(
        _ stored: RasterInfo.Band, of info: RasterInfo, called names: [String],
        _ sampleValues: () throws -> [Double]
    ) throws -> (band: Band, title: String, evidence: SceneRecognition.Evidence) {
        // Tools declare 0 as nodata, although they use it for clear pixels.
        // NaN is nodata anyway, and a plan cannot store it.
        let declared = stored.nodata == 0 ? nil : stored.nodata
        let tagged = declared?.isFinite == true ? declared : nil
        var band = Band(
            file: info.file, number: stored.number, grid: info.grid, sample: stored.sample,
            nodata: tagged ?? (stored.sample == .uint8 && maskedValues?.contains(255) != true ? 255 : nil),
            zero: .value,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        if let maskedValues {
            band.chunks = info.variable == nil ? nil : info.chunks
            band.decoding = .numbers(.hidden(maskedValues))
            let bandNote = info.bands.count > 1 ? " of band \(stored.number)" : ""
            return (
                band, "hiding \(maskedValues.map { "\($0)" }.joined(separator: ","))\(bandNote)", .request
            )
        }
        let name = names.first { MaskTool.named($0) != nil } ?? names[2]
        let namedTool = MaskTool.of(kind) ?? MaskTool.named(name)
        // The fill value is often undeclared, so 255 is assumed if the file has no nodata tag.
        let values = try sampleValues().filter { $0 > -1 && $0 != declared ?? 255 }
        let scaled = stored.scale.flatMap { $0 > 0 && $0 < 1 ? 1 / $0 : nil }
        let fullScale = namedTool?.fullScale.first { NameWords(name).range(of: $0.name) != nil }?.number
        let unit = stored.sample.isInteger ? scaled ?? fullScale : nil
        // In masks with these names, 1 marks the pixels to keep.
        let isInverted = names.prefix(2).contains {
            NameWords($0).words.contains(where: ["clear", "valid", "usable"].contains)
        }
        // If 0 is nodata and all other pixels are 1, the scene could be either clear or overcast.
        let isAmbiguous =
            kind == nil && stored.nodata == 0 && unit == nil && namedTool?.kind != .cloudscore
            && Set(values) == [1]
        let guessed: MaskKind = values.allSatisfy { $0 == 0 || $0 == 1 } ? .flags : .omnicloudmask
        guard namedTool != nil || !isInverted, !isAmbiguous, let tool = namedTool ?? MaskTool.of(guessed),
            let numbers = tool.numbers(of: values, unit: unit)
        else {
            throw ambiguityError(info.file.address, values)
        }
        // If the scores span a whole byte, 255 is the clearest rather than nodata.
        if case .clear(let least) = numbers, least > 100 { band.nodata.value = tagged }
        band.decoding = .numbers(numbers)
        return (band, tool.title, kind != nil ? .request : namedTool != nil ? .name : .numbers)
    }

    /// Finds a scene's mask. A relative path is tried beside the scene, in its folder, and in the current
    /// one.
    private func file(of draft: SceneDraft) throws -> (SceneFiles, String) {
        let last = SourceAddress.name(of: draft.address)
        let isRelative =
            SourceAddress.isLocal(pattern) && !pattern.hasPrefix("/") && !Location(pattern).isVirtual
        let names = [draft.about.id, (last as NSString).deletingPathExtension]
        let scene = Location(url: draft.address).flatMap { $0.store == nil ? nil : $0.path } ?? draft.address
        var first: String?
        for name in names {
            let wanted = pattern.replacing("{scene}", with: name)
            if isRelative, SourceAddress.isListable(scene) {
                let above = (draft.files.address(of: scene) as NSString).deletingLastPathComponent
                for folder in [above, draft.files.address(of: scene)] {
                    let path = (folder as NSString).appendingPathComponent(wanted)
                    if draft.files.isFile(path) { return (draft.files, path) }
                    first = first ?? path
                }
            }
            let path = files.address(of: wanted)
            if !SourceAddress.isLocal(path) || files.isFile(path) { return (files, path) }
            first = first ?? path
        }
        let missing = (first ?? pattern).onOneLine
        throw SceneError(
            "cannot mask clouds in scene \(draft.address.onOneLine): no such mask \(missing); create it, "
                + "correct `mask_file`, or remove the scene from the job")
    }

    private func ambiguityError(_ address: String, _ values: [Double]) -> SceneError {
        let (least, most) = (Float(values.min() ?? 0), Float(values.max() ?? 0))
        return SceneError(
            "cannot tell what the values of the mask \(address.onOneLine) mean (\(least) to \(most)); set "
                + "`mask_kind` to \(MaskKind.allCases.map(\.rawValue).joined(separator: ", ")), or `mask` to "
                + "the values to mask"
        )
    }

    /// Rejects a mask of another area, which would mask the whole scene.
    private func checkOverlap(_ grid: Grid, of scene: Scene, _ draft: SceneDraft, _ address: String) throws {
        guard let sceneGrid = scene.bands.min(by: { $0.key < $1.key })?.value.grid else { return }
        let bounds =
            sceneGrid.crs == grid.crs
            ? grid.bounds : try CoordinateTransform(from: grid.crs, to: sceneGrid.crs).bounds(of: grid.bounds)
        guard !bounds.intersects(sceneGrid.bounds) else { return }
        throw SceneError(
            "cannot mask clouds in scene \(draft.address.onOneLine): the mask \(address.onOneLine) does not "
                + "overlap the scene; correct `mask_file`"
        )
    }
}
