import Basics
import Formats
import Products
import Requests

/// Builds the error for a scene that lacks bands that the job needs, with the available bands and a remedy. A
/// draft is a scene as known from names and metadata.
struct MissingBands {
    let draft: SceneDraft
    /// The scene's name in messages.
    let shown: String
    let missing: [String]
    /// Whether the scene's path or URL also contains other scenes.
    let isOneOfSeveral: Bool
    /// Whether other scenes of the job have the bands.
    let isElsewhere: Bool
    let request: MosaicRequest

    /// Whether temporal resampling would let the missing bands come from other scenes.
    private var isSolvedBySteps: Bool {
        var resampled = request
        resampled.step = PeriodRule(rawValue: "10-days")
        // The advice is left out if it would make the request invalid.
        guard isElsewhere, draft.about.acquired != nil, draft.about.until == nil, request.step == nil,
            request.each?.days ?? 10 >= 10,
            request.select.rules.count == 1, let groups = try? BandGroups(resampled)
        else { return false }
        return groups.required(of: draft.bands(among: groups.all)).isDisjoint(with: missing)
    }

    /// - Throws: `SceneError` or `RasterError` when the scene's raster cannot be described.
    func error() throws -> SceneError {
        let available = draft.sources.keys.filter { $0 != BandFileName.classification }.sorted()
        let noun = missing.count == 1 ? "band" : "bands"
        return SceneError(
            "scene \(shown) has no \(noun) \(missing.joined(separator: ", ")); it has "
                + "\(available.map(FormulaNames.quotedIfNeeded).joined(separator: ", ")); \(try remedy())")
    }

    private func remedy() throws -> String {
        let lost = missing.filter(draft.lostBands.contains)
        guard lost.isEmpty else {
            return "the product lists \(lost.joined(separator: ", ")), but the "
                + (lost.count == 1 ? "file is missing" : "files are missing")
                + "; download it again, or remove the scene"
        }
        let isResult = draft.whole.map(SourceAddress.name) == "mosaic.json"
        let defaultRemedy = "remove the scene or choose another index" + FormulaNames.inspectHint
        if Set(missing).isDisjoint(with: BandName.common) || isSolvedBySteps, isElsewhere {
            guard let day = draft.about.acquired.map(Timestamp.day) else {
                return "it has no date, so it cannot be joined with other scenes; to use it as a layer, pass "
                    + "it to `layers`"
                    + FormulaNames.inspectHint
            }
            return
                "no other scene of \(day) at the same location has the missing bands; add such a scene, or "
                + "exclude the date with `datetime`"
                + (isSolvedBySteps ? "; to combine bands of different dates, add `step=10-days`" : "")
                + "; pass a \(isResult ? "result" : "raster") that holds for all dates to `layers`"
        }
        let available = draft.sources.keys.filter { $0 != BandName.classification }
        if !available.isEmpty,
            isResult
                || !draft.about.profile.bandNames.contains(where: missing.contains)
                    && draft.about.profile.isProfileDefined
        {
            return "choose a band that it has: \(StoredBands.option(available))" + FormulaNames.inspectHint
        }
        let address = try draft.files.address(of: SourceAddress.virtualPath(draft.address))
        guard let source = draft.sources.values.min(by: { $0.address < $1.address }) else {
            return defaultRemedy
        }
        if source.address == address, !source.isStep {
            return try remedyOfRaster(source.address) ?? defaultRemedy
        }
        guard isOneOfSeveral, draft.files.isFolder(address) else { return defaultRemedy }
        return "the file names in the folder belong to several scenes; rename or move "
            + "\(SourceAddress.name(of: source.address).onOneLine), or \(defaultRemedy)"
    }

    /// Returns the remedy for a scene that is a single raster file.
    private func remedyOfRaster(_ path: String) throws -> String? {
        let bands = try draft.files.info(path).bands
        guard bands.count > 1 else {
            let folder = SourceAddress.folder(of: draft.address)
            return "the file contains only one band; give the folder with all bands as the scene: "
                + (folder.isEmpty ? "." : folder).onOneLine
        }
        let known = draft.sources.mapValues(\.number)
        let others = bands.filter { !known.values.contains($0.number) }
        guard others.count >= missing.count else { return nil }
        let names = others.prefix(8).map { "\($0.number) (\($0.description?.onOneLine ?? "no name"))" }
        // Only the user knows which of the other bands is the missing one.
        let pairs = known.filter { $0.key != BandFileName.classification }.sorted { $0.value < $1.value }
        let option = pairs.map { "\($0.key)=\($0.value)" } + missing.map { "\($0)=N" }
        return "its other bands are \(names.joined(separator: ", ")); assign them by number: "
            + "`bands=\(option.joined(separator: ","))`"
    }
}
