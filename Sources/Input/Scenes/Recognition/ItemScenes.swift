import Basics
import Foundation
import Products
import Requests

/// Reads scenes from STAC item files. Band files beside an item are preferred to the URLs that it lists. A
/// draft is a scene as known from names and metadata.
enum ItemScenes {
    /// The items in a JSON file: one item, or the features of a collection in their order.
    ///
    /// - Throws: `RasterError` or `SceneError` when the file cannot be read or holds no item.
    static func drafts(
        file path: String, called address: String, in files: SceneFiles = SceneFiles(),
        _ readOptions: ReadOptions = ReadOptions()
    ) throws -> [SceneDraft] {
        let json = try files.json(path)
        let folder = SourceAddress.folder(of: path)
        if json["type"]?.string == "FeatureCollection", let features = json["features"]?.array {
            guard !features.isEmpty else {
                throw SceneError(
                    "cannot read scene \(address.onOneLine): its list of items is empty; give another file")
            }
            let names = try Self.names(in: folder, files)
            let items = features.map { feature in Result { try StacItem(feature, called: path, readOptions) }
            }
            let hasScenes = items.contains { if case .success = $0 { true } else { false } }
            return try zip(features, items).map { feature, read in
                // An item without usable bands becomes an empty draft, which is reported as ignored.
                if hasScenes, case .failure(let error as SceneError) = read, error.isAboutBands {
                    let id = feature["id"]?.string ?? address
                    return SceneDraft(address: id, about: Acquisition(id: id, sensor: .plain))
                }
                let item = try read.get()
                let itemFolder = selfLinkFolder(of: feature, item, listedIn: folder, files)
                return try draft(
                    item, in: itemFolder ?? folder, files: files, called: address,
                    isAlone: itemFolder != nil || features.count == 1, beside: itemFolder == nil ? names : nil
                )
            }
        }
        return [
            try draft(StacItem(json, called: path, readOptions), in: folder, files: files, called: address)
        ]
    }

    /// Returns the folder of an item's self link, if its files are there rather than beside the collection.
    /// Relative hrefs are resolved against that link, and pystac saves collections that way.
    private static func selfLinkFolder(
        of feature: Json, _ item: StacItem, listedIn folder: String, _ files: SceneFiles
    ) -> String? {
        let link = feature["links"]?.array?.first { $0["rel"]?.string == "self" }?["href"]?.string
        guard let link, link.hasPrefix("/"), SourceAddress.isLocal(folder),
            let href = item.assetBands.min(by: { $0.key < $1.key })?.value.first?.href
        else { return nil }
        func isFound(in base: String) -> Bool {
            (try? SourceAddress.resolve(href, in: base)).map {
                SourceAddress.isLocal($0) && files.isFile($0)
            }
                ?? false
        }
        let itemFolder = SourceAddress.folder(of: link)
        return !isFound(in: folder) && isFound(in: itemFolder) ? itemFolder : nil
    }

    /// Returns whether a JSON file holds scenes rather than polygons, a catalogue or an Arbutus result. An
    /// unreadable file is assumed to hold scenes.
    static func holdsItems(_ path: String, in files: SceneFiles) throws -> Bool {
        guard let json = try? files.json(path) else { return true }
        guard json["properties"]?["processing:software"]?["arbutus"] == nil else { return false }
        return StacItem.isItem(json) || json["features"]?.array?.contains(where: StacItem.isItem) == true
    }

    /// Returns the item that is named like the folder, or the only item, or nil if none has a band.
    ///
    /// - Throws: `SceneError` when there are several and none has the folder's name.
    static func item(in folder: String, names: [String], _ files: SceneFiles, _ readOptions: ReadOptions)
        throws
        -> StacItem?
    {
        var found: [(name: String, item: StacItem)] = []
        for name in names
        where name.lowercased().hasSuffix(".json") || name.lowercased().hasSuffix(".geojson") {
            let path = SourceAddress.join(folder, name)
            let json = try files.json(
                path, remedy: "restore the file, or move it elsewhere if it is not the scene's item")
            // A mosaic's own item may lie here, when the scene's folder was its output folder.
            guard json["properties"]?["processing:software"]?["arbutus"] == nil,
                name != "mosaic.json" || json["id"]?.string?.hasPrefix("arbutus-") != true
            else { continue }
            if let item = try? StacItem(json, called: path, readOptions) { found.append((name, item)) }
        }
        let folderName = SourceAddress.name(of: folder)
        if let match = found.first(where: {
            $0.name == "\(folderName).json" || $0.item.about.id == folderName
        }) {
            return match.item
        }
        guard found.count <= 1 else {
            throw SceneError(
                "cannot read scene \(folder.onOneLine): it contains \(found.count) STAC items; "
                    + "give their files as the scenes: \(SourceAddress.join(folder, "*json").onOneLine)")
        }
        return found.first?.item
    }

    /// The scene of an item whose folder is `folder`.
    ///
    /// - Parameters:
    ///   - isAlone: whether files in the folder may be assigned to this item by their names alone.
    ///   - listed: the names in the folder, where they are known.
    /// - Throws: `SceneError` if an asset's address is not allowed in items.
    static func draft(
        _ item: StacItem, in folder: String, files: SceneFiles = SceneFiles(), called address: String,
        isAlone: Bool = true, beside listed: [String]? = nil
    ) throws -> SceneDraft {
        var draft = SceneDraft(address: address, about: item.about)
        let names = try listed ?? Self.names(in: folder, files)
        for (band, assetBands) in item.assetBands.sorted(by: { $0.key < $1.key }) {
            let choice = try local(
                band, assetBands, folder: folder, names: isAlone ? names : [], of: item, files)
            let assetBand = choice?.assetBand ?? assetBands[0]
            let path =
                try choice?.path ?? files.address(of: SourceAddress.resolve(assetBand.href, in: folder))
            draft.sources[band] = SceneDraft.Source(
                address: path, number: assetBand.number,
                evidence: evidence(item, band, assetBand, files.names(above: path)),
                mask: item.mask(of: band),
                isWholeFile: assetBand.isWholeFile, variable: assetBand.variable)
        }
        draft.moreMasks = try item.moreMasks.map { assetBand, mask in
            SceneDraft.Source(
                address: try files.address(of: SourceAddress.resolve(assetBand.href, in: folder)), mask: mask)
        }
        if item.about.sensor == .landsat, !draft.sources.values.contains(where: \.isLocal),
            let level1File = names.first(where: {
                BandFileName.isRaster($0) && LandsatProduct([$0]) == .level1
            })
        {
            throw SceneError(LandsatProduct.level1Message(of: level1File, in: address))
        }
        if isAlone, !item.about.profile.isProfileDefined {
            addUnlisted(names, folder: folder, of: item, to: &draft)
        }
        // `isOffsetApplied` holds only for Earth Search's COGs. The original JP2 files are as ESA made them.
        for (band, source) in draft.sources
        where SourceAddress.name(of: source.address).lowercased().hasSuffix(".jp2") {
            draft.sources[band]?.evidence.isOffsetApplied = false
        }
        return draft
    }

    /// Lists the folder of a local item.
    private static func names(in folder: String, _ files: SceneFiles) throws -> [String] {
        let here = folder.isEmpty ? "." : folder
        return SourceAddress.isLocal(folder) && files.isFolder(here)
            ? try BandFolder.names(in: here, files) : []
    }

    /// Adds bands in the item's folder that it does not list, as when the folder was downloaded in parts.
    /// They inherit the radiometry of the listed bands, if those agree.
    private static func addUnlisted(
        _ names: [String], folder: String, of item: StacItem, to draft: inout SceneDraft
    ) {
        let listed = draft.sources
        let known = listed.filter { BandName.common.contains($0.key) }.map(\.value.evidence)
        let common = known.first.flatMap { first in known.allSatisfy { $0 == first } ? first : nil }
        let unlisted = BandFolder.bandFiles(
            names.filter(BandFileName.isRaster), sensor: draft.about.sensor, satellite: item.about.product)
        for (band, file) in BandFolder.finest(unlisted) where listed[band] == nil {
            let isClassification = band == BandFileName.classification
            draft.sources[band] = SceneDraft.Source(
                address: SourceAddress.join(folder, file.name),
                evidence: isClassification
                    ? RadiometryEvidence() : common ?? RadiometryEvidence(baseline: draft.about.baseline))
        }
    }

    /// Finds the local file of a band: the asset's own path, or else a file in the folder that has the
    /// asset's file name or is named after the band.
    private static func local(
        _ band: String, _ assetBands: [StacItem.AssetBand], folder: String, names: [String],
        of item: StacItem,
        _ files: SceneFiles
    ) throws -> (assetBand: StacItem.AssetBand, path: String)? {
        for assetBand in assetBands {
            // An address is a URL or a path: `scene%201/B04.tif` may be either.
            for href in [assetBand.href, assetBand.href.removingPercentEncoding ?? assetBand.href] {
                let path = try SourceAddress.resolve(href, in: folder)
                if SourceAddress.isLocal(path), files.isFile(path) { return (assetBand, path) }
            }
        }
        for assetBand in assetBands {
            let fileName = SourceAddress.name(of: assetBand.href)
            if let name = names.first(where: { $0 == fileName || assetBand.href.hasSuffix("/\($0)") }) {
                return (assetBand, SourceAddress.join(folder, name))
            }
        }
        guard assetBands[0].number == 1,
            let name = names.first(where: {
                BandFileName.isRaster($0)
                    && (item.about.profile.isProfileDefined
                        ? NameWords($0).range(of: NameWords(assetBands[0].assetKey)) != nil
                        : BandFileName($0, sensor: item.about.sensor, satellite: item.about.product)?.band
                            == band)
            })
        else { return nil }
        // Match a JP2 file with the item's `-jp2` asset, if it has one.
        let isOriginal = name.lowercased().hasSuffix(".jp2")
        let assetBand =
            assetBands.first { $0.assetKey.lowercased().hasSuffix("-jp2") == isOriginal } ?? assetBands[0]
        return (assetBand, SourceAddress.join(folder, name))
    }

    /// Collects evidence about a band's scale and offset from the item, or else from the file's path.
    static func evidence(
        _ item: StacItem, _ band: String, _ assetBand: StacItem.AssetBand,
        _ names: @autoclosure () -> [String]
    ) -> RadiometryEvidence {
        guard band != BandFileName.classification else { return RadiometryEvidence() }
        let needsNameEvidence = item.about.sensor == .landsat || item.about.baseline == nil
        let named =
            needsNameEvidence
            ? RadiometryEvidence(named: names(), sensor: item.about.sensor) : RadiometryEvidence()
        // A level 1 file name takes precedence over the item.
        let isLevel1 = named.landsat == .level1 || item.about.level?.hasPrefix("L1") == true
        let isCollection1 = named.landsat == .collection1
        return RadiometryEvidence(
            isOffsetApplied: item.isOffsetApplied == true,
            deniesAppliedOffset: item.isOffsetApplied == false ? true : nil, item: assetBand.facts,
            isItemFloat: assetBand.isFloat,
            baseline: item.about.baseline ?? named.baseline,
            landsat: item.about.sensor != .landsat
                ? nil : isLevel1 ? .level1 : isCollection1 ? .collection1 : nil)
    }
}
