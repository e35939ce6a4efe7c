/// Parses the title of a table column that may hold a coordinate, such as `Latitude (decimal degrees)`,
/// `location-long`, `Lat (°S)` or `GPSLatitudeRef`.
struct ColumnTitle {
    /// The component of a coordinate that the column holds.
    enum Part {
        case degrees, minutes, seconds, hemisphere
        /// A related value, such as the coordinate's error.
        case other
    }

    let axis: AngleText.Axis
    /// The title with the lowest rank is preferred: `latitude` before `y`.
    let rank: Int
    private(set) var part = Part.degrees
    /// Whether the title names only south or west, so that the values must be negated.
    private(set) var isNegated = false
    /// The remaining words of the title, such as `start` in `start_lat`.
    private(set) var qualifiers: [String] = []

    private static let latitudes = [
        "latitude", "lat", "latitud", "latitudine", "breitengrad", "geographischebreite", "breite", "y",
    ]
    private static let longitudes = [
        "longitude", "lon", "lng", "long", "longitud", "longitudine", "laengengrad", "längengrad",
        "geographischelänge", "länge", "x",
    ]
    private static let fillers: Set<String> = [
        "gps", "decimal", "dec", "point", "location", "degrees", "degree", "deg", "d", "dd", "dms", "ddm",
        "wgs", "epsg", "coordinate", "coordinates", "coord", "in", "grad", "dezimal", "dezimalgrad", "grados",
        "degrés", "geographische", "º",
    ]
    private static let parts: [(Part, Set<String>)] = [
        (.other, ["error", "err", "accuracy", "precision", "uncertainty", "sd", "rad", "radians", "max"]),
        (.hemisphere, ["ref", "dir", "direction", "hem", "hemi", "hemisphere", "ns", "ew", "indicator"]),
        (.minutes, ["min", "minute", "minutes", "minuten"]),
        (.seconds, ["sec", "second", "seconds", "sek", "sekunden"]),
    ]

    /// Returns nil for a title that names no coordinate.
    init?(_ title: String) {
        var words = Self.words(title).filter { !Self.fillers.contains($0) }
        let key = Self.key(title)
        if Self.latitudes.contains(key) || Self.longitudes.contains(key) { words = [key] }
        let found = words.compactMap { word -> (word: String, axis: AngleText.Axis, rank: Int)? in
            Self.latitudes.firstIndex(of: word).map { (word, .latitude, $0) }
                ?? Self.longitudes.firstIndex(of: word).map { (word, .longitude, $0) }
        }
        guard let best = found.min(by: { $0.rank < $1.rank }), found.allSatisfy({ $0.axis == best.axis })
        else {
            return nil
        }
        axis = best.axis
        rank = best.rank
        let rest = words.filter { word in !found.contains { $0.word == word } }
        let sides = rest.compactMap(AngleText.side).filter { $0.axis == best.axis }
        isNegated = !sides.isEmpty && sides.allSatisfy(\.isNegative)
        // A column such as `Latitude (degrees minutes seconds)` holds the whole angle.
        let isWhole = Self.words(title).contains { $0.hasPrefix("deg") }
        let named = Self.parts.first { !$0.1.isDisjoint(with: rest) }?.0 ?? .degrees
        part = isWhole && (named == .minutes || named == .seconds) ? .degrees : named
        qualifiers = rest.filter { word in
            AngleText.side(word)?.axis != best.axis && !Self.parts.contains { $0.1.contains(word) }
        }
        // Next to other words, `x`, `y` and the German `Breite` and `Länge` do not mean coordinates.
        if !qualifiers.isEmpty, ["x", "y", "breite", "länge"].contains(best.word) { return nil }
    }

    /// Splits a title into lower-case words, also `decimalLatitude` and `GPSLatitude`. Digits are dropped.
    private static func words(_ title: String) -> [String] {
        let letters = Array(title.prefix(100))
        var words = [""]
        for (index, letter) in letters.enumerated() {
            let isAfterSmall = index > 0 && letters[index - 1].isLowercase
            let isBeforeSmall = index + 1 < letters.count && letters[index + 1].isLowercase
            if !letter.isLetter || letter.isUppercase && (isAfterSmall || isBeforeSmall) { words.append("") }
            if letter.isLetter { words[words.count - 1] += letter.lowercased() }
        }
        return words.filter { !$0.isEmpty }
    }

    /// Strips common prefixes and suffixes, as in `gpslatitude`, `POINT_Y` and `latwgs84`.
    static func key(_ title: String) -> String {
        var key = title.columnKey
        for start in ["gps", "decimal", "point"] where key.count > start.count && key.hasPrefix(start) {
            key.removeFirst(start.count)
            break
        }
        for end in ["wgs84", "degrees", "deg", "dd", "coordinate", "coord"]
        where key.count > end.count && key.hasSuffix(end) {
            key.removeLast(end.count)
            break
        }
        return key
    }
}
