import Basics
import Files
import Products
import Requests

/// Lists the bands in the assets of a STAC item, and matches them to the names in profiles and formulas.
struct ItemBands {
    private struct Entry {
        let assetBand: StacItem.AssetBand
        /// The asset's key without the resolution and the format.
        let key: String
        /// The band's `name` and `common_name`. The latter does not distinguish the red-edge bands.
        let names: [String]
        /// How many bands the item describes in the asset.
        let count: Int
        let isRaster: Bool

        /// The band's name if no product profile defines it.
        var fallbackName: String {
            count > 1 ? names.first ?? "\(assetBand.assetKey)_b\(assetBand.number)" : assetBand.assetKey
        }
    }

    private var entries: [Entry] = []

    init(_ assets: [(key: String, value: Json)]) {
        for (key, asset) in assets {
            guard let href = asset["href"]?.string, Self.isData(key, asset) else { continue }
            let described = asset[first: "bands", "eo:bands"]?.array ?? []
            let raster = asset["raster:bands"]?.array ?? asset["bands"]?.array ?? []
            let (base, suffix) = Self.splitKey(key)
            let type = asset["type"]?.string ?? ""
            let isCube =
                type.containsBytes(of: "zarr") || type.containsBytes(of: "netcdf")
                || type.isEmpty && CubeAddress.isCube(href)
            let isRaster =
                isCube || asset["type"]?.string?.hasPrefix("image/") == true
                || BandFileName.isRaster(SourceAddress.name(of: href))
            for number in 1...max(1, described.count) {
                let band = described.indices.contains(number - 1) ? described[number - 1] : nil
                let rasterBand = raster.indices.contains(number - 1) ? raster[number - 1] : nil
                let type = (rasterBand?["data_type"] ?? asset["data_type"])?.string ?? ""
                var assetBand = StacItem.AssetBand(
                    assetKey: key, href: href, number: number,
                    facts: BandFacts(item: [rasterBand, band, asset].compactMap(\.self)),
                    isFloat: type.hasPrefix("float"),
                    rank: suffix + (described.count > 1 ? 100_000 : 0), isWholeFile: described.isEmpty)
                let names = [band?["name"]?.string, band?[first: "common_name", "eo:common_name"]?.string]
                if isCube {
                    // A GeoTIFF of the same band is read faster.
                    (assetBand.variable, assetBand.rank) = (
                        described.count > 1 ? names[0] ?? "" : "", assetBand.rank + 200_000
                    )
                }
                entries.append(
                    Entry(
                        assetBand: assetBand, key: base, names: names.compactMap(\.self),
                        count: described.count,
                        isRaster: isRaster))
            }
            for (name, _) in asset["cube:variables"]?.members ?? []
            where isCube && described.isEmpty && name != key {
                let assetBand = StacItem.AssetBand(
                    assetKey: key, href: href, number: 1, facts: BandFacts(), isFloat: false, rank: 400_000,
                    variable: name)
                entries.append(
                    Entry(assetBand: assetBand, key: base, names: [name], count: 2, isRaster: true))
            }
        }
    }

    /// Returns the assets that hold each of a product's bands and its mask, best first.
    ///
    /// - Parameter byCodes: whether to match the product's band codes, such as `B4`, besides common names.
    func assetBands(of product: Product, byCodes: Bool = true) -> [String: [StacItem.AssetBand]] {
        var found: [String: [StacItem.AssetBand]] = [:]
        for entry in entries {
            guard product.isProfileDefined else {
                if let name = Self.name(of: entry, product, byCodes) {
                    found[name, default: []].append(entry.assetBand)
                }
                continue
            }
            for (name, number) in Self.bands(in: entry, of: product) {
                var assetBand = entry.assetBand
                assetBand.number = number ?? assetBand.number
                if number != nil || name == BandName.classification { assetBand.isWholeFile = false }
                // An asset key that equals a name of the band ranks before one that only contains it.
                if product[NameWords(entry.key).identifier] == nil { assetBand.rank += 1 }
                found[name, default: []].append(assetBand)
            }
        }
        return found.mapValues { $0.sorted { ($0.rank, $0.assetKey) < ($1.rank, $1.assetKey) } }
    }

    /// Returns the assets that hold the bands named in the request's formulas.
    func assetBands(_ readOptions: ReadOptions) -> [String: [StacItem.AssetBand]] {
        guard readOptions.identifiers?.isEmpty != true else { return [:] }
        let rasters = entries.filter(\.isRaster)
        let others =
            readOptions.identifiers == nil ? [] : [rasters.map(\.names.first), rasters.map(\.names.last)]
        var found: [String: [StacItem.AssetBand]] = [:]
        for names in [rasters.map(\.fallbackName)] + others.map({ $0.map { $0 ?? "" } }) {
            found.merge(
                readOptions.bandIndices(among: names.map(NameWords.init)).mapValues {
                    [rasters[$0].assetBand]
                }
            ) {
                known, _ in known
            }
        }
        // `image_b48` is a band of the asset `image`, and `b48` one of the asset with most bands.
        for identifier in readOptions.identifiers ?? [] where found[identifier] == nil {
            guard let match = identifier.wholeMatch(of: compiled(/(?:(.+)_)?b([1-9][0-9]{0,3})/)),
                let number = Int(match.2)
            else { continue }
            let candidates = rasters.filter { entry in
                match.1.map { NameWords(entry.assetBand.assetKey).identifier == $0 }
                    ?? (entry.names.isEmpty && (entry.count > 1 || rasters.count == 1))
            }
            guard
                var assetBand = candidates.filter({ $0.assetBand.number == number || $0.count == 0 }).max(
                    by: {
                        $0.count < $1.count
                    })?.assetBand
            else { continue }
            assetBand.number = number
            assetBand.isWholeFile = false
            found[identifier] = [assetBand]
        }
        return found
    }

    /// The first few band names that formulas may use, for error messages.
    var shownNames: String {
        let identifiers = entries.filter(\.isRaster).map { NameWords($0.fallbackName).identifier }.filter {
            FormulaNames.isBand($0) && $0 != BandName.classification
        }
        guard !identifiers.isEmpty else { return "no asset is a GeoTIFF, JPEG 2000, NetCDF or Zarr" }
        return identifiers.prefix(12).map(FormulaNames.quotedIfNeeded).joined(separator: ", ")
            + (identifiers.count > 12 ? ", …" : "")
    }

    private static func name(of entry: Entry, _ product: Product, _ byCodes: Bool) -> String? {
        let isSingle = entry.count <= 1
        if isSingle,
            entry.key.lowercased() == BandName.classification
                || Product.Mask.matchingSuffix(of: entry.key) != nil
        {
            return BandName.classification
        }
        return ((isSingle ? [entry.key] : []) + entry.names).lazy.compactMap { name in
            byCodes || product[name]?.isReflectance == false ? product.band(name) : Product.plain.band(name)
        }.first
    }

    /// Returns the profile's bands in an asset, with their band numbers if the item does not give them.
    private static func bands(in entry: Entry, of product: Product) -> [(String, Int?)] {
        let key = NameWords(entry.key)
        guard product.mask(named: key) == nil else {
            return entry.assetBand.number == 1 ? [(BandName.classification, nil)] : []
        }
        guard product.stack.isEmpty else {
            guard key.longest(of: product.stack, { [$0] }) != nil, entry.assetBand.number == 1 else {
                return []
            }
            return product.bands.compactMap { band in band.number.map { (band.name, $0) } }
        }
        let names = (entry.count <= 1 ? [key] : []) + entry.names.map(NameWords.init)
        return names.lazy.compactMap { name in
            name.longest(of: product.bands, \.names).flatMap {
                name.isQualified($0.range) ? nil : $0.thing.name
            }
        }.prefix(1).map {
            ($0, nil)
        }
    }

    /// Returns false for visual images, previews and metadata.
    private static func isData(_ key: String, _ asset: Json) -> Bool {
        let roles = (asset["roles"]?.array ?? []).compactMap { $0.string?.lowercased() }
        let otherRoles = ["visual", "thumbnail", "overview", "metadata", "tiles"]
        guard !roles.contains(where: otherRoles.contains) else { return false }
        let name = key.lowercased()
        return !["visual", "preview", "thumbnail", "tci", "rendered"].contains(where: name.hasPrefix)
    }

    /// Splits an asset key into its base and a rank for its suffix: `red_20m` gives 20, and `red-jp2` 10000.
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
