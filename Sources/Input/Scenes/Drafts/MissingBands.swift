import Mosaic
import Raster

/// What to say of a scene that lacks bands of the job: which, what it has, and what helps.
struct MissingBands {
    let draft: SceneDraft
    /// The scene as messages call it.
    let shown: String
    let missing: [String]
    /// Whether the address gives other scenes, too.
    let isOneOfSeveral: Bool
    /// Whether other scenes of the job have the bands.
    let isElsewhere: Bool

    /// - Throws: `SceneError` or `RasterError` when the scene's raster cannot be described.
    func error() throws -> SceneError {
        let there = draft.sources.keys.filter { $0 != BandFileName.classification }.sorted()
        let noun = missing.count == 1 ? "band" : "bands"
        return SceneError(
            "scene \(shown) has no \(noun) \(missing.joined(separator: ", ")); it has "
                + "\(there.map(BandWords.written).joined(separator: ", ")); \(try remedy())")
    }

    private func remedy() throws -> String {
        let lost = missing.filter(draft.lostBands.contains)
        guard lost.isEmpty else {
            return "the product lists \(lost.joined(separator: ", ")), but the "
                + (lost.count == 1 ? "file is missing" : "files are missing")
                + "; download it again, or remove the scene"
        }
        let drop = "remove the scene or choose another index" + BandWords.pointer
        if Set(missing).isDisjoint(with: BandName.common), isElsewhere {
            guard let day = draft.about.acquired.map(Timestamp.day) else {
                return "it has no date by which to join other scenes; give it with `layers`"
                    + BandWords.pointer
            }
            return
                "no other scene of \(day) and of its place has that; add one, "
                + "or leave the date out with `datetime`"
        }
        if let own = draft.sources.keys.sorted().first(where: { $0 != BandName.classification }),
            !draft.about.profile.bandNames.contains(where: missing.contains), draft.about.profile.isDescribed
        {
            return "choose what it has, such as `indices=\(own)`" + BandWords.pointer
        }
        let address = try draft.files.address(of: SourceAddress.virtualPath(draft.address))
        guard let source = draft.sources.values.min(by: { $0.address < $1.address }) else { return drop }
        if source.address == address, !source.isStep { return try remedyOfRaster(source.address) ?? drop }
        guard isOneOfSeveral, draft.files.isFolder(address) else { return drop }
        return "the file names in the folder belong to several scenes; rename or move "
            + "\(SourceAddress.name(of: source.address).onOneLine), or \(drop)"
    }

    /// For a raster that is a scene itself.
    private func remedyOfRaster(_ path: String) throws -> String? {
        let bands = try draft.files.info(path).bands
        guard bands.count > 1 else {
            let folder = SourceAddress.folder(of: draft.address)
            return "it is the file of one band; give the folder with all bands as the scene: "
                + (folder.isEmpty ? "." : folder).onOneLine
        }
        let known = draft.sources.mapValues(\.number)
        let others = bands.filter { !known.values.contains($0.number) }
        guard others.count >= missing.count else { return nil }
        let names = others.prefix(8).map { "\($0.number) (\($0.description?.onOneLine ?? "no name"))" }
        // Which of the others is the missing one, only the user knows.
        let pairs = known.filter { $0.key != BandFileName.classification }.sorted { $0.value < $1.value }
        let option = pairs.map { "\($0.key)=\($0.value)" } + missing.map { "\($0)=N" }
        return "its other bands are \(names.joined(separator: ", ")); assign them by number: "
            + "`bands=\(option.joined(separator: ","))`"
    }
}
