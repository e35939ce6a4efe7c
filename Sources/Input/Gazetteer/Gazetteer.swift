import Foundation
import Mosaic

/// Finds countries, provinces and cities by their names in many languages, without a network: those of
/// GeoNames (Debian: libtimezonemap-data), and those on the map.
public struct Gazetteer: Sendable {
    /// What a name stands for.
    public struct Place: Codable, Equatable, Sendable {
        /// How large it is among places.
        public enum Kind: String, Codable, Sendable { case country, province, city }

        /// In English, or as the place itself writes it.
        public var name: String
        public var kind: Kind
        /// Such as `Styria, Austria`; empty for a country.
        public var within: String
        /// West, south, east and north in degrees: what a map shows of it.
        public var bbox: [Double]
        /// Of several places with a name, the weightiest is meant first: inhabitants, about.
        var weight: Int
    }

    private var places: [Place] = []
    /// For each place a line with all its names, in small letters where they are Latin ones: a tab before
    /// each, another one at the end. After the last line a zero, for `strstr`.
    private var names: [UInt8] = [0]
    /// Where the lines begin.
    private var starts: [Int] = []

    /// Of no place yet.
    init() {}

    mutating func add(_ place: Place, names others: [String]) {
        let written = ([place.name] + others).map { $0.lowercased() }
        add(place, line: (written + written.map(Self.plain)).joined(separator: "\t").utf8)
    }

    /// - Parameter line: its names between tabs or commas.
    mutating func add(_ place: Place, line: some Sequence<UInt8>) {
        places.append(place)
        names.removeLast()
        starts.append(names.count)
        names.append(Self.tab)
        for byte in line {
            names.append(byte == Self.comma ? Self.tab : byte &- 65 < 26 ? byte + 32 : byte)
        }
        names += [Self.tab, 0]
    }

    private static let (tab, comma) = (UInt8(9), UInt8(44))

    // MARK: Search

    /// The places that a reader may mean by `Graz`, `wien` or `Paris, Texas`, the likeliest first.
    public func search(_ text: String, limit: Int = 8) -> [Place] {
        let parts = text.split(separator: ",").map { Self.plain(String($0)) }.filter { !$0.isEmpty }
        guard let name = parts.first, name.utf8.count > 1 else { return [] }
        let written = text.split(separator: ",")[0].trimmingCharacters(in: .whitespaces).lowercased()
        // How well the place's names fit: 3 the whole name, 2 its beginning, 1 a later word's.
        var fits: [Int: Int] = [:]
        for wanted in Set([name, written]) {
            for place in matches("\t" + wanted + "\t") { fits[place] = 3 }
            for place in matches("\t" + wanted) { fits[place] = max(2, fits[place] ?? 0) }
            for place in matches(" " + wanted) { fits[place] = max(1, fits[place] ?? 0) }
        }
        let found = fits.filter { place, _ in
            let within = Self.plain(places[place].within)
            return parts.dropFirst().allSatisfy { within.contains($0) }
        }
        let best = found.sorted { a, b in
            (a.value, places[a.key].weight, b.key) > (b.value, places[b.key].weight, a.key)
        }
        return best.prefix(limit).map { places[$0.key] }
    }

    /// The town that people would say a spot is near: the larger, the farther it counts, up to 80 km.
    public func town(longitude: Double, latitude: Double) -> Place? {
        let near = places.compactMap { place -> (place: Place, pull: Double)? in
            guard place.kind == .city, abs(place.bbox[1] - latitude) < 2 else { return nil }
            let east =
                ((place.bbox[0] + place.bbox[2]) / 2 - longitude).remainder(dividingBy: 360)
                * cos(latitude * .pi / 180)
            let kilometres = 111.2 * hypot(east, (place.bbox[1] + place.bbox[3]) / 2 - latitude)
            return kilometres > 80 ? nil : (place, Double(place.weight).squareRoot() / pow(kilometres + 5, 2))
        }
        return near.max { $0.pull < $1.pull }?.place
    }

    /// Small letters without accents.
    private static func plain(_ text: String) -> String {
        text.trimmingCharacters(in: .whitespaces)
            .folding(options: [.diacriticInsensitive, .caseInsensitive], locale: nil)
    }

    /// The places whose lines have a text.
    private func matches(_ text: String) -> [Int] {
        names.withUnsafeBytes { all in
            guard let start = all.baseAddress?.assumingMemoryBound(to: CChar.self) else { return [] }
            var found: [Int] = []
            var at = 0
            while let hit = strstr(start + at, text) {
                let place = line(at: start.distance(to: hit))
                found.append(place)
                // One hit a place is enough.
                guard place + 1 < starts.count else { break }
                at = starts[place + 1]
            }
            return found
        }
    }

    /// The line around an offset: the last one that does not begin behind it.
    private func line(at offset: Int) -> Int {
        var (low, high) = (0, starts.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if starts[middle] <= offset { low = middle } else { high = middle }
        }
        return low
    }
}
