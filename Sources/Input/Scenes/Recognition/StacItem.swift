import Mosaic
import Raster

/// A STAC item (1.0 or 1.1): what it says about an acquisition, and the places of its bands. Pure: it opens
/// nothing.
struct StacItem: Equatable {
    /// One band in one asset.
    struct Place: Equatable {
        var assetKey: String
        var href: String
        /// The band's number in the file, from 1.
        var number: Int
        var facts: BandFacts
        var isFloat: Bool
        /// Better places come first: single bands, then no suffix (`red` before `red_20m` before `red-jp2`).
        var rank: Int
        /// Whether it stands for all of an asset whose bands have no names.
        var isWholeFile = false
        /// As a draft's source has it.
        var variable: String?
    }

    var about: Acquisition
    /// `earthsearch:boa_offset_applied`.
    var isOffsetApplied: Bool?
    /// Places by band name (and `scl`), best first.
    var places: [String: [Place]]

    /// Whether a JSON document is an item at all.
    static func isItem(_ json: Json) -> Bool {
        json["type"]?.string == "Feature" && json["assets"]?.members != nil
    }

    private static func hasBands(_ places: [String: [Place]]) -> Bool {
        places.keys.contains { $0 != BandFileName.classification }
    }

    /// An item of which this much was kept.
    init(about: Acquisition, isOffsetApplied: Bool?, places: [String: [Place]]) {
        (self.about, self.isOffsetApplied, self.places) = (about, isOffsetApplied, places)
    }

    /// - Throws: `SceneError` when it is no item, or it offers no band that is known or wanted.
    init(_ json: Json, called name: String, _ wishes: ReadingWishes = ReadingWishes()) throws {
        guard Self.isItem(json), let assets = json["assets"]?.members else {
            throw SceneError(
                "cannot read \(name.onOneLine): it is not a STAC item (a Feature with assets); "
                    + "give an item or a folder of bands")
        }
        let bands = ItemBands(assets)
        let candidates = wishes.product.map { [$0] } ?? Self.described(json)
        let product = candidates.first { wishes.product != nil || Self.hasBands(bands.places(of: $0)) }
        about = Self.acquisition(json, of: product?.sensor ?? Self.sensor(json), called: name)
        if let product {
            if product.isDescribed { (about.datatake, about.level) = (nil, nil) }
            about.describe(as: product, product.files.match(about.id))
            about.evidence = wishes.product == nil ? .metadata : .request
        } else if about.sensor == .landsat {
            about.product = Self.landsat(json)
        }
        isOffsetApplied =
            json["properties"]?[
                first: "earthsearch:boa_offset_applied", "sentinel2:boa_offset_applied",
                "sentinel:boa_offset_applied"]?.bool
        // Codes of an unknown Landsat tell nothing; items usually give the common names besides.
        let profile = about.profile
        places = bands.places(of: profile, byCodes: about.product != nil || about.sensor != .landsat)
        let taken = Set(places.values.joined().map { "\($0.assetKey) \($0.number)" })
        for (word, own) in bands.places(wishes)
        where places[word] == nil && (profile.band(word) == nil || profile == .plain) {
            if wishes.words != nil || !taken.contains("\(own[0].assetKey) \(own[0].number)") {
                places[word] = own
            }
        }
        about.properties = wishes.filter.map { Self.properties(of: json, $0.names) }
        if wishes.keepsProperties {
            about.properties = Self.properties(of: json, nil).merging(about.properties ?? [:]) { $1 }
        }
        if about.level == nil, profile == .sentinel2, places[BandFileName.classification] != nil {
            about.level = "L2A"
        }
        if !Self.hasBands(places),
            wishes.filter.map({ $0.holds(for: about.properties ?? [:]) == true }) ?? true
        {
            throw SceneError(
                "cannot use the item \(about.id) in \(name.onOneLine): none of its assets has a known band "
                    + "name (\(bands.shownNames)); to use "
                    + "plain numbers, name them in `indices`" + BandWords.pointer,
                isAboutBands: profile == .plain)
        }
    }

    /// How the band of this name is decoded, if it is a mask that the product's profile names.
    func mask(of band: String) -> Product.Mask? {
        guard band == BandFileName.classification, about.profile.isDescribed, let place = places[band]?.first
        else { return nil }
        return about.profile.mask(named: NameWords(place.assetKey))
    }

    /// The best place of each further mask that the product's profile names.
    var moreMasks: [(place: Place, mask: Product.Mask)] {
        var known = Set([mask(of: BandName.classification)])
        return (about.profile.isDescribed ? places[BandName.classification] ?? [] : []).compactMap { place in
            about.profile.mask(named: NameWords(place.assetKey)).flatMap {
                known.insert($0).inserted ? (place, $0) : nil
            }
        }
    }

    /// Some properties of an item, as a filter sees them; nil: all.
    static func properties(of json: Json, _ names: [String]?) -> [String: ItemFilter.Value] {
        let own = json["properties"]
        return (names ?? own?.fields?.map(\.key) ?? []).reduce(into: [:]) { all, name in
            let nested = name.split(separator: ".").reduce(own) { $0?[String($1)] }
            let found =
                ["id", "collection"].contains(name)
                ? json[name] : name == "datetime" ? own?[first: name, "start_datetime"] : own?[name] ?? nested
            all[name] = found.flatMap(ItemFilter.Value.init)
        }
    }

    private static func acquisition(_ json: Json, of sensor: Scene.Sensor, called name: String) -> Acquisition
    {
        let properties = json["properties"]
        let id = json["id"]?.string.map { $0.onOneLine } ?? SourceAddress.name(of: name)
        var about = Acquisition(id: id, sensor: sensor)
        let product = ProductName(
            properties?[
                first: "s2:product_uri", "sentinel2:product_title", "s2:product_title",
                "sentinel:product_id"]?.string
                ?? (about.sensor == .sentinel2 ? id : ""))
        let type = properties?[first: "s2:product_type", "sentinel2:product_type"]?.string ?? ""
        about.level = type.hasSuffix("1C") ? "L1C" : type.hasSuffix("2A") ? "L2A" : product.level
        if about.level == nil { about.level = properties?["landsat:correction"]?.string?.onOneLine }
        about.date = properties?[first: "datetime", "start_datetime"]?.string.flatMap(Timestamp.seconds).map {
            SceneDate($0, until: DateRange(of: json)?.end, .item)
        }
        about.cloudCover = properties?[first: "eo:cloud_cover", "cloud_cover", "cloudCover"]?.number.flatMap(
            Acquisition.percent)
        about.tile = tile(properties) ?? product.tile
        let datatake = (properties?[first: "s2:datatake_id", "eopf:datatake_id"]?.string).flatMap {
            ProductName($0).datatake
        }
        about.datatake = datatake ?? product.datatake
        about.strip = (properties?[first: "s2:datastrip_id", "eopf:datastrip_id"]?.string).flatMap {
            ProductName($0).strip
        }
        about.generated = properties?[first: "s2:generation_time", "sentinel2:generation_time"]?.string
            .flatMap(Timestamp.seconds)
        about.baseline = baseline(properties) ?? product.baseline
        return about
    }

    /// Of the products that a profile alone describes, those that an item's collection, platform or id
    /// speak of.
    private static func described(_ json: Json) -> [Product] {
        Product.described.filter {
            isOf($0, json) || $0.sample == nil && $0.files.match(json["id"]?.string ?? "") != nil
        }
    }

    private static func isOf(_ product: Product, _ json: Json) -> Bool {
        product.collections.match(json["collection"]?.string ?? "") != nil
            || platforms(json).contains { product.platforms.match($0) != nil }
    }

    private static func platforms(_ json: Json) -> [String] {
        ["constellation", "platform"].compactMap { json["properties"]?[$0]?.string }
    }

    private static func sensor(_ json: Json) -> Scene.Sensor {
        if let product = ([.earthDaily] + Product.coded).first(where: { isOf($0, json) }) {
            return product.sensor
        }
        // Items that tell no platform are called as the product is.
        guard platforms(json).isEmpty, let id = json["id"]?.string else { return .plain }
        return Product.ofProduct([id])?.sensor ?? .plain
    }

    /// Which Landsat an item is of, by its platform, instruments and id, its bands and its date.
    private static func landsat(_ json: Json) -> Product? {
        let properties = json["properties"]
        let instruments = (properties?["instruments"]?.array ?? []).compactMap(\.string)
        let texts: [String?] = [
            properties?["platform"]?.string, instruments.joined(separator: " "), json["id"]?.string,
        ]
        let year = properties?[first: "datetime", "start_datetime"]?.string.flatMap { Int($0.prefix(4)) }
        var left: Set<Product> = [.landsat7, .landsat8]
        let clues =
            texts.compactMap { $0 }.map { Product.named(in: $0, isLoose: true) }
            + [BandCodes((json["assets"]?.members ?? []).map(\.key), in: []).satellites]
            + [left.filter { satellite in year.map(satellite.years.contains) ?? false }]
        for clue in clues where !left.isDisjoint(with: clue) { left.formIntersection(clue) }
        return left.count == 1 ? left.first : nil
    }

    private static func tile(_ properties: Json?) -> String? {
        let written =
            properties?["s2:mgrs_tile"]?.string
            ?? properties?["grid:code"]?.string.flatMap {
                $0.hasPrefix("MGRS-") ? String($0.dropFirst(5)) : nil
            }
        guard let written else { return nil }
        // `T33TWM`, `33TWM` and, as some write it, `5QKB`.
        let bare = written.hasPrefix("T") ? written.dropFirst() : written[...]
        let digits = bare.utf8.prefix { (48...57).contains($0) }.count
        guard (1...2).contains(digits), bare.utf8.count == digits + 3,
            bare.utf8.dropFirst(digits).allSatisfy({ (65...90).contains($0) })
        else { return nil }
        return (digits == 1 ? "0" : "") + bare
    }

    private static func baseline(_ properties: Json?) -> Double? {
        let names = [
            "s2:processing_baseline", "sentinel2:processing_baseline", "sentinel:processing_baseline",
            "processing:version",
        ]
        // `05.09`, `N0509` and, in version 1.2 of the extension, a number.
        return names.lazy.compactMap { properties?[$0] }.compactMap { written in
            let text = written.string ?? ""
            return (written.number ?? Double(text) ?? ProductName(text).baseline).flatMap(
                Acquisition.baseline)
        }.first
    }

}
