import Foundation
import Mosaic
import Raster

/// STAC items on disk: each with its band files, those beside the item before those it points to elsewhere.
enum ItemScenes {
    /// The items in a JSON file: one item, or the features of a collection in their order.
    ///
    /// - Throws: `RasterError` or `SceneError` when the file cannot be read or holds no item.
    static func drafts(
        file path: String, called address: String, in files: SceneFiles = SceneFiles(),
        _ wishes: ReadingWishes = ReadingWishes()
    ) throws -> [SceneDraft] {
        let json = try files.json(path)
        let folder = SourceAddress.folder(of: path)
        if json["type"]?.string == "FeatureCollection", let features = json["features"]?.array {
            guard !features.isEmpty else {
                throw SceneError(
                    "cannot read scene \(address.onOneLine): its list of items is empty; give another file")
            }
            let names = try Self.names(in: folder, files)
            let items = features.map { feature in Result { try StacItem(feature, called: path, wishes) } }
            let hasScenes = items.contains { if case .success = $0 { true } else { false } }
            return try zip(features, items).map { feature, read in
                // An item of other bands is named as no scene of this job.
                if hasScenes, case .failure(let error as SceneError) = read, error.isAboutBands {
                    let id = feature["id"]?.string ?? address
                    return SceneDraft(address: id, about: Acquisition(id: id, sensor: .plain))
                }
                let item = try read.get()
                let own = ownFolder(of: feature, item, listedIn: folder, files)
                return try draft(
                    item, in: own ?? folder, files: files, called: address,
                    isAlone: own != nil || features.count == 1, beside: own == nil ? names : nil)
            }
        }
        return [try draft(StacItem(json, called: path, wishes), in: folder, files: files, called: address)]
    }

    /// The folder of an item's self link, where its files are and not beside the list that holds it: relative
    /// addresses count from that link, and pystac saves lists so.
    private static func ownFolder(
        of feature: Json, _ item: StacItem, listedIn folder: String, _ files: SceneFiles
    ) -> String? {
        let link = feature["links"]?.array?.first { $0["rel"]?.string == "self" }?["href"]?.string
        guard let link, link.hasPrefix("/"), SourceAddress.isLocal(folder),
            let href = item.places.min(by: { $0.key < $1.key })?.value.first?.href
        else { return nil }
        func isFound(in place: String) -> Bool {
            (try? SourceAddress.resolve(href, in: place)).map {
                SourceAddress.isLocal($0) && files.isFile($0)
            }
                ?? false
        }
        let own = SourceAddress.folder(of: link)
        return !isFound(in: folder) && isFound(in: own) ? own : nil
    }

    /// Whether a JSON file is meant to hold scenes, and is no outline, catalogue or mosaic of ours. One that
    /// cannot be read may be.
    static func holdsItems(_ path: String, in files: SceneFiles) throws -> Bool {
        guard let json = try? files.json(path) else { return true }
        guard json["properties"]?["processing:software"]?["arbutus"] == nil else { return false }
        return StacItem.isItem(json) || json["features"]?.array?.contains(where: StacItem.isItem) == true
    }

    /// The item in a folder of bands, by the folder's name or alone; nil when there is none with a band.
    ///
    /// - Throws: `SceneError` when there are several and none has the folder's name.
    static func item(in folder: String, names: [String], _ files: SceneFiles, _ wishes: ReadingWishes) throws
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
            if let item = try? StacItem(json, called: path, wishes) { found.append((name, item)) }
        }
        let own = SourceAddress.name(of: folder)
        if let match = found.first(where: { $0.name == "\(own).json" || $0.item.about.id == own }) {
            return match.item
        }
        guard found.count <= 1 else {
            throw SceneError(
                "cannot read scene \(folder.onOneLine): it contains \(found.count) STAC items; "
                    + "choose one, such as \(SourceAddress.join(folder, found[0].name).onOneLine)")
        }
        return found.first?.item
    }

    /// The scene of an item whose folder is `folder`.
    ///
    /// - Parameters:
    ///   - isAlone: whether files in the folder that only their names join to a band can be this item's.
    ///   - listed: the names in the folder, where they are known.
    /// - Throws: `SceneError` when an asset's address is none that an item may name.
    static func draft(
        _ item: StacItem, in folder: String, files: SceneFiles = SceneFiles(), called address: String,
        isAlone: Bool = true, beside listed: [String]? = nil
    ) throws -> SceneDraft {
        var draft = SceneDraft(address: address, about: item.about)
        let names = try listed ?? Self.names(in: folder, files)
        for (band, places) in item.places.sorted(by: { $0.key < $1.key }) {
            let choice = try local(
                band, places, folder: folder, names: isAlone ? names : [], of: item, files)
            let place = choice?.place ?? places[0]
            let path = try choice?.path ?? files.address(of: SourceAddress.resolve(place.href, in: folder))
            draft.sources[band] = SceneDraft.Source(
                address: path, number: place.number,
                evidence: evidence(item, band, place, files.names(above: path)), mask: item.mask(of: band),
                isWholeFile: place.isWholeFile, variable: place.variable)
        }
        draft.moreMasks = try item.moreMasks.map { place, mask in
            SceneDraft.Source(
                address: try files.address(of: SourceAddress.resolve(place.href, in: folder)), mask: mask)
        }
        if item.about.sensor == .landsat, !draft.sources.values.contains(where: \.isLocal),
            let raw = names.first(where: { BandFileName.isRaster($0) && LandsatProduct([$0]) == .level1 })
        {
            throw SceneError(LandsatProduct.refusal(of: raw, in: address))
        }
        if isAlone, !item.about.profile.isDescribed {
            addUnlisted(names, folder: folder, of: item, to: &draft)
        }
        // The flag speaks of Earth Search's own COGs; the original JP2 files are as ESA made them.
        for (band, source) in draft.sources
        where SourceAddress.name(of: source.address).lowercased().hasSuffix(".jp2") {
            draft.sources[band]?.evidence.isOffsetApplied = false
        }
        return draft
    }

    /// What lies beside an item on a disk.
    private static func names(in folder: String, _ files: SceneFiles) throws -> [String] {
        let here = folder.isEmpty ? "." : folder
        return SourceAddress.isLocal(folder) && files.isFolder(here)
            ? try BandFolder.names(in: here, files) : []
    }

    /// Bands that lie beside the item and that it does not list, as when the folder was downloaded in parts.
    /// Their numbers mean what those of the listed bands mean, where these agree.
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

    /// The file on this machine that holds a band: an asset's own, one in the folder with an asset's file
    /// name, or one in the folder whose name says the band.
    private static func local(
        _ band: String, _ places: [StacItem.Place], folder: String, names: [String], of item: StacItem,
        _ files: SceneFiles
    ) throws -> (place: StacItem.Place, path: String)? {
        for place in places {
            // An address is a URL or a path: `scene%201/B04.tif` may be either.
            for href in [place.href, place.href.removingPercentEncoding ?? place.href] {
                let path = try SourceAddress.resolve(href, in: folder)
                if SourceAddress.isLocal(path), files.isFile(path) { return (place, path) }
            }
        }
        for place in places {
            let own = SourceAddress.name(of: place.href)
            if let name = names.first(where: { $0 == own || place.href.hasSuffix("/\($0)") }) {
                return (place, SourceAddress.join(folder, name))
            }
        }
        guard places[0].number == 1,
            let name = names.first(where: {
                BandFileName.isRaster($0)
                    && (item.about.profile.isDescribed
                        ? NameWords($0).range(of: NameWords(places[0].assetKey)) != nil
                        : BandFileName($0, sensor: item.about.sensor, satellite: item.about.product)?.band
                            == band)
            })
        else { return nil }
        // An original JP2 belongs to the asset of the originals, where the item has one.
        let isOriginal = name.lowercased().hasSuffix(".jp2")
        let place = places.first { $0.assetKey.lowercased().hasSuffix("-jp2") == isOriginal } ?? places[0]
        return (place, SourceAddress.join(folder, name))
    }

    /// What the item says of a band's numbers, and, where it is silent, the names of the file.
    static func evidence(
        _ item: StacItem, _ band: String, _ place: StacItem.Place, _ names: @autoclosure () -> [String]
    ) -> RadiometryEvidence {
        guard band != BandFileName.classification else { return RadiometryEvidence() }
        let isSilent = item.about.sensor == .landsat || item.about.baseline == nil
        let named =
            isSilent
            ? RadiometryEvidence(named: names(), sensor: item.about.sensor) : RadiometryEvidence()
        // A file of level 1 stays one, whatever item lies beside it.
        let isLevel1 = named.landsat == .level1 || item.about.level?.hasPrefix("L1") == true
        let isOld = named.landsat == .collection1
        return RadiometryEvidence(
            isOffsetApplied: item.isOffsetApplied == true, item: place.facts, isItemFloat: place.isFloat,
            baseline: item.about.baseline ?? named.baseline,
            landsat: item.about.sensor != .landsat ? nil : isLevel1 ? .level1 : isOld ? .collection1 : nil)
    }
}
