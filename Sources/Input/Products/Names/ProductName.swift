/// Parses the name of a Sentinel-2 product, granule, data strip or datatake, in ESA's old or new convention
/// ("Sentinel-2 Products Specification Document", section 3.4).
package struct ProductName: Equatable {
    /// The satellite, such as `S2A`.
    var satellite: String?
    /// `L1C` or `L2A`.
    package var level: String?
    /// The MGRS tile, such as `33TWM`.
    package var tile: String?
    /// The processing baseline, such as 5.09.
    package var baseline: Double?
    /// All timestamps in the name, such as `20230815T095031`, in order.
    package var times: [String] = []
    /// The beginning of the data strip, from `S20230815T095630`.
    package var strip: String?

    package init(_ name: String) {
        for token in name.split(whereSeparator: { $0 == "_" || $0 == "/" }) { read(token) }
    }

    /// Parses a file name, and fills gaps from its parent folders. For example, only the top folder has the
    /// baseline in `S2A_MSIL2A_…_N0509_….SAFE/GRANULE/…/IMG_DATA/R10m/T33TWM_…_B04_10m.jp2`.
    ///
    /// - Parameter names: the path components, nearest first (`PathNames`).
    package init(nearest names: [String]) {
        self.init(names.first ?? "")
        for (index, above) in names.dropFirst().map({ ProductName($0) }).enumerated() {
            // Skip a folder that is named for another tile or day.
            let days = [times.first, above.times.first].compactMap { $0?.prefix(8) }
            guard tile == nil || above.tile == nil || tile == above.tile, Set(days).count < 2 else {
                continue
            }
            level = level ?? above.level
            tile = tile ?? above.tile
            // In a distant parent folder, `N0400` without a satellite may mean anything.
            guard index == 0 || above.satellite != nil else { continue }
            satellite = satellite ?? above.satellite
            baseline = baseline ?? above.baseline
            strip = strip ?? above.strip
            if times.isEmpty, above.satellite != nil { times = above.times }
        }
    }

    private mutating func read(_ token: Substring) {
        let bare = token.hasSuffix(".SAFE") ? token.dropLast(5) : token
        switch (Self.shape(bare), bare.first) {
        case ("A9A", "S") where bare.hasPrefix("S2"): satellite = satellite ?? String(bare)
        case ("AA9A", "G") where bare.hasPrefix("GS2"): satellite = satellite ?? String(bare.dropFirst())
        case ("AAAAAAAA9A", _) where bare.hasPrefix("SENTINEL2"):
            satellite = satellite ?? "S\(bare.dropFirst(8))"
        case ("A9A", "L"), ("AAAA9A", "M"):
            let name = bare.hasPrefix("MSI") ? bare.dropFirst(3) : bare
            if name == "L1C" || name == "L2A" { level = level ?? String(name) }
        case ("A99AAA", "T"): tile = String(bare.dropFirst())
        case ("A9999", "N"), ("A99.99", "N"):
            baseline = Double("\(bare.dropFirst().prefix(2)).\(bare.suffix(2))")
        case ("99999999A999999", _) where bare.dropFirst(8).first == "T": times.append(String(bare))
        case ("99999999-999999-999", _):
            times.append("\(bare.prefix(8))T\(bare.dropFirst(9).prefix(6))")  // as Theia writes them
        case ("A99999999A999999", "S") where bare.dropFirst(9).first == "T": strip = String(bare.dropFirst())
        default: break
        }
    }

    /// Returns a token's pattern, with 9 for each digit and A for each capital: `T33TWM` is `A99AAA`.
    /// Catalogues send thousands of names, and a regular expression for each pattern takes ten times as long.
    private static func shape(_ token: Substring) -> String {
        String(
            decoding: token.utf8.map { byte in
                switch byte {
                case 48...57: 57
                case 65...90: 65
                default: byte
                }
            }, as: UTF8.self)
    }

    /// The satellite and the start of the datatake, such as `S2A_20230815T095031`. All names of one
    /// acquisition share it, whatever their processing baseline.
    package var datatake: String? {
        guard let satellite, let first = times.first else { return nil }
        return "\(satellite)_\(first)"
    }
}
