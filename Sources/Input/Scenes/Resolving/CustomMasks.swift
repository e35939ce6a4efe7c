import Foundation
import Mosaic
import Raster

/// The masks that the request brings in place of the scenes' own classifications: one file for all scenes, or
/// one beside each (Clouds.md, Own masks).
struct OwnMasks {
    /// With `{scene}` where the name of a scene belongs.
    private let pattern: String
    private let kind: MaskKind?
    private let hidden: [Int]?
    /// Of the mask in a scene's own file, where the request says it.
    private let number: Int?
    private let files: SceneFiles

    /// nil when the request brings none.
    ///
    /// - Throws: `SceneError` for an address that is none.
    init?(of request: MosaicRequest, _ owners: SceneOwners, _ ledger: SceneFiles.Ledger) throws {
        guard let address = request.maskFile, request.mask != .none else { return nil }
        let place = try owners.place(of: address)
        (pattern, kind, number) = (place.path, request.maskKind, request.bands[BandName.classification])
        files = SceneFiles(on: place.disk, ledger)
        hidden = if case .classes(let numbers) = request.mask { numbers } else { nil }
    }

    /// Returns whether a node that has the files of a scene also has its mask.
    func areReadable(with scene: SceneFiles) -> Bool {
        files.isOnDisk(of: scene) || PeerAddress.file(pattern) == nil
    }

    /// Gives a scene its mask, and says as what that is read.
    ///
    /// - Throws: `SceneError` when there is none, when it lies elsewhere, or when nobody can tell what its
    ///   numbers say; `RasterError` when it cannot be read.
    func apply(to scene: inout Scene, _ draft: SceneDraft) throws {
        let (files, address) = try file(of: draft)
        let info: RasterInfo
        do { info = try files.info(address) } catch {
            throw SceneError("cannot mask clouds in scene \(draft.address.onOneLine): \(error)")
        }
        try checkPlace(info.grid, of: scene, draft, address)
        let isScene = draft.sources.values.contains { $0.address == info.file.address }
        let named = try place(in: info, isScene: isScene, draft)
        let stored = info.bands[named ?? 0]
        var seen: [Double]?
        func look() throws -> [Double] {
            seen =
                try seen ?? files.open(address).look(band: stored.number, side: 512).values.filter(\.isFinite)
            return seen ?? []
        }
        // The name of a scene says nothing of its mask.
        let whole = isScene ? "" : SourceAddress.name(of: address)
        let own = isScene ? "" : SourceAddress.name(of: pattern).replacing("{scene}", with: "")
        let names = [stored.description ?? "", own, whole]
        let found: (band: Band, title: String, evidence: SceneReading.Evidence)
        if let decoding = try decoding(of: names, info, stored, draft, look) {
            found = (
                try decoding.band(stored.number, of: info, for: draft.address), decoding.mask.title,
                decoding.evidence
            )
        } else {
            found = try band(stored, of: info, called: names, look)
        }
        if named == nil, info.bands.count > 1, found.band.coding?.bands.contains(where: { $0 != nil }) != true
        {
            scene.warnings.append(
                "its mask has \(info.bands.count) bands, and none is named as one; using the first")
        }
        scene.classification = found.band
        scene.reading?.mask = found.title
        scene.reading?.maskEvidence = found.evidence
    }

    /// The place of the band that is the mask; nil where nothing tells.
    ///
    /// - Parameter isScene: the file holds the scene's bands, too.
    private func place(in info: RasterInfo, isScene: Bool, _ draft: SceneDraft) throws -> Int? {
        if isScene, let number, number <= info.bands.count { return number - 1 }
        let names = info.bands.map { $0.description ?? "" }
        let masks = draft.about.profile.masks + Product.builtIn.flatMap(\.masks)
        // Cloud Score+ has two bands, and its authors advise the second one, cs_cdf.
        let found =
            names.firstIndex { $0.lowercased() == "cs_cdf" }
            ?? names.firstIndex {
                MaskMaker.named($0) != nil || NameWords($0).longest(of: masks, \.names) != nil
            }
            ?? names.firstIndex {
                NameWords($0).words.contains(where: ["mask", "cloud", "clouds", "qa"].contains)
            }
        guard found == nil, isScene else { return found }
        throw SceneError(
            "cannot mask clouds in scene \(draft.address.onOneLine): the mask is its own file, and no band "
                + "of it is named as one; add its number to `bands` as \(BandName.classification)=N")
    }

    /// As the mask of a product, where the request or a name says that it is one.
    private func decoding(
        of names: [String], _ info: RasterInfo, _ stored: RasterInfo.Band, _ draft: SceneDraft,
        _ look: () throws -> [Double]
    ) throws -> MaskDecoding? {
        let classes = Product.Mask.shared("s2cloudlessClasses")
        if hidden == nil, [nil, .s2cloudless].contains(kind),
            names.contains(where: { NameWords($0).longest(of: [classes], \.names) != nil })
        {
            return MaskDecoding(classes, .name)
        }
        guard hidden == nil, MaskMaker.of(kind) == nil,
            kind != nil || !names.prefix(2).contains(where: { MaskMaker.named($0) != nil })
        else { return nil }
        let isUDM2 = info.bands.prefix(3).map { $0.description?.lowercased() } == ["clear", "snow", "shadow"]
        for name in kind.map({ [$0.rawValue] })
            ?? (isUDM2 ? [MaskKind.udm2.rawValue] : Array(names.prefix(2)))
        {
            let found = try MaskDecoding(
                naming: name, for: draft.about.profile, evidence: kind == nil ? .name : .request
            ) {
                (try look(), stored.nodata)
            }
            guard let found else { continue }
            // What was made of such a mask keeps its name.
            let isOpen =
                kind == nil && info.bands.count == 1 && stored.nodata != 0
                && (found.mask.coding == nil || found.mask.id != nil)
            guard isOpen, try Set(look()).subtracting([255]) == [0, 1] else { return found }
            guard Product.Mask.ending(name)?.id?.hasPrefix("fmask") == true else { return nil }
            // On a clear day, Fmask itself has only land and water.
            guard try stored.nodata == 255 || look().contains(255) || !NameWords(name).words.contains("fmask")
            else { throw doubt(info.file.address, [0, 1]) }
            return found
        }
        return nil
    }

    /// As numbers to hide, classes or scores.
    private func band(
        _ stored: RasterInfo.Band, of info: RasterInfo, called names: [String], _ look: () throws -> [Double]
    ) throws -> (band: Band, title: String, evidence: SceneReading.Evidence) {
        // Tools write 0 as no data, though it is what they call clear.
        let tagged = stored.nodata == 0 ? nil : stored.nodata
        var band = Band(
            file: info.file, number: stored.number, grid: info.grid, sample: stored.sample,
            nodata: tagged ?? (stored.sample == .uint8 && hidden?.contains(255) != true ? 255 : nil),
            zero: .value,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        if let hidden {
            band.chunks = info.variable == nil ? nil : info.chunks
            band.maskNumbers = .hidden(hidden)
            let place = info.bands.count > 1 ? " of band \(stored.number)" : ""
            return (band, "hiding \(hidden.map { "\($0)" }.joined(separator: ","))\(place)", .request)
        }
        let name = names.first { MaskMaker.named($0) != nil } ?? names[2]
        let told = MaskMaker.of(kind) ?? MaskMaker.named(name)
        // Fill often has no tag.
        let values = try look().filter { $0 > -1 && $0 != tagged ?? 255 }
        let scaled = stored.scale.flatMap { $0 > 0 && $0 < 1 ? 1 / $0 : nil }
        let certain = told?.certain.first { NameWords(name).range(of: $0.name) != nil }?.number
        let unit = stored.sample.isInteger ? scaled ?? certain : nil
        // There 1 is what stays.
        let isTurned = names.prefix(2).contains {
            NameWords($0).words.contains(where: ["clear", "valid", "usable"].contains)
        }
        // Where 0 is no data and all else is 1, the day may be clear or overcast.
        let isEither =
            kind == nil && stored.nodata == 0 && unit == nil && told?.kind != .cloudscore
            && Set(values) == [1]
        let guessed: MaskKind = values.allSatisfy { $0 == 0 || $0 == 1 } ? .flags : .omnicloudmask
        guard told != nil || !isTurned, !isEither, let maker = told ?? MaskMaker.of(guessed),
            let numbers = maker.numbers(of: values, unit: unit)
        else {
            throw doubt(info.file.address, values)
        }
        // Of scores that fill a byte, 255 is the clearest.
        if case .clear(let least) = numbers, least > 100 { band.nodata = tagged }
        band.maskNumbers = numbers
        return (band, maker.title, kind != nil ? .request : told != nil ? .name : .numbers)
    }

    /// A pattern that is no absolute path is looked up beside the scene, in its folder, and in the current
    /// one.
    private func file(of draft: SceneDraft) throws -> (SceneFiles, String) {
        let last = SourceAddress.name(of: draft.address)
        let isRelative = SourceAddress.isLocal(pattern) && !pattern.hasPrefix("/")
        let names = [draft.about.id, (last as NSString).deletingPathExtension]
        var first: String?
        for name in names {
            let wanted = pattern.replacing("{scene}", with: name)
            if isRelative, SourceAddress.isLocal(draft.address) {
                let above = (draft.files.address(of: draft.address) as NSString).deletingLastPathComponent
                for folder in [above, draft.files.address(of: draft.address)] {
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

    private func doubt(_ address: String, _ values: [Double]) -> SceneError {
        let (least, most) = (Float(values.min() ?? 0), Float(values.max() ?? 0))
        return SceneError(
            "cannot tell what the numbers of the mask \(address.onOneLine) mean (\(least) to \(most)); set "
                + "`mask_kind` to \(MaskKind.allCases.map(\.rawValue).joined(separator: ", ")), or "
                + "`mask` to the numbers to hide")
    }

    /// A mask of another place would hide the whole scene.
    private func checkPlace(_ grid: Grid, of scene: Scene, _ draft: SceneDraft, _ address: String) throws {
        guard let own = scene.bands.min(by: { $0.key < $1.key })?.value.grid else { return }
        let bounds =
            own.crs == grid.crs
            ? grid.bounds : try CoordinateTransform(from: grid.crs, to: own.crs).bounds(of: grid.bounds)
        guard !bounds.intersects(own.bounds) else { return }
        throw SceneError(
            "cannot mask clouds in scene \(draft.address.onOneLine): the mask \(address.onOneLine) lies "
                + "elsewhere; correct `mask_file`")
    }
}
