package import Basics
package import Products
public import Requests

/// Converts the items of a STAC search into the scene records that a job stores. Items are untrusted, so they
/// may refer only to files on servers.
public struct ItemReader: Sendable {
    /// The common names of the bands to keep, or nil for all.
    public var bands: Set<String>?
    /// The bands that an item must have to be usable.
    public var required: Set<String>
    /// Whether to prefer object storage to HTTP URLs, because the service has access keys for it.
    public var prefersS3 = false
    /// Whether the user accepts the cost of requester-pays buckets (`AWS_REQUEST_PAYER`).
    public var acceptsRequesterPays = false
    /// The API that returned the items, if known.
    package var root: APIRoot?
    package private(set) var readOptions = ReadOptions()
    /// Whether each `ItemPage` also returns all properties of its items.
    public var keepsProperties = false
    /// Whether items of other collections may have the rest of the bands.
    private var acceptsPartialScenes = false
    /// The bands that suffice instead of `required` if a name such as `ndvi` is a stored band, not an index
    /// to compute.
    private var requiredAsStored: Set<String>?

    /// Creates a reader for a job that needs `bands`, or for any job if nil.
    public init(required bands: Set<String>? = nil) {
        required = bands ?? []
        // The visible and near-infrared bands are kept to check Sentinel-2's reflectance offset, and nir08
        // can replace nir.
        let referenceBands = OffsetEvidence.visible.keys + ["nir", "nir08", BandName.classification]
        self.bands = bands.map { $0.union(referenceBands) }
    }

    /// Creates a reader that also uses the band names, product and filter of a request.
    ///
    /// - Throws: `RequestError` for an unknown product.
    public init(required bands: Set<String>?, for request: MosaicRequest) throws {
        let bands = try request.hasUnresolvedArguments() ? nil : bands
        self.init(required: bands)
        readOptions = try ReadOptions(request)
        requiredAsStored = try bands.map { _ in
            try request.reading(storedBands: readOptions.identifiers?.subtracting(FormulaNames.dates) ?? [])
                .neededBands()
        }
        if bands == nil { readOptions.identifiers = nil }
        acceptsPartialScenes = request.search?.collections.count ?? 0 > 1
    }

    /// The names that formulas use for the bands of Sentinel-2, which is searched by default.
    public static let usualNames = Set(
        Product.sentinel2.bands.flatMap(\.names).map(\.identifier) + ["aot", "wvp", BandName.classification])

    /// Reports a STAC item that cannot be used as a scene.
    package struct LeftOut: Error {
        package var id: String
        /// The reason as the end of a sentence, such as `has no red`.
        package var reason: String
    }

    /// - Throws: `LeftOut` if the item is invalid, or lacks bands that the job needs.
    package func scene(_ json: Json) throws -> FoundScene {
        func leftOut(_ reason: String) -> LeftOut {
            LeftOut(id: json["id"]?.string.map { RequestError.quoted($0) } ?? "an item", reason: reason)
        }
        let item: StacItem
        do { item = try StacItem(json, called: "item", readOptions) } catch {
            throw leftOut(
                "has no band with a known name (\(ItemBands(json["assets"]?.members ?? []).shownNames))")
        }
        var scene = FoundScene(
            id: item.about.id, collection: json["collection"]?.string ?? "", sensor: item.about.sensor)
        scene.describe(item, json)
        let links = ItemLinks(item: json, root: root)
        let referencedBands = required.union(readOptions.identifiers ?? []).compactMap {
            item.about.band(for: $0) { item.assetBands[$0] != nil }
        }
        for (name, assetBands) in item.assetBands
        where bands?.contains(name) ?? true || referencedBands.contains(name) {
            let isGeneric =
                name != BandName.classification
                && (!BandName.common.contains(name) || item.about.sensor == .plain)
            if let band = band(assetBands, isGeneric: isGeneric, in: json, links) { scene.bands[name] = band }
        }
        for (number, more) in item.moreMasks.enumerated() {
            scene.bands["\(BandName.classification) \(number + 2)"] = band(
                [more.assetBand], isGeneric: false, in: json, links)
        }
        let masks =
            scene.bands[BandName.classification] == nil
            ? [] : (item.about.profile.masks + [.scl]).flatMap(\.names)
        func lacks(_ identifier: String) -> Bool {
            !masks.contains { $0.identifier == identifier }
                && item.about.band(for: identifier) { scene.bands[$0] != nil } == nil
        }
        let missing = required.filter(lacks)
        // An item may supply only some bands, but all reflectance bands must come from one item.
        let isPart =
            acceptsPartialScenes
            && [required, requiredAsStored ?? []].contains { identifiers in
                !identifiers.allSatisfy(lacks)
                    && Set(identifiers.filter(BandName.common.contains).map(lacks)).count < 2
            }
        guard missing.isEmpty || isPart || requiredAsStored?.contains(where: lacks) == false else {
            let names = missing.sorted().joined(separator: ", ")
            let isNamed = missing.contains { item.assetBands[$0] != nil }
            throw leftOut(
                isNamed
                    ? "has no remote file for \(names)"
                    : "has no \(names) among its bands "
                        + "(\(ItemBands(json["assets"]?.members ?? []).shownNames))"
            )
        }
        return scene
    }

    /// Chooses an allowed URL for a band: the first with the preferred protocol, or else any.
    private func band(_ assetBands: [StacItem.AssetBand], isGeneric: Bool, in json: Json, _ links: ItemLinks)
        -> FoundBand?
    {
        var fallback: FoundBand?
        for assetBand in assetBands {
            let asset = json["assets"]?[assetBand.assetKey]
            let mainURL = links.resolve(assetBand.href)
            var hrefs = [mainURL]
            let others = (asset?["alternate"]?.members ?? []).map(\.value)
            let terms = StorageTerms(json)
            let paidURLs = terms.requesterPaysURLs(among: [asset].compactMap(\.self) + others)
            if isInStorage(mainURL) != prefersS3 {
                hrefs += others.compactMap { $0["href"]?.string }.map(links.resolve)
            }
            for href in hrefs where ServerAddress.isAllowed(href) {
                var band = FoundBand(assetBand, at: href, isGeneric: isGeneric)
                let isFree =
                    isInStorage(href) ? !paidURLs.map(links.resolve).contains(href) : terms.isFree(asset)
                band.isRequesterPays = paidURLs.isEmpty || isFree ? nil : true
                // A provider with a requester-pays bucket requires a login for the copy on its web server.
                if acceptsRequesterPays, !isInStorage(mainURL), !terms.isFree(asset),
                    let bucket = paidURLs.first(where: ServerAddress.isAllowed)
                {
                    band.href = bucket
                    return band
                }
                if isInStorage(href) == prefersS3 { return band }
                fallback = fallback ?? band
            }
        }
        return fallback
    }

    private func isInStorage(_ href: String) -> Bool { !href.hasPrefix("http") }
}

extension FoundBand {
    /// - Parameter isGeneric: false for masks and a known sensor's reflectance, where nodata 0 is not stored.
    fileprivate init(_ assetBand: StacItem.AssetBand, at href: String, isGeneric: Bool) {
        self.init(asset: assetBand.assetKey, href: href)
        number = assetBand.number == 1 && (assetBand.isWholeFile || !isGeneric) ? nil : assetBand.number
        variable = assetBand.variable
        var rest = assetBand.facts
        (scale, offset, isFloat) = (rest.scale, rest.offset, assetBand.isFloat ? true : nil)
        nodata = rest.nodata?.first.flatMap { $0 != 0 || isGeneric ? $0 : nil }
        (rest.scale, rest.offset) = (nil, nil)
        if rest.nodata?.count == 1 { rest.nodata = nil }
        facts = rest == BandFacts() || !isGeneric && rest.nodata == nil ? nil : rest
    }

    fileprivate var assetBand: StacItem.AssetBand {
        var all = facts ?? BandFacts()
        (all.scale, all.offset) = (scale, offset)
        all.nodata = all.nodata.map { Array($0.prefix(BandFacts.maxNodata)) } ?? nodata.map { [$0] }
        return StacItem.AssetBand(
            assetKey: asset, href: href, number: number ?? 1, facts: all, isFloat: isFloat ?? false, rank: 0,
            isWholeFile: number == nil, variable: variable)
    }
}

extension FoundScene {
    fileprivate mutating func describe(_ item: StacItem, _ json: Json) {
        let about = item.about
        name(about.product)
        level = about.level
        datetime = json["properties"]?[first: "datetime", "start_datetime"]?.string.flatMap(SceneTime.init)
        (cloudCover, tile, datatake, strip) = (about.cloudCover, about.tile, about.datatake, about.strip)
        (generated, baseline, isOffsetApplied) = (about.generated, about.baseline, item.isOffsetApplied)
        footprint = Footprint(of: json)
        itemProperties = about.itemProperties
        // A period of up to an hour is a single image, not a composite.
        period = DateRange(of: json).flatMap { ($0.end ?? 0) - ($0.start ?? 0) > 3600 ? $0 : nil }
    }

    /// Records the scene's product.
    package mutating func name(_ profile: Product?) {
        satellite = profile.flatMap { $0.usesBandCodes ? $0.name.filter { $0 != "-" } : nil }
        product = profile.flatMap { $0.isProfileDefined ? $0.name : nil }
    }

    /// Returns the scene's acquisition metadata.
    ///
    /// - Parameter requested: the product that a request says it is.
    package func about(as requested: Product? = nil) -> Acquisition {
        var about = Acquisition(id: id, sensor: requested?.sensor ?? sensor)
        about.product = requested ?? (product ?? satellite).flatMap(Product.named)
        about.evidence = requested == nil ? .metadata : .request
        about.level = level
        about.cloudCover = cloudCover
        about.date = acquired.map { SceneDate($0, until: period?.end, .item) }
        about.tile = tile
        about.datatake = datatake
        about.strip = strip
        about.itemProperties = itemProperties
        about.generated = generated
        about.baseline = baseline
        return about
    }

    /// Rebuilds the STAC item from the fields that were kept.
    func item(as requested: Product? = nil) -> StacItem {
        // Further masks are stored under keys such as `scl 2`, and are grouped with `scl` here.
        let assetBands = Dictionary(
            bands.sorted { $0.key < $1.key }.map {
                (String($0.key.prefix { $0 != " " }), [$0.value.assetBand])
            },
            uniquingKeysWith: +)
        return StacItem(about: about(as: requested), isOffsetApplied: isOffsetApplied, assetBands: assetBands)
    }
}

extension Footprint {
    /// Reads an item's polygon or multipolygon, or else its bounding box.
    fileprivate init?(of json: Json) {
        let polygons = json["geometry"].map { GeoJSON.polygons(of: $0) { _ in } } ?? []
        let outerRings = polygons.compactMap { $0.array?.first }.map { GeoJSON.line($0) { _ in } }
        self.init(outerRings.map { $0.map { [$0.x, $0.y] } })
        guard self.rings.isEmpty else { return }
        let box = json["bbox"]?.array?.compactMap(\.number) ?? []
        guard box.count == 4 || box.count == 6 else { return nil }
        let half = box.count / 2
        self.init(Area(west: box[0], south: box[1], east: box[half], north: box[half + 1]))
    }
}
