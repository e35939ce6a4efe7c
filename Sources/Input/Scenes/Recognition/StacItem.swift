package import Basics
import Products
package import Requests

/// Parses a STAC item (1.0 or 1.1) into acquisition metadata and the assets of its bands. It opens no files.
package struct StacItem: Equatable {
    struct AssetBand: Equatable {
        var assetKey: String
        var href: String
        /// The band's number in the file, from 1.
        var number: Int
        var facts: BandFacts
        var isFloat: Bool
        /// Lower ranks are preferred: single bands, then no suffix (`red` before `red_20m` before `red-jp2`).
        var rank: Int
        /// Whether this refers to a whole asset whose bands have no names.
        var isWholeFile = false
        /// The variable of a NetCDF or Zarr asset. It is empty if the item names none.
        var variable: String?
    }

    var about: Acquisition
    /// Whether the pixels already have the reflectance offset applied (`earthsearch:boa_offset_applied`).
    var isOffsetApplied: Bool?
    /// The candidate assets for each band name (and `scl`), best first.
    var assetBands: [String: [AssetBand]]

    static func isItem(_ json: Json) -> Bool {
        json["type"]?.string == "Feature" && json["assets"]?.members != nil
    }

    private static func hasBands(_ assetBands: [String: [AssetBand]]) -> Bool {
        assetBands.keys.contains { $0 != BandFileName.classification }
    }

    init(about: Acquisition, isOffsetApplied: Bool?, assetBands: [String: [AssetBand]]) {
        self.about = about
        self.isOffsetApplied = isOffsetApplied
        self.assetBands = assetBands
    }

    /// - Throws: `SceneError` when it is not a STAC item, or it offers no band that is known or wanted.
    init(_ json: Json, called name: String, _ readOptions: ReadOptions = ReadOptions()) throws {
        guard Self.isItem(json), let assets = json["assets"]?.members else {
            throw SceneError(
                "cannot read \(name.onOneLine): it is not a STAC item (a Feature with assets); "
                    + "give an item or a folder of bands")
        }
        let bands = ItemBands(assets)
        let candidates = readOptions.product.map { [$0] } ?? Self.matchingProfiles(json)
        let product = candidates.first {
            readOptions.product != nil || Self.hasBands(bands.assetBands(of: $0))
        }
        about = Self.acquisition(json, of: product?.sensor ?? Self.sensor(json), called: name)
        if let product {
            if product.isProfileDefined {
                about.datatake = nil
                about.level = nil
            }
            about.describe(as: product, product.files.match(about.id))
            about.evidence = readOptions.product == nil ? .metadata : .request
        } else if about.sensor == .landsat {
            about.product = Self.landsat(json)
        }
        isOffsetApplied =
            json["properties"]?[
                first: "earthsearch:boa_offset_applied", "sentinel2:boa_offset_applied",
                "sentinel:boa_offset_applied"]?.bool
        // Band codes are ambiguous if the Landsat generation is unknown. Items usually have common names too.
        let profile = about.profile
        assetBands = bands.assetBands(of: profile, byCodes: about.product != nil || about.sensor != .landsat)
        let taken = Set(assetBands.values.joined().map { "\($0.assetKey) \($0.number)" })
        for (word, namedAssets) in bands.assetBands(readOptions)
        where assetBands[word] == nil && (profile.band(word) == nil || profile == .plain) {
            if readOptions.identifiers != nil
                || !taken.contains("\(namedAssets[0].assetKey) \(namedAssets[0].number)")
            {
                assetBands[word] = namedAssets
            }
        }
        about.properties = readOptions.filter.map { Self.properties(of: json, $0.names) }
        if readOptions.needsItemProperties { about.itemProperties = Self.scalarProperties(of: json) }
        if readOptions.keepsProperties {
            about.properties = Self.properties(of: json, nil).merging(about.properties ?? [:]) { $1 }
        }
        if about.level == nil, profile == .sentinel2, assetBands[BandFileName.classification] != nil {
            about.level = "L2A"
        }
        if !Self.hasBands(assetBands),
            readOptions.filter.map({ $0.holds(for: about.properties ?? [:]) == true }) ?? true
        {
            throw SceneError(
                "cannot use the item \(about.id) in \(name.onOneLine): none of its assets has a known band "
                    + "name (\(bands.shownNames)); to use the values as stored, name the assets in `indices`"
                    + FormulaNames.inspectHint,
                isAboutBands: profile == .plain)
        }
    }

    /// How the band of this name is decoded, if it is a mask that the product's profile names.
    func mask(of band: String) -> Product.Mask? {
        guard band == BandFileName.classification, about.profile.isProfileDefined,
            let assetBand = assetBands[band]?.first
        else { return nil }
        return about.profile.mask(named: NameWords(assetBand.assetKey))
    }

    /// The best asset for each further mask that the product's profile names.
    var moreMasks: [(assetBand: AssetBand, mask: Product.Mask)] {
        var known = Set([mask(of: BandName.classification)])
        return (about.profile.isProfileDefined ? assetBands[BandName.classification] ?? [] : []).compactMap {
            assetBand in
            about.profile.mask(named: NameWords(assetBand.assetKey)).flatMap {
                known.insert($0).inserted ? (assetBand, $0) : nil
            }
        }
    }

    /// Returns the named properties of an item as filter values, or all properties if `names` is nil.
    package static func properties(of json: Json, _ names: [String]?) -> [String: ItemFilter.Value] {
        let members = json["properties"]
        return (names ?? members?.fields?.map(\.key) ?? []).reduce(into: [:]) { all, name in
            let nested = name.split(separator: ".").reduce(members) { $0?[String($1)] }
            let found =
                ["id", "collection", "bbox"].contains(name)
                ? json[name]
                : name == "datetime" ? members?[first: name, "start_datetime"] : members?[name] ?? nested
            all[name] = found.flatMap(ItemFilter.Value.init)
            if name == "geometry", let geometry = json[first: name] {
                all[name] = .text(String(decoding: geometry.text, as: UTF8.self))
            }
        }
    }

    /// Returns `Scene.itemProperties`. URLs are left out, because they may be signed.
    private static func scalarProperties(of json: Json) -> String {
        let members = (json["properties"]?.fields ?? []).filter { name, value in
            let isShortText = value.string.map { $0.utf8.count <= 200 && !$0.contains("://") } == true
            return name.allSatisfy { $0.isLetter || $0.isNumber || ":_-. ".contains($0) }
                && (isShortText || value.number?.isFinite == true || value.bool != nil)
        }
        let pairs = members.map { "\"\($0.key)\":\(String(decoding: $0.value.text, as: UTF8.self))" }
        return "{\(pairs.sorted().joined(separator: ","))}"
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

    /// Returns the profile-defined products that match an item's collection, platform or id.
    private static func matchingProfiles(_ json: Json) -> [Product] {
        Product.profileDefined.filter {
            isItemOf($0, json) || $0.sample == nil && $0.files.match(json["id"]?.string ?? "") != nil
        }
    }

    private static func isItemOf(_ product: Product, _ json: Json) -> Bool {
        product.collections.match(json["collection"]?.string ?? "") != nil
            || platforms(json).contains { product.platforms.match($0) != nil }
    }

    private static func platforms(_ json: Json) -> [String] {
        ["constellation", "platform"].compactMap { json["properties"]?[$0]?.string }
    }

    private static func sensor(_ json: Json) -> Scene.Sensor {
        if let product = ([.earthDaily] + Product.withBandCodes).first(where: { isItemOf($0, json) }) {
            return product.sensor
        }
        // An item without a platform is recognised by the product name in its id.
        guard platforms(json).isEmpty, let id = json["id"]?.string else { return .plain }
        return Product.ofOfficialName([id])?.sensor ?? .plain
    }

    /// Identifies an item's Landsat generation by its platform, instruments, id, bands and date.
    private static func landsat(_ json: Json) -> Product? {
        let properties = json["properties"]
        let instruments = (properties?["instruments"]?.array ?? []).compactMap(\.string)
        let texts: [String?] = [
            properties?["platform"]?.string, instruments.joined(separator: " "), json["id"]?.string,
        ]
        let year = properties?[first: "datetime", "start_datetime"]?.string.flatMap { Int($0.prefix(4)) }
        var candidates: Set<Product> = [.landsat7, .landsat8]
        let clues =
            texts.compactMap { $0 }.map { Product.named(in: $0, isLoose: true) }
            + [BandCodes((json["assets"]?.members ?? []).map(\.key), in: []).satellites]
            + [candidates.filter { satellite in year.map(satellite.years.contains) ?? false }]
        for clue in clues where !candidates.isDisjoint(with: clue) { candidates.formIntersection(clue) }
        return candidates.count == 1 ? candidates.first : nil
    }

    private static func tile(_ properties: Json?) -> String? {
        let written =
            properties?["s2:mgrs_tile"]?.string
            ?? properties?["grid:code"]?.string.flatMap {
                $0.hasPrefix("MGRS-") ? String($0.dropFirst(5)) : nil
            }
        guard let written else { return nil }
        // The tile may be written as `T33TWM`, as `33TWM`, or without its leading zero, as in `5QKB`.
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
        // The baseline may be `05.09`, `N0509` or, in version 1.2 of the STAC extension, a number.
        return names.lazy.compactMap { properties?[$0] }.compactMap { written in
            let text = written.string ?? ""
            return (written.number ?? Double(text) ?? ProductName(text).baseline).flatMap(
                Acquisition.baseline)
        }.first
    }

}
