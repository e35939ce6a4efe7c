import Mosaic

/// Whose numbers the names of bands have: `B4` is red on Sentinel-2 and on Landsat 8, and near infrared on
/// Landsat 5 (USGS, Landsat Collection 2 band designations).
enum Satellite: String, CaseIterable {
    case sentinel2
    /// Landsat 4, 5 and 7.
    case landsat7
    /// Landsat 8 and 9.
    case landsat8

    /// What messages call it.
    var title: String {
        switch self {
        case .sentinel2: "Sentinel-2"
        case .landsat7: "Landsat 4 to 7"
        case .landsat8: "Landsat 8 and 9"
        }
    }

    var sensor: Scene.Sensor { self == .sentinel2 ? .sentinel2 : .landsat }

    /// The common name of a band by its code (`B04`, `SR_B4`) or by a common name.
    func band(_ code: String) -> String? {
        switch self {
        case .sentinel2: return BandName.common(code, sensor: .sentinel2)
        case .landsat8: return BandName.common(code, sensor: .landsat)
        case .landsat7:
            let bands = [
                "B1": "blue", "B2": "green", "B3": "red", "B4": "nir", "B5": "swir16", "B7": "swir22",
            ]
            let upper = code.uppercased()
            return bands[upper.hasPrefix("SR_") ? String(upper.dropFirst(3)) : upper]
                ?? BandName.common(code, sensor: .plain)
        }
    }

    /// The satellites that a name speaks of: `LE07_L2SP_…`, `T33TWM_…`, `landsat8.tif`, `Sentinel-2`.
    ///
    /// - Parameter isLoose: also take short words, such as `etm` and `l8`, which say little far up.
    static func named(in name: String, isLoose: Bool = false) -> Set<Satellite> {
        var found: Set<Satellite> = []
        var isLandsat = false
        var last = ""
        for token in name.lowercased().split(whereSeparator: { !$0.isLetter && !$0.isNumber }) {
            let word = ["sentinel", "landsat"].contains(last) ? last + token : String(token)
            last = String(token)
            if word.wholeMatch(of: compiled(/s2[a-d]|sentinel2[a-d]?|t[0-9]{2}[a-z]{3}/)) != nil {
                found.insert(.sentinel2)
            } else if word.wholeMatch(
                of: compiled(/l[cot]0[89]|l[cot][89][0-9]{13}[a-z]{3}[0-9]{2}|landsat[89]/))
                != nil
            {
                found.insert(.landsat8)
            } else if word.wholeMatch(
                of: compiled(/l[et]0[457]|l[et][457][0-9]{13}[a-z]{3}[0-9]{2}|landsat[457]/))
                != nil
            {
                found.insert(.landsat7)
            } else if isLoose, let satellite = looseWords[word] {
                found.insert(satellite)
            }
            isLandsat = isLandsat || word.hasPrefix("landsat")
        }
        return found.isEmpty && isLandsat ? [.landsat7, .landsat8] : found
    }

    /// The satellite of the product of reflectance whose name one of these is; nil when none is.
    static func ofProduct(_ names: [String]) -> Satellite? {
        names.first { $0.firstMatch(of: compiled(/^(?:S2[A-D]_MSIL(?:1C|2A)|L[CET]0[4-9]_L2S[PR])_/)) != nil }
            .flatMap { named(in: $0).first }
    }

    private static let looseWords: [String: Satellite] = [
        "s2": .sentinel2, "l8": .landsat8, "l9": .landsat8, "oli": .landsat8, "l4": .landsat7,
        "l5": .landsat7, "l7": .landsat7, "tm": .landsat7, "etm": .landsat7,
    ]

    /// The years in which it took pictures.
    var years: ClosedRange<Int> {
        switch self {
        case .sentinel2: 2015...9999
        case .landsat7: 1982...2024
        case .landsat8: 2013...9999
        }
    }
}
