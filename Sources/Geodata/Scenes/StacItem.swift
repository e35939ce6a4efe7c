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
        var scale: Double?
        var offset: Double?
        var isFloat: Bool
        /// Better places come first: single bands, then no suffix (`red` before `red_20m` before `red-jp2`).
        var rank: Int
    }

    var about: Acquisition
    /// `earthsearch:boa_offset_applied`.
    var isOffsetApplied: Bool?
    /// Places by common band name (and `scl`), best first.
    var places: [String: [Place]]

    /// Whether a JSON document is an item at all.
    static func isItem(_ json: Json) -> Bool {
        json["type"]?.string == "Feature" && json["assets"]?.members != nil
    }

    /// Whether a JSON document is an item with a spectral band that has a known name.
    static func hasBands(_ json: Json) -> Bool {
        guard isItem(json), let assets = json["assets"]?.members else { return false }
        return hasBands(places(assets, named: bandNames(json)))
    }

    private static func hasBands(_ places: [String: [Place]]) -> Bool {
        places.keys.contains { $0 != BandFileName.classification }
    }

    /// An item of which this much was kept.
    init(about: Acquisition, isOffsetApplied: Bool?, places: [String: [Place]]) {
        (self.about, self.isOffsetApplied, self.places) = (about, isOffsetApplied, places)
    }

    /// - Throws: `SceneError` when it is no item, or it offers no band that has a name.
    init(_ json: Json, called name: String) throws {
        guard Self.isItem(json), let assets = json["assets"]?.members else {
            throw SceneError(
                "cannot read \(name.onOneLine): it is not a STAC item (a Feature with assets); "
                    + "give an item or a folder of bands")
        }
        let properties = json["properties"]
        about = Self.acquisition(json, called: name)
        about.satellite = about.sensor == .landsat ? Self.landsat(json) : nil
        isOffsetApplied =
            properties?[
                first: "earthsearch:boa_offset_applied", "sentinel2:boa_offset_applied",
                "sentinel:boa_offset_applied"]?.bool
        // NASA has taken the offset out.
        if isOffsetApplied == nil, HarmonizedItem(json) != nil { isOffsetApplied = true }
        places = Self.places(assets, named: Self.bandNames(json))
        if about.level == nil, about.sensor == .sentinel2, places[BandFileName.classification] != nil {
            about.level = "L2A"
        }
        if !Self.hasBands(places) {
            throw SceneError(
                "cannot use the item \(about.id) in \(name.onOneLine): none of its assets has a "
                    + "known band name "
                    + "(\(assets.prefix(8).map { $0.key.onOneLine }.joined(separator: ", ")))")
        }
    }

    private static func acquisition(_ json: Json, called name: String) -> Acquisition {
        let properties = json["properties"]
        let id = json["id"]?.string.map { $0.onOneLine } ?? SourceAddress.name(of: name)
        var about = Acquisition(id: id, sensor: sensor(json))
        let product = ProductName(
            properties?[
                first: "s2:product_uri", "sentinel2:product_title", "s2:product_title",
                "sentinel:product_id"]?.string
                ?? (about.sensor == .sentinel2 ? id : ""))
        let type = properties?[first: "s2:product_type", "sentinel2:product_type"]?.string ?? ""
        about.level = type.hasSuffix("1C") ? "L1C" : type.hasSuffix("2A") ? "L2A" : product.level
        if about.level == nil { about.level = properties?["landsat:correction"]?.string?.onOneLine }
        about.acquired = properties?[first: "datetime", "start_datetime"]?.string.flatMap(Timestamp.seconds)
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

    private static func sensor(_ json: Json) -> Scene.Sensor {
        // Landsat's samples are made to be like Sentinel-2's there.
        if HarmonizedItem(json) != nil { return .sentinel2 }
        let properties = json["properties"]
        let name = json["collection"]?.string?.lowercased() ?? ""
        if name.hasPrefix("ai-ready-mosaics") { return .earthDaily }
        let platform = [properties?["constellation"]?.string, properties?["platform"]?.string]
            .compactMap { $0?.lowercased() }.joined(separator: " ").replacing(" ", with: "-")
        if name.hasPrefix("sentinel-2") || name.hasPrefix("sentinel-s2") || platform.contains("sentinel-2") {
            return .sentinel2
        }
        if name.hasPrefix("landsat") || platform.contains("landsat") { return .landsat }
        // Items that tell no platform are called as the product is.
        guard platform.isEmpty, let id = json["id"]?.string else { return .plain }
        return Satellite.ofProduct([id])?.sensor ?? .plain
    }

    /// The common names of the item's bands. Codes of an unknown Landsat tell nothing; items usually give the
    /// common names besides.
    private static func bandNames(_ json: Json) -> (String) -> String? {
        if let harmonized = HarmonizedItem(json) { return harmonized.band }
        let sensor = sensor(json)
        guard sensor == .landsat else { return { BandName.common($0, sensor: sensor) } }
        let satellite = landsat(json)
        return { satellite?.band($0) ?? BandName.common($0, sensor: .plain) }
    }

    /// Which Landsat an item is of, by its platform, instruments and id, its bands and its date.
    private static func landsat(_ json: Json) -> Satellite? {
        let properties = json["properties"]
        let instruments = (properties?["instruments"]?.array ?? []).compactMap(\.string)
        let texts: [String?] = [
            properties?["platform"]?.string, instruments.joined(separator: " "), json["id"]?.string,
        ]
        let year = properties?[first: "datetime", "start_datetime"]?.string.flatMap { Int($0.prefix(4)) }
        var left: Set<Satellite> = [.landsat7, .landsat8]
        let clues =
            texts.compactMap { $0 }.map { Satellite.named(in: $0, isLoose: true) }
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

    private static func places(
        _ assets: [(key: String, value: Json)], named common: (String) -> String?
    ) -> [String: [Place]] {
        var result: [String: [Place]] = [:]
        for (key, asset) in assets {
            guard let href = asset["href"]?.string, isData(key, asset) else { continue }
            let described = asset[first: "bands", "eo:bands"]?.array ?? []
            let raster = asset["raster:bands"]?.array ?? asset["bands"]?.array ?? []
            let (base, suffix) = splitKey(key)
            for number in 1...max(1, described.count) {
                let band = described.indices.contains(number - 1) ? described[number - 1] : nil
                let own = raster.indices.contains(number - 1) ? raster[number - 1] : nil
                guard let name = bandName(base, band, isSingle: described.count <= 1, common) else {
                    continue
                }
                let type = (own?["data_type"] ?? asset["data_type"])?.string ?? ""
                result[name, default: []].append(
                    Place(
                        assetKey: key, href: href, number: number,
                        scale: (own?[first: "scale", "raster:scale"] ?? asset["raster:scale"])?.number,
                        offset: (own?[first: "offset", "raster:offset"] ?? asset["raster:offset"])?.number,
                        isFloat: type.hasPrefix("float"), rank: suffix + (described.count > 1 ? 100_000 : 0)))
            }
        }
        return result.mapValues { $0.sorted { ($0.rank, $0.assetKey) < ($1.rank, $1.assetKey) } }
    }

    /// Pictures, previews and metadata are no bands.
    private static func isData(_ key: String, _ asset: Json) -> Bool {
        let roles = (asset["roles"]?.array ?? []).compactMap { $0.string?.lowercased() }
        let pictures = ["visual", "thumbnail", "overview", "metadata", "tiles"]
        guard !roles.contains(where: pictures.contains) else { return false }
        let name = key.lowercased()
        return !["visual", "preview", "thumbnail", "tci", "rendered"].contains(where: name.hasPrefix)
    }

    /// `red_20m` → (`red`, 20); `red-jp2` → (`red`, 10000): the suffix as a rank.
    private static func splitKey(_ key: String) -> (base: String, rank: Int) {
        var base = key
        var rank = 0
        if base.lowercased().hasSuffix("-jp2") {
            base = String(base.dropLast(4))
            rank += 10_000
        }
        let digits = base.dropLast().suffix(2)
        if base.utf8.count > 4, base.hasSuffix("m"), base.dropLast(3).hasSuffix("_"),
            digits.utf8.allSatisfy({ (48...57).contains($0) }), let metres = Int(digits)
        {
            base = String(base.dropLast(4))
            rank += metres
        }
        return (base, rank)
    }

    /// The common name: by the asset's key, the band's name, or its `common_name`, which for red edges is
    /// vague.
    private static func bandName(
        _ key: String, _ band: Json?, isSingle: Bool, _ common: (String) -> String?
    ) -> String? {
        if isSingle {
            if key.lowercased() == BandFileName.classification || QualityFlags(naming: key) != nil {
                return BandFileName.classification
            }
            if let name = common(key) { return name }
        }
        let names = [band?["name"]?.string, band?[first: "common_name", "eo:common_name"]?.string]
        return names.compactMap { $0.flatMap(common) }.first
    }
}
