import Basics
package import Requests

/// Parses a file name to find which band the file holds. Examples are `B04.tif`, `red.tif`,
/// `T33UUU_20170216T102101_B04.jp2`, `LC08_…_SR_B4.TIF` and `…_SCL_20m.jp2`.
package struct BandFileName: Equatable {
    /// The band name of the scene classification layer (SCL).
    package static let classification = BandName.classification

    /// A common band name, or `scl`.
    package var band: String
    /// The pixel size in metres, if the file name (`_20m`) or its folder (`R20m/`) states it.
    package var resolution: Int?
    /// The name without band and resolution; files of one scene share it.
    package var prefix: String
    /// Theia's products have each band twice: `FRE`, corrected for slopes, and `SRE`, not corrected.
    package var correction: String?
    /// Whether a file manager or a browser marked the file as a duplicate: `B04 (1).tif`.
    package var isCopy = false

    /// The pixel size in metres. The default is 10, because coarser files always state theirs.
    package var metres: Int { resolution ?? 10 }

    /// The tile and timestamps in the name, if any. All files of a scene share them.
    package var stamp: String? {
        let marks = prefix.split(separator: "_").filter {
            $0.wholeMatch(of: compiled(/T[0-9]{2}[A-Z]{3}|[0-9]{8}(T[0-9]{6})?/)) != nil
        }
        return marks.isEmpty ? nil : marks.joined(separator: "_")
    }

    /// Returns nil if the name contains no band of the sensor.
    ///
    /// - Parameter satellite: the Landsat whose band numbering applies if the file name does not state one.
    package init?(_ fileName: String, sensor: Scene.Sensor, satellite: Product? = nil) {
        var stem = Self.stem(fileName)
        if stem.hasSuffix(")") || stem.hasSuffix("opy"),
            let mark = stem.firstMatch(of: compiled(/(?: - Copy| copy)?(?: ?\([0-9]+\))?$/)), !mark.0.isEmpty
        {
            isCopy = true
            stem.removeSubrange(mark.range)
        }
        var tokens = stem.split(whereSeparator: { "_-. ".contains($0) }).map { String($0) }
        if let mask = Product.Mask.matchingSuffix(of: stem) {
            band = Self.classification
            // The prefix must match that of the scene's reflectance files.
            prefix = tokens.dropLast(mask.id?.hasPrefix("fmask") == true ? 1 : 2).joined(separator: "_")
            return
        }
        let code = tokens.suffix(2).joined(separator: "_")
        if sensor == .landsat, code.uppercased().hasPrefix("ST_"),
            let thermal = Product.landsat8[code] ?? Product.landsat7[code]
        {
            band = thermal.name
            prefix = (tokens.dropLast(2) + ["SR"]).joined(separator: "_")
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
        let product = named.count == 1 && named != [.sentinel2] ? named.first : satellite
        guard let (found, index) = Self.find(in: tokens, sensor: sensor, satellite: product) else {
            return nil
        }
        band = found
        if resolution == nil {
            resolution = fileName.split(separator: "/").dropLast().last.flatMap {
                Self.resolution(ofFolder: $0)
            }
        }
        tokens.remove(at: index)
        if let correctionIndex = tokens.firstIndex(where: { ["FRE", "SRE"].contains($0) }) {
            correction = tokens.remove(at: correctionIndex)
        }
        prefix = tokens.joined(separator: "_")
    }

    /// Returns the pixel size in a folder name, such as 20 for `R20m`, or nil for other names.
    package static func resolution(ofFolder name: some StringProtocol) -> Int? {
        guard name.first == "R" else { return nil }
        return String(name).wholeMatch(of: compiled(/R([0-9]{2})m/)).flatMap { Int($0.1) }
    }

    private static func find(
        in tokens: [String], sensor: Scene.Sensor, satellite: Product?
    ) -> (String, Int)? {
        for index in tokens.indices.reversed() {
            let token = tokens[index]
            // "Red edge" does not say which of the red-edge bands is meant.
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
        let code = BandCodes.tokens(isReflectance ? "SR_\(token)" : token).first { $0.hasPrefix("SR_B") }
        return code.flatMap { satellite?.band($0) }
    }

    /// Returns whether a name has the extension of a raster format.
    package static func isRaster(_ name: String) -> Bool {
        ["tif", "tiff", "jp2", "j2k", "img", "vrt", "dat", "bil"].contains(
            name.split(separator: ".").last?.lowercased() ?? "") && name.contains(".")
    }

    package static func stem(_ name: String) -> String {
        let file = name.split(separator: "/").last.map { String($0) } ?? name
        guard let dot = file.lastIndex(of: "."), isRaster(file) else { return file }
        return String(file[..<dot])
    }
}
