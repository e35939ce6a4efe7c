import Mosaic
import Raster

/// Folders of band files: with the STAC item that lies among them, or by the files' names alone.
enum FolderScenes {
    /// - Throws: `NoScene` for a folder without a raster that has no product's name; `SceneError` or
    ///   `RasterError` when it cannot be read or no band is found.
    static func drafts(
        folder outer: String, called address: String, in files: SceneFiles,
        _ wishes: ReadingWishes = ReadingWishes()
    ) throws
        -> [SceneDraft]
    {
        let folder = try unwrapped(outer, in: files)
        let names = try BandFolder.names(in: folder, files).filter {
            !wishes.isMask(SourceAddress.join(folder, $0))
        }
        // An order has many scenes in one folder, each with an item.
        let described = try DescribedScenes(wishes: wishes, files: files).drafts(
            of: names, in: folder, called: address)
        if described.count <= 1, let item = try ItemScenes.item(in: folder, names: names, files, wishes) {
            return [try ItemScenes.draft(item, in: folder, files: files, called: address)]
        }
        guard described.isEmpty else {
            try BandFolder.refusePacked(names, called: address)
            return described
        }
        return try drafts(of: names, in: folder, called: address, files, wishes)
    }

    /// By the codes and common names of bands in the names of the files.
    private static func drafts(
        of names: [String], in folder: String, called address: String, _ files: SceneFiles,
        _ wishes: ReadingWishes
    ) throws -> [SceneDraft] {
        let rasters = names.filter(BandFileName.isRaster)
        let others = names.filter { !BandFileName.isRaster($0) }
        guard !rasters.isEmpty else {
            let sentence =
                "cannot read scene \(address.onOneLine): the folder contains no bands; "
                + remedy(folder, names, files)
            throw !SourceAddress.isLocal(folder) || ProductFolder.isMeant(SourceAddress.name(of: folder))
                ? SceneError(sentence) : NoScene(address, sentence)
        }
        let owner =
            try wishes.product.map(BandOwner.init(requested:))
            ?? BandOwner(files: rasters, in: files.names(above: folder), called: address)
        let bands = BandFolder.bandFiles(
            wishes.product?.isDescribed == true ? [] : rasters, sensor: owner.sensor,
            satellite: owner.satellite)
        guard bands.contains(where: { $0.1.band != BandFileName.classification }) else {
            if let raw = rasters.first(where: { LandsatProduct([$0]) == .level1 }) {
                throw SceneError(LandsatProduct.refusal(of: raw, in: address), isAboutBands: true)
            }
            throw SceneError(
                "cannot read scene \(address.onOneLine): the file names do not say which bands "
                    + "they are (\(rasters.prefix(4).map(\.onOneLine).joined(separator: ", "))); "
                    + "rename the files to B04.tif or red.tif, or give a raster as the scene, with "
                    + "`bands`; to use plain numbers, name them as the files do: "
                    + "`indices=\(PlainScenes.name(of: rasters[0]))`" + BandWords.pointer, isAboutBands: true)
        }
        let (scenes, unread) = (groups(bands), Set(rasters).subtracting(bands.map(\.0)).sorted())
        let dates = unread.reduce(into: [String: SceneDate]()) { $0[$1] = NamedDate.of([$1]) }
        return try scenes.map { group in
            // The classification's name tells nothing of reflectance.
            let spectral = group.files.first { $0.1.band != BandFileName.classification } ?? group.files[0]
            let names = files.names(above: SourceAddress.join(folder, spectral.0))
            var draft = draft(prefix: group.prefix, files: group.files, named: names, folder, address, owner)
            if let told = try LandsatMetadata.beside(spectral.0, among: others, in: folder, files) {
                draft.about.date = told.acquired.map { SceneDate($0, .file) } ?? draft.about.date
                draft.about.cloudCover = told.cloudCover
            }
            try CodeDoubt.check(draft, in: files)
            let date = NamedDate.of([spectral.0])
            // Other bands of the scene, such as its aerosol.
            for name in unread
            where scenes.count == 1 || dates[name] == date {
                guard
                    let word = PlainScenes.word(in: BandFileName.stem(name), wishes, beside: spectral.0)?
                        .word,
                    draft.band(meant: word) == nil
                else { continue }
                // An index that the bands give is computed, whatever lies beside them.
                let usual = BandWords.usualBands(of: word)
                guard usual.count != 1, usual.isEmpty || usual.contains(where: { draft.sources[$0] == nil })
                else { continue }
                draft.sources[word] = SceneDraft.Source(
                    address: SourceAddress.join(folder, name),
                    evidence: draft.sources[spectral.1.band]?.evidence ?? RadiometryEvidence())
            }
            return draft
        }
    }

    /// What to do about a folder without rasters.
    private static func remedy(_ folder: String, _ names: [String], _ files: SceneFiles) -> String {
        let inner = names.filter { files.isFolder(SourceAddress.join(folder, $0)) }
        if !inner.isEmpty {
            let shown = inner.prefix(4).map(\.onOneLine).joined(separator: ", ")
            return "its folders (\(shown)) contain no scene either; give the folder of a scene"
        }
        if files.status(SourceAddress.join(folder, "mosaic.json")) != nil {
            return "it contains a mosaic; to use it, give one of its rasters as the scene, with `bands`"
        }
        return SourceAddress.isLocal(folder)
            ? "give a SAFE product, a folder of band files, or a raster"
            : "or its server does not list them in a form that GDAL can read; give the address of "
                + "the item's JSON or of a raster"
    }

    /// The one folder in an archive that holds nothing else; else the folder itself.
    static func unwrapped(_ folder: String, in files: SceneFiles) throws -> String {
        guard PeerAddress.isArchived(folder) else { return folder }
        let names = try files.list(folder)
        let path = SourceAddress.join(folder, names.first ?? "")
        return names.count == 1 && files.isFolder(path) ? path : folder
    }

    /// One group a scene: all files, unless a band occurs in several, or their names speak of several tiles
    /// or dates; then files whose names differ in the band only.
    private static func groups(
        _ files: [(String, BandFileName)]
    ) -> [(prefix: String?, files: [(String, BandFileName)])] {
        let distinct = Set(files.map { "\($0.1.band) \($0.1.metres)" })
        let stamps = Set(files.compactMap(\.1.stamp))
        guard distinct.count < files.count || stamps.count > 1 else { return [(nil, files)] }
        // The masks of Landsat lack the SR of its bands.
        let groups = Dictionary(grouping: files) {
            $0.1.prefix.replacing(compiled(/(?:^|_)(?i:sr)$/), with: "")
        }
        return groups.sorted { $0.key < $1.key }.map { ($0.value.map(\.1.prefix).max(), $0.value) }
    }

    private static func draft(
        prefix: String?, files: [(String, BandFileName)], named first: [String], _ folder: String,
        _ address: String, _ owner: BandOwner
    ) -> SceneDraft {
        let chosen = BandFolder.finest(files)
        let own = SceneArchive.stem(SourceAddress.name(of: folder))
        let name = prefix.flatMap { $0.isEmpty ? nil : $0 } ?? own
        var draft = SceneDraft(
            address: address, about: Acquisition(id: name, of: owner, named: first),
            warnings: owner.warnings + BandFolder.notes(on: files))
        if owner.sensor == .sentinel2, draft.about.level == nil {
            draft.about.level =
                chosen[BandFileName.classification] != nil ? "L2A" : chosen["cirrus"] != nil ? "L1C" : nil
        }
        let evidence = RadiometryEvidence(named: first, sensor: owner.sensor)
        for (band, choice) in chosen {
            draft.sources[band] = SceneDraft.Source(
                address: SourceAddress.join(folder, choice.name), evidence: evidence)
        }
        return draft
    }
}
