import Mosaic

/// The bands in the assets of a STAC item, and what it calls them.
struct ItemBands {
    private struct Entry {
        let place: StacItem.Place
        /// The asset's key without the resolution and the format.
        let key: String
        /// The band's `name` and `common_name`, which for red edges is vague.
        let names: [String]
        /// How many bands the item describes in the asset.
        let count: Int
        let isRaster: Bool
    }

    private var entries: [Entry] = []

    init(_ assets: [(key: String, value: Json)]) {
        for (key, asset) in assets {
            guard let href = asset["href"]?.string, Self.isData(key, asset) else { continue }
            let described = asset[first: "bands", "eo:bands"]?.array ?? []
            let raster = asset["raster:bands"]?.array ?? asset["bands"]?.array ?? []
            let (base, suffix) = Self.splitKey(key)
            let isRaster =
                asset["type"]?.string?.hasPrefix("image/") == true
                || BandFileName.isRaster(SourceAddress.name(of: href))
            for number in 1...max(1, described.count) {
                let band = described.indices.contains(number - 1) ? described[number - 1] : nil
                let own = raster.indices.contains(number - 1) ? raster[number - 1] : nil
                let type = (own?["data_type"] ?? asset["data_type"])?.string ?? ""
                let place = StacItem.Place(
                    assetKey: key, href: href, number: number,
                    scale: (own?[first: "scale", "raster:scale"] ?? asset["raster:scale"])?.number,
                    offset: (own?[first: "offset", "raster:offset"] ?? asset["raster:offset"])?.number,
                    nodata: (own?["nodata"] ?? asset["nodata"])?.number, isFloat: type.hasPrefix("float"),
                    rank: suffix + (described.count > 1 ? 100_000 : 0))
                let names = [band?["name"]?.string, band?[first: "common_name", "eo:common_name"]?.string]
                entries.append(
                    Entry(
                        place: place, key: base, names: names.compactMap(\.self), count: described.count,
                        isRaster: isRaster))
            }
        }
    }

    /// The places of a product's bands and of its mask, best first.
    ///
    /// - Parameter byCodes: whether the product's codes of reflectance count, beside common names.
    func places(of product: Product, byCodes: Bool = true) -> [String: [StacItem.Place]] {
        var found: [String: [StacItem.Place]] = [:]
        for entry in entries {
            guard product.isDescribed else {
                if let name = Self.name(of: entry, product, byCodes) {
                    found[name, default: []].append(entry.place)
                }
                continue
            }
            for (name, number) in Self.bands(in: entry, of: product) {
                var place = entry.place
                place.number = number ?? place.number
                found[name, default: []].append(place)
            }
        }
        return found.mapValues { $0.sorted { ($0.rank, $0.assetKey) < ($1.rank, $1.assetKey) } }
    }

    /// The places of the bands that a request's words mean.
    func places(_ wishes: ReadingWishes) -> [String: [StacItem.Place]] {
        guard wishes.words?.isEmpty != true else { return [:] }
        let rasters = entries.filter(\.isRaster)
        let keys = rasters.map { NameWords($0.count > 1 ? $0.names.first ?? "" : $0.place.assetKey) }
        let names = wishes.words == nil ? [] : rasters.map { NameWords($0.names.first ?? "") }
        return wishes.places(among: keys).merging(wishes.places(among: names)) { byKey, _ in byKey }
            .mapValues { [rasters[$0].place] }
    }

    private static func name(of entry: Entry, _ product: Product, _ byCodes: Bool) -> String? {
        let isSingle = entry.count <= 1
        if isSingle,
            entry.key.lowercased() == BandName.classification || QualityFlags(naming: entry.key) != nil
        {
            return BandName.classification
        }
        return ((isSingle ? [entry.key] : []) + entry.names).lazy.compactMap { name in
            byCodes || product[name]?.isReflectance == false ? product.band(name) : Product.plain.band(name)
        }.first
    }

    /// Of a product that its profile alone describes; with their numbers where the item has none.
    private static func bands(in entry: Entry, of product: Product) -> [(String, Int?)] {
        let key = NameWords(entry.key)
        guard product.mask(named: key) == nil else {
            return entry.place.number == 1 ? [(BandName.classification, nil)] : []
        }
        guard product.stack.isEmpty else {
            guard key.longest(of: product.stack, { [$0] }) != nil, entry.place.number == 1 else { return [] }
            return product.bands.compactMap { band in band.number.map { (band.name, $0) } }
        }
        let names = (entry.count <= 1 ? [key] : []) + entry.names.map(NameWords.init)
        return names.lazy.compactMap { $0.longest(of: product.bands, \.names)?.thing.name }.prefix(1).map {
            ($0, nil)
        }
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
}
