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
    private let files: SceneFiles

    /// nil when the request brings none.
    ///
    /// - Throws: `SceneError` for an address that is none.
    init?(of request: MosaicRequest, _ owners: SceneOwners, _ ledger: SceneFiles.Ledger) throws {
        guard let address = request.maskFile, request.mask != .none else { return nil }
        let place = try owners.place(of: address)
        (pattern, kind) = (place.path, request.maskKind)
        files = SceneFiles(on: place.disk, ledger)
        hidden = if case .classes(let numbers) = request.mask { numbers } else { nil }
    }

    /// The mask of a scene.
    ///
    /// - Throws: `SceneError` when there is none, when it lies elsewhere, or when nobody can tell what its
    ///   numbers say; `RasterError` when it cannot be read.
    func band(of scene: Scene, _ draft: SceneDraft) throws -> Band {
        let (files, address) = try file(of: draft)
        let info: RasterInfo
        do { info = try files.info(address) } catch {
            throw SceneError("cannot mask clouds in scene \(draft.address.onOneLine): \(error)")
        }
        let kinds = info.bands.map { MaskKind(naming: $0.description ?? "") }
        // Cloud Score+ has two bands, and its authors advise the second one, cs_cdf.
        let place =
            info.bands.firstIndex { $0.description?.lowercased() == "cs_cdf" }
            ?? kinds.firstIndex { $0 != nil } ?? 0
        let stored = info.bands[place]
        let name = kinds[place].flatMap { _ in stored.description } ?? SourceAddress.name(of: address)
        // Tools write 0 as no data, though it is what they call clear.
        let tagged = stored.nodata == 0 ? nil : stored.nodata
        var nodata = tagged ?? (stored.sample == .uint8 && hidden?.contains(255) != true ? 255 : nil)
        let numbers: MaskNumbers
        if let hidden {
            numbers = .hidden(hidden)
        } else {
            let look = try files.open(address).look(band: place + 1, side: 512).values
            // Fill often has no tag.
            let values = look.filter { $0.isFinite && $0 > -1 && $0 != tagged ?? 255 }
            let scaled = stored.scale.flatMap { $0 > 0 && $0 < 1 ? 1 / $0 : nil }
            let unit = stored.sample.isInteger ? scaled ?? MaskKind.unit(naming: name) : nil
            guard let told = MaskNumbers(kind ?? MaskKind(naming: name), values: values, unit: unit) else {
                throw doubt(address, values)
            }
            numbers = told
            // Of scores that fill a byte, 255 is the clearest.
            if case .clear(let least) = told, least > 100 { nodata = tagged }
        }
        try checkPlace(info.grid, of: scene, draft, address)
        var band = Band(
            file: info.file, number: place + 1, grid: info.grid, sample: stored.sample, nodata: nodata,
            zero: .value,
            radiometry: Radiometry(scale: 1, offset: 0, origin: .assumed))
        band.maskNumbers = numbers
        return band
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
