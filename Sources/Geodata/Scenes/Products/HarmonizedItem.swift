import Mosaic

/// An item of NASA's Harmonized Landsat and Sentinel-2. Catalogues call its bands by their codes alone, and
/// tell no platform or that of the satellite, whose samples mean something else.
enum HarmonizedItem {
    case landsat, sentinel2

    /// nil for an item of anything else, by its id and its collection: `HLS.L30.T33TWM…`, `HLSS30_2.0`,
    /// `hls2-l30`.
    init?(_ item: Json) {
        for text in [item["id"]?.string, item["collection"]?.string].compactMap(\.self)
        where text.prefix(3).lowercased() == "hls" {
            switch text.dropFirst(3).uppercased().drop(while: { !$0.isLetter }).prefix(3) {
            case "L30": self = .landsat
            case "S30": self = .sentinel2
            default: continue
            }
            return
        }
        return nil
    }

    /// The common name of a band by its code: NASA counts Landsat's bands as Landsat does, and writes them as
    /// Sentinel-2's.
    func band(_ code: String) -> String? {
        guard self == .landsat else { return BandName.common(code, sensor: .sentinel2) }
        let number = code.uppercased().wholeMatch(of: compiled(/B0?([1-7])/))
        return number.map { "B\($0.1)" }.flatMap(Satellite.landsat8.band)
            ?? BandName.common(code, sensor: .plain)
    }
}
