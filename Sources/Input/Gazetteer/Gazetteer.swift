import Foundation

/// An offline search index of countries, provinces and cities by their names in many languages. The names
/// come from GeoNames (Debian: libtimezonemap-data) and from `WorldRegions`.
public struct Gazetteer: Sendable {
    /// A search result.
    public struct Place: Codable, Equatable, Sendable {
        /// The administrative level of a place.
        public enum Kind: String, Codable, Sendable { case country, province, city }

        /// The English or the local name.
        public var name: String
        public var kind: Kind
        /// The enclosing regions, such as `Styria, Austria`. It is empty for a country.
        public var within: String
        /// The bounding box to zoom to: west, south, east and north in degrees.
        public var bbox: [Double]
        /// The approximate population, which ranks places that have the same name.
        var weight: Int
    }

    private var places: [Place] = []
    /// The search text, with one line per place that lists all its names, Latin letters in lower case. Each
    /// name is enclosed in tabs. A zero byte terminates the text for `strstr`.
    private var names: [UInt8] = [0]
    /// The offset of each place's line in `names`.
    private var starts: [Int] = []

    init() {}

    mutating func add(_ place: Place, names others: [String]) {
        let lowercased = ([place.name] + others).map { $0.lowercased() }
        add(place, line: (lowercased + lowercased.map(Self.folded)).joined(separator: "\t").utf8)
    }

    /// - Parameter line: the place's names, separated by tabs or commas.
    mutating func add(_ place: Place, line: some Sequence<UInt8>) {
        places.append(place)
        names.removeLast()
        starts.append(names.count)
        names.append(Self.tab)
        for byte in line {
            // Commas become tabs, and the letters A to Z (from 65) become lower case.
            names.append(byte == Self.comma ? Self.tab : byte &- 65 < 26 ? byte + 32 : byte)
        }
        names += [Self.tab, 0]
    }

    private static let (tab, comma) = (UInt8(9), UInt8(44))

    // MARK: Search

    /// Returns the places that match a query such as `Graz`, `wien` or `Paris, Texas`, best first.
    public func search(_ text: String, limit: Int = 8) -> [Place] {
        let parts = text.split(separator: ",").map { Self.folded(String($0)) }.filter { !$0.isEmpty }
        guard let name = parts.first, name.utf8.count > 1 else { return [] }
        let lowercased = text.split(separator: ",")[0].trimmingCharacters(in: .whitespaces).lowercased()
        // A match scores 3 for a whole name, 2 for its prefix, and 1 for the prefix of a later word.
        var scores: [Int: Int] = [:]
        for wanted in Set([name, lowercased]) {
            for index in matches("\t" + wanted + "\t") { scores[index] = 3 }
            for index in matches("\t" + wanted) { scores[index] = max(2, scores[index] ?? 0) }
            for index in matches(" " + wanted) { scores[index] = max(1, scores[index] ?? 0) }
        }
        let found = scores.filter { index, _ in
            let within = Self.folded(places[index].within)
            return parts.dropFirst().allSatisfy { within.contains($0) }
        }
        let best = found.sorted { a, b in
            (a.value, places[a.key].weight, b.key) > (b.value, places[b.key].weight, a.key)
        }
        return best.prefix(limit).map { places[$0.key] }
    }

    /// Returns the town within 80 km that best describes a position, weighing size against distance.
    public func town(longitude: Double, latitude: Double) -> Place? {
        let near = places.compactMap { place -> (place: Place, score: Double)? in
            guard place.kind == .city, abs(place.bbox[1] - latitude) < 2 else { return nil }
            let east =
                ((place.bbox[0] + place.bbox[2]) / 2 - longitude).remainder(dividingBy: 360)
                * cos(latitude * .pi / 180)
            let kilometres = 111.2 * hypot(east, (place.bbox[1] + place.bbox[3]) / 2 - latitude)
            return kilometres > 80 ? nil : (place, Double(place.weight).squareRoot() / pow(kilometres + 5, 2))
        }
        return near.max { $0.score < $1.score }?.place
    }

    /// Converts text to lower case and removes its accents.
    private static func folded(_ text: String) -> String {
        text.trimmingCharacters(in: .whitespaces)
            .folding(options: [.diacriticInsensitive, .caseInsensitive], locale: nil)
    }

    /// Returns the indices of the places whose names contain the text.
    private func matches(_ text: String) -> [Int] {
        names.withUnsafeBytes { all in
            guard let start = all.baseAddress?.assumingMemoryBound(to: CChar.self) else { return [] }
            var found: [Int] = []
            var at = 0
            while let hit = strstr(start + at, text) {
                let index = line(at: start.distance(to: hit))
                found.append(index)
                // Skip to the next line, because one match per place is enough.
                guard index + 1 < starts.count else { break }
                at = starts[index + 1]
            }
            return found
        }
    }

    /// Returns the index of the line that contains an offset.
    private func line(at offset: Int) -> Int {
        var (low, high) = (0, starts.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if starts[middle] <= offset { low = middle } else { high = middle }
        }
        return low
    }
}
