import Mosaic

/// Which band a file holds, by its name: `B04.tif`, `T33UUU_20170216T102101_B04.jp2`, `red.tif`,
/// `LC08_…_SR_B4.TIF`, `…_SCL_20m.jp2`.
struct BandFileName: Equatable {
    /// The name that stands for the scene classification beside the common band names.
    static let classification = BandName.classification

    /// A common band name, or `scl`.
    var band: String
    /// Metres, where the name says so (`_20m`), or its folder (`R20m/`).
    var resolution: Int?
    /// The name without band and resolution; files of one scene share it.
    var prefix: String
    /// Theia's products have each band twice: `FRE`, corrected for slopes, and `SRE`, not corrected.
    var correction: String?
    /// Whether a file manager or a browser marked it as a second copy: `B04 (1).tif`.
    var isCopy = false

    /// Metres a pixel: a coarser copy always says so.
    var metres: Int { resolution ?? 10 }

    /// Tile and times as the name has them; nil for a name without. Files of one scene have the same.
    var stamp: String? {
        let marks = prefix.split(separator: "_").filter {
            $0.wholeMatch(of: compiled(/T[0-9]{2}[A-Z]{3}|[0-9]{8}(T[0-9]{6})?/)) != nil
        }
        return marks.isEmpty ? nil : marks.joined(separator: "_")
    }

    /// nil when the name holds no band of that sensor.
    ///
    /// - Parameter satellite: which Landsat counts the bands, where the file's own name does not say it.
    init?(_ fileName: String, sensor: Scene.Sensor, satellite: Product? = nil) {
        var stem = Self.stem(fileName)
        if stem.hasSuffix(")") || stem.hasSuffix("opy"),
            let mark = stem.firstMatch(of: compiled(/(?: - Copy| copy)?(?: ?\([0-9]+\))?$/)), !mark.0.isEmpty
        {
            isCopy = true
            stem.removeSubrange(mark.range)
        }
        var tokens = stem.split(whereSeparator: { "_-. ".contains($0) }).map { String($0) }
        if let mask = Product.Mask.ending(stem) {
            band = Self.classification
            // As the names of the scene's reflectance without their band.
            prefix = tokens.dropLast(mask.id?.hasPrefix("fmask") == true ? 1 : 2).joined(separator: "_")
            return
        }
        let code = tokens.suffix(2).joined(separator: "_")
        if sensor == .landsat, code.uppercased().hasPrefix("ST_"),
            let own = Product.landsat8[code] ?? Product.landsat7[code]
        {
            (band, prefix) = (own.name, (tokens.dropLast(2) + ["SR"]).joined(separator: "_"))
            return
        }
        let isMask = tokens.contains {
            ["MSK", "MASK", "QA", "DETFOO", "QUALIT", "ST"].contains($0.uppercased())
        }
        guard !isMask else { return nil }
        if let last = tokens.last, last.hasSuffix("m"),
            let match = last.wholeMatch(of: compiled(/([0-9]{2})m/)),
            let metres = Int(match.1)
        {
            resolution = metres
            tokens.removeLast()
        }
        let named = Product.named(in: stem)
        let own = named.count == 1 && named != [.sentinel2] ? named.first : satellite
        guard let (found, index) = Self.find(in: tokens, sensor: sensor, satellite: own) else { return nil }
        band = found
        if resolution == nil {
            resolution = fileName.split(separator: "/").dropLast().last.flatMap {
                Self.resolution(ofFolder: $0)
            }
        }
        tokens.remove(at: index)
        if let place = tokens.firstIndex(where: { ["FRE", "SRE"].contains($0) }) {
            correction = tokens.remove(at: place)
        }
        prefix = tokens.joined(separator: "_")
    }

    /// 20 for `R20m`; nil for other names.
    static func resolution(ofFolder name: some StringProtocol) -> Int? {
        guard name.first == "R" else { return nil }
        return String(name).wholeMatch(of: compiled(/R([0-9]{2})m/)).flatMap { Int($0.1) }
    }

    private static func find(
        in tokens: [String], sensor: Scene.Sensor, satellite: Product?
    ) -> (String, Int)? {
        for index in tokens.indices.reversed() {
            let token = tokens[index]
            // Which of the red edges it is, nobody says.
            if index + 1 < tokens.count, tokens[index + 1].lowercased() == "edge" { continue }
            if sensor == .sentinel2, token.uppercased() == "SCL" { return (classification, index) }
            if sensor == .landsat {
                let isReflectance = index > 0 && tokens[index - 1].uppercased() == "SR"
                if let band = landsat(token, isReflectance: isReflectance, satellite) { return (band, index) }
            } else if let band = (sensor == .sentinel2 ? Product.sentinel2 : .plain).band(token) {
                return (band, index)
            }
        }
        return nil
    }

    /// Landsat's level 1 has `B4`; only `SR_B4`, and in Collection 1 `sr_band4` or `SRB4`, is reflectance.
    private static func landsat(_ token: String, isReflectance: Bool, _ satellite: Product?) -> String? {
        if BandName.common.contains(token.lowercased()) { return token.lowercased() }
        let code = BandCodes.words(isReflectance ? "SR_\(token)" : token).first { $0.hasPrefix("SR_B") }
        return code.flatMap { satellite?.band($0) }
    }

    /// Whether a name ends like a raster's.
    static func isRaster(_ name: String) -> Bool {
        ["tif", "tiff", "jp2", "j2k", "img", "vrt", "dat", "bil"].contains(
            name.split(separator: ".").last?.lowercased() ?? "") && name.contains(".")
    }

    static func stem(_ name: String) -> String {
        let file = name.split(separator: "/").last.map { String($0) } ?? name
        guard let dot = file.lastIndex(of: "."), isRaster(file) else { return file }
        return String(file[..<dot])
    }
}
