public import Mosaic
import Raster

/// Turns the items of a search into scenes that a job can keep. What a server says is not trusted: items name
/// files on servers and nothing else.
public struct ItemReader: Sendable {
    /// Common names of the bands to keep; nil: all.
    public var bands: Set<String>?
    /// Bands without which a scene is of no use.
    public var required: Set<String>
    /// Files are taken from object storage where both ways are there: the service gives keys for it.
    public var prefersS3 = false
    /// Whether this machine's keys pay for what they read (`AWS_REQUEST_PAYER`).
    public var pays = false
    /// The API that gives the items; nil: not known.
    var root: APIRoot?
    private(set) var wishes = ReadingWishes()
    /// Whether pages give all properties of their items.
    public var keepsProperties = false
    /// Whether items of other collections may have the rest of the bands.
    private var takesParts = false
    /// What does in place of `required`: codes and indices as bands under these names.
    private var requiredAsStored: Set<String>?

    /// A reader for a job that needs `bands`; nil: for any job.
    public init(required bands: Set<String>? = nil) {
        required = bands ?? []
        // The visible bands and an infrared tell whether offsets are right, and nir08 replaces nir.
        let witnesses = OffsetEvidence.visible.keys + ["nir", "nir08", BandName.classification]
        self.bands = bands.map { $0.union(witnesses) }
    }

    /// The same for the job of a request, whose words and product count.
    ///
    /// - Throws: `RequestError` for a product that there is not.
    public init(required bands: Set<String>?, for request: MosaicRequest) throws {
        let bands = try request.hasOpenArguments() ? nil : bands
        self.init(required: bands)
        wishes = try ReadingWishes(request)
        requiredAsStored = try bands.map { _ in
            try request.reading(own: wishes.words?.subtracting(BandWords.dates) ?? []).neededBands()
        }
        if bands == nil { wishes.words = nil }
        takesParts = request.search?.collections.count ?? 0 > 1
    }

    /// What formulas may call the bands of Sentinel-2, which a search finds unless it names collections.
    public static let usualNames = Set(
        Product.sentinel2.bands.flatMap(\.names).map(\.identifier) + ["aot", "wvp", BandName.classification])

    /// An item that gives no scene.
    struct LeftOut: Error {
        var id: String
        /// `has no red`
        var reason: String
    }

    /// - Throws: `LeftOut` when the item is none, or lacks what the job needs.
    func scene(_ json: Json) throws -> FoundScene {
        func leftOut(_ reason: String) -> LeftOut {
            LeftOut(id: json["id"]?.string.map { RequestError.quoted($0) } ?? "an item", reason: reason)
        }
        let item: StacItem
        do { item = try StacItem(json, called: "item", wishes) } catch {
            throw leftOut(
                "has no band with a known name (\(ItemBands(json["assets"]?.members ?? []).shownNames))")
        }
        var scene = FoundScene(
            id: item.about.id, collection: json["collection"]?.string ?? "", sensor: item.about.sensor)
        scene.describe(item, json)
        let links = ItemLinks(item: json, root: root)
        let meant = required.union(wishes.words ?? []).compactMap {
            item.about.band(meant: $0) { item.places[$0] != nil }
        }
        for (name, places) in item.places where bands?.contains(name) ?? true || meant.contains(name) {
            let isOwn =
                name != BandName.classification
                && (!BandName.common.contains(name) || item.about.sensor == .plain)
            if let band = band(places, isOwn: isOwn, in: json, links) { scene.bands[name] = band }
        }
        for (number, more) in item.moreMasks.enumerated() {
            scene.bands["\(BandName.classification) \(number + 2)"] = band(
                [more.place], isOwn: false, in: json, links)
        }
        let masks =
            scene.bands[BandName.classification] == nil
            ? [] : (item.about.profile.masks + [.scl]).flatMap(\.names)
        func lacks(_ word: String) -> Bool {
            !masks.contains { $0.identifier == word }
                && item.about.band(meant: word) { scene.bands[$0] != nil } == nil
        }
        let missing = required.filter(lacks)
        // The reflectance of a scene comes from one item.
        let isPart =
            takesParts
            && [required, requiredAsStored ?? []].contains { words in
                !words.allSatisfy(lacks) && Set(words.filter(BandName.common.contains).map(lacks)).count < 2
            }
        guard missing.isEmpty || isPart || requiredAsStored?.contains(where: lacks) == false else {
            let names = missing.sorted().joined(separator: ", ")
            let isNamed = missing.contains { item.places[$0] != nil }
            throw leftOut(
                isNamed
                    ? "has no file on a server for \(names)"
                    : "has no \(names) among its bands "
                        + "(\(ItemBands(json["assets"]?.members ?? []).shownNames))"
            )
        }
        return scene
    }

    /// The best place of a band that a job may read: the first that is reached in the preferred way, else
    /// any.
    private func band(_ places: [StacItem.Place], isOwn: Bool, in json: Json, _ links: ItemLinks)
        -> FoundBand?
    {
        var spare: FoundBand?
        for place in places {
            let asset = json["assets"]?[place.assetKey]
            let own = links.resolve(place.href)
            var hrefs = [own]
            let others = (asset?["alternate"]?.members ?? []).map(\.value)
            let terms = StorageTerms(json)
            let sold = terms.sold(among: [asset].compactMap(\.self) + others)
            if isInStorage(own) != prefersS3 {
                hrefs += others.compactMap { $0["href"]?.string }.map(links.resolve)
            }
            for href in hrefs where ServerAddress.isAllowed(href) {
                var band = FoundBand(place, at: href, isOwn: isOwn)
                let isFree = isInStorage(href) ? !sold.map(links.resolve).contains(href) : terms.isFree(asset)
                band.isSold = sold.isEmpty || isFree ? nil : true
                // Who sells the copy in a bucket wants a login for the one at a web server.
                if pays, !isInStorage(own), !terms.isFree(asset),
                    let bucket = sold.first(where: ServerAddress.isAllowed)
                {
                    band.href = bucket
                    return band
                }
                if isInStorage(href) == prefersS3 { return band }
                spare = spare ?? band
            }
        }
        return spare
    }

    private func isInStorage(_ href: String) -> Bool { !href.hasPrefix("http") }
}

extension FoundBand {
    /// - Parameter isOwn: whether it is no reflectance, where 0 is no data anyway.
    fileprivate init(_ place: StacItem.Place, at href: String, isOwn: Bool) {
        self.init(asset: place.assetKey, href: href)
        number = place.number == 1 && (place.isWholeFile || !isOwn) ? nil : place.number
        variable = place.variable
        var rest = place.facts
        (scale, offset, isFloat) = (rest.scale, rest.offset, place.isFloat ? true : nil)
        nodata = rest.nodata?.first.flatMap { $0 != 0 || isOwn ? $0 : nil }
        (rest.scale, rest.offset) = (nil, nil)
        if rest.nodata?.count == 1 { rest.nodata = nil }
        facts = rest == BandFacts() || !isOwn && rest.nodata == nil ? nil : rest
    }

    fileprivate var place: StacItem.Place {
        var all = facts ?? BandFacts()
        (all.scale, all.offset) = (scale, offset)
        all.nodata = all.nodata.map { Array($0.prefix(BandFacts.maxNodata)) } ?? nodata.map { [$0] }
        return StacItem.Place(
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
        // What takes less than an hour is one picture.
        period = DateRange(of: json).flatMap { ($0.end ?? 0) - ($0.start ?? 0) > 3600 ? $0 : nil }
    }

    /// Takes down its product.
    mutating func name(_ own: Product?) {
        satellite = own.flatMap { $0.sharesCodes ? $0.name.filter { $0 != "-" } : nil }
        product = own.flatMap { $0.isDescribed ? $0.name : nil }
    }

    /// What names and metadata told of it.
    ///
    /// - Parameter requested: the product that a request says it is.
    func about(as requested: Product? = nil) -> Acquisition {
        var about = Acquisition(id: id, sensor: requested?.sensor ?? sensor)
        about.product = requested ?? (product ?? satellite).flatMap(Product.named)
        about.evidence = requested == nil ? .metadata : .request
        (about.level, about.cloudCover) = (level, cloudCover)
        about.date = acquired.map { SceneDate($0, until: period?.end, .item) }
        (about.tile, about.datatake, about.strip) = (tile, datatake, strip)
        (about.generated, about.baseline) = (generated, baseline)
        return about
    }

    /// The item that this scene was, as far as it was kept.
    func item(as requested: Product? = nil) -> StacItem {
        // Further masks are `scl 2` and so on.
        let places = Dictionary(
            bands.sorted { $0.key < $1.key }.map { (String($0.key.prefix { $0 != " " }), [$0.value.place]) },
            uniquingKeysWith: +)
        return StacItem(about: about(as: requested), isOffsetApplied: isOffsetApplied, places: places)
    }
}

extension Footprint {
    /// What an item draws: a polygon, several, or only the rectangle around them.
    fileprivate init?(of json: Json) {
        let geometry = json["geometry"]
        let polygons: [Json]
        switch geometry?["type"]?.string {
        case "Polygon": polygons = [geometry?["coordinates"]].compactMap { $0 }
        case "MultiPolygon": polygons = geometry?["coordinates"]?.array ?? []
        default: polygons = []
        }
        let rings = polygons.compactMap {
            $0.array?.first?.array?.map { $0.array?.compactMap(\.number) ?? [] }
        }
        self.init(rings)
        guard self.rings.isEmpty else { return }
        let box = json["bbox"]?.array?.compactMap(\.number) ?? []
        guard box.count == 4 || box.count == 6 else { return nil }
        let half = box.count / 2
        self.init(Area(west: box[0], south: box[1], east: box[half], north: box[half + 1]))
    }
}
