import Basics
package import Products
import Requests

/// Reads scenes from a folder of band files, using the STAC item in the folder or else the file names. A
/// draft is a scene as known from names and metadata.
package enum FolderScenes {
    /// The end of the error about file names without bands, to which the caller may add the rasters' own
    /// names.
    static let namingAdvice = "rename the files to B04.tif or red.tif, or give one raster and set `bands`"

    /// - Throws: `NotAScene` if the folder has no rasters and is not named like a product; `SceneError` or
    ///   `RasterError` if it cannot be read or no band is found.
    package static func drafts(
        folder outer: String, called address: String, in files: SceneFiles,
        _ readOptions: ReadOptions = ReadOptions()
    ) throws -> [SceneDraft] {
        let folder = try unwrapped(outer, in: files)
        let all = try BandFolder.names(in: folder, files)
        let names = all.filter { !readOptions.isMask(SourceAddress.join(folder, $0)) }
        // A provider's delivery can have many scenes in one folder, each with an item.
        let profileDrafts = try ProfileScenes(readOptions: readOptions, files: files).drafts(
            of: names, in: folder, called: address)
        if profileDrafts.count <= 1,
            let item = try ItemScenes.item(in: folder, names: names, files, readOptions)
        {
            let beside = SourceAddress.isListable(folder) ? all : []
            return [try ItemScenes.draft(item, in: folder, files: files, called: address, beside: beside)]
        }
        guard profileDrafts.isEmpty else {
            try BandFolder.rejectGzipped(names, called: address)
            return profileDrafts
        }
        return try drafts(of: names, in: folder, called: address, files, readOptions)
    }

    /// Finds scenes by the band codes and common band names in the file names.
    private static func drafts(
        of names: [String], in folder: String, called address: String, _ files: SceneFiles,
        _ readOptions: ReadOptions
    ) throws -> [SceneDraft] {
        let rasters = names.filter(BandFileName.isRaster)
        let others = names.filter { !BandFileName.isRaster($0) }
        guard !rasters.isEmpty else {
            let message =
                "cannot read scene \(address.onOneLine): the folder contains no bands; "
                + remedy(folder, names, files)
            throw !SourceAddress.isListable(folder)
                || ProductFolder.isProductName(SourceAddress.name(of: folder))
                ? SceneError(message) : NotAScene(address, message)
        }
        let identified =
            try readOptions.product.map(SensorIdentity.init(requested:))
            ?? SensorIdentity(files: rasters, in: files.names(above: folder), called: address)
        let bands = BandFolder.bandFiles(
            readOptions.product?.isProfileDefined == true ? [] : rasters, sensor: identified.sensor,
            satellite: identified.satellite)
        guard bands.contains(where: { $0.1.band != BandFileName.classification }) else {
            if let raw = rasters.first(where: { LandsatProduct([$0]) == .level1 }) {
                throw SceneError(LandsatProduct.level1Message(of: raw, in: address), isAboutBands: true)
            }
            throw SceneError(
                "cannot read scene \(address.onOneLine): the file names do not say which bands they are "
                    + "(\(rasters.prefix(4).map(\.onOneLine).joined(separator: ", "))); \(namingAdvice)",
                isAboutBands: true)
        }
        let scenes = groups(bands)
        let unassigned = Set(rasters).subtracting(bands.map(\.0)).sorted()
        let dates = unassigned.reduce(into: [String: SceneDate]()) { $0[$1] = NamedDate.of([$1]) }
        return try scenes.map { group in
            // Use a spectral band's name, because the classification's name says nothing about reflectance.
            let spectral = group.files.first { $0.1.band != BandFileName.classification } ?? group.files[0]
            let names = files.names(above: SourceAddress.join(folder, spectral.0))
            var draft = draft(
                prefix: group.prefix, files: group.files, named: names, folder, address, identified)
            if let metadata = try LandsatMetadata.beside(spectral.0, among: others, in: folder, files) {
                draft.about.date = metadata.acquired.map { SceneDate($0, .file) } ?? draft.about.date
                draft.about.cloudCover = metadata.cloudCover
            }
            try BandCodeCheck.check(draft, in: files)
            let date = NamedDate.of([spectral.0])
            // Add the scene's other bands that the request names, such as its aerosol band.
            for name in unassigned
            where scenes.count == 1 || dates[name] == date {
                guard
                    let word = PlainScenes.bandIdentifier(
                        in: BandFileName.stem(name), readOptions, beside: spectral.0)?
                        .word,
                    draft.band(for: word) == nil
                else { continue }
                // An index that can be computed from the bands is computed, even if a file has its name.
                let inputBands = FormulaNames.defaultBands(of: word)
                guard inputBands.count != 1,
                    inputBands.isEmpty || inputBands.contains(where: { draft.sources[$0] == nil })
                else { continue }
                draft.sources[word] = SceneDraft.Source(
                    address: SourceAddress.join(folder, name),
                    evidence: draft.sources[spectral.1.band]?.evidence ?? RadiometryEvidence())
            }
            return draft
        }
    }

    /// Returns the advice for a folder without rasters.
    private static func remedy(_ folder: String, _ names: [String], _ files: SceneFiles) -> String {
        let inner = files.subfolders(among: names, in: folder)
        if !inner.isEmpty {
            let shown = inner.prefix(4).map(\.onOneLine).joined(separator: ", ")
            return "its folders (\(shown)) contain no scene either; give the folder of a scene"
        }
        if files.status(SourceAddress.join(folder, "mosaic.json")) != nil {
            return "it contains a mosaic; to use it, give one of its rasters as the scene, and set `bands`"
        }
        return SourceAddress.isListable(folder)
            ? "give a SAFE product, a folder of band files, or a raster"
            : "its server may not list files in a form that GDAL can read; give the URL of the item's "
                + "JSON or of a raster"
    }

    /// Returns an archive's only folder if it holds nothing else, and otherwise `folder` itself.
    static func unwrapped(_ folder: String, in files: SceneFiles) throws -> String {
        guard Location(folder).isArchived else { return folder }
        let names = try files.list(folder)
        let path = SourceAddress.join(folder, names.first ?? "")
        return names.count == 1 && files.isFolder(path) ? path : folder
    }

    /// Groups files into scenes. They form one scene unless a band repeats or the names have several tiles or
    /// dates. In that case, files belong together if their names differ only in the band.
    private static func groups(
        _ files: [(String, BandFileName)]
    ) -> [(prefix: String?, files: [(String, BandFileName)])] {
        let distinct = Set(files.map { "\($0.1.band) \($0.1.metres)" })
        let stamps = Set(files.compactMap(\.1.stamp))
        guard distinct.count < files.count || stamps.count > 1 else { return [(nil, files)] }
        // Landsat's mask files lack the `SR` that its band files have in their names.
        let groups = Dictionary(grouping: files) {
            $0.1.prefix.replacing(compiled(/(?:^|_)(?i:sr)$/), with: "")
        }
        return groups.sorted { $0.key < $1.key }.map { ($0.value.map(\.1.prefix).max(), $0.value) }
    }

    private static func draft(
        prefix: String?, files: [(String, BandFileName)], named first: [String], _ folder: String,
        _ address: String, _ identified: SensorIdentity
    ) -> SceneDraft {
        let chosen = BandFolder.finest(files)
        let folderName = SceneArchive.stem(SourceAddress.name(of: folder))
        let name = prefix.flatMap { $0.isEmpty ? nil : $0 } ?? folderName
        var draft = SceneDraft(
            address: address, about: Acquisition(id: name, of: identified, named: first),
            warnings: identified.warnings + BandFolder.notes(on: files))
        if identified.sensor == .sentinel2, draft.about.level == nil {
            draft.about.level =
                chosen[BandFileName.classification] != nil ? "L2A" : chosen["cirrus"] != nil ? "L1C" : nil
        }
        let evidence = RadiometryEvidence(named: first, sensor: identified.sensor)
        for (band, choice) in chosen {
            draft.sources[band] = SceneDraft.Source(
                address: SourceAddress.join(folder, choice.name), evidence: evidence)
        }
        return draft
    }
}
