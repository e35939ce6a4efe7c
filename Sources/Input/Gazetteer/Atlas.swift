import Basics
import Foundation

/// Provides borders, labels and place search for the web map, from whichever data packages are installed.
public struct Atlas: Sendable {
    /// The borders, encoded like `Coastline.bytes`, or nil if their data is not installed.
    public let borders: [UInt8]?
    /// The map labels, one per line, with tab-separated columns: `country`, `province` or `city`, the name,
    /// longitude, latitude, and the width in degrees or a city's population.
    public let names: String
    public private(set) var gazetteer = Gazetteer()
    /// Messages that say which data is missing and how to install it.
    public let notes: [String]

    /// These ranks replace a population: countries come first, and provinces equal a city of a million.
    private static let countryWeight = 1 << 40
    private static let provinceWeight = 1_000_000

    /// Reads what is installed.
    public init() {
        var notes: [String] = []
        func load<T>(_ read: () throws -> T) -> T? {
            do { return try read() } catch {
                notes.append("\(error)")
                return nil
            }
        }
        let regions = load { try WorldRegions() }
        let geoNames = load { try GeoNames() }
        self.init(regions: regions, table: geoNames, notes: notes)
    }

    init(regions: WorldRegions?, table geoNames: GeoNames?, notes: [String] = []) {
        self.notes = notes
        borders = regions?.bytes
        names = Self.names(regions, geoNames)
        let boxes = CityBoxes(geoNames?.cities ?? [])
        let countries = Dictionary(
            (regions?.countries ?? []).map { ($0.country, $0) }, uniquingKeysWith: { first, _ in first })
        var countryNames = countries.mapValues(\.name)
        for country in geoNames?.countries ?? [] {
            countryNames[country.code] = country.name
            guard let box = countries[country.code]?.box ?? boxes[country.code] else { continue }
            let others = Self.nativeNames(of: country) + [countries[country.code]?.name].compactMap { $0 }
            add(country.name, .country, in: "", box, Self.countryWeight, others)
        }
        if geoNames == nil {
            for region in countries.values {
                add(region.name, .country, in: "", region.box, Self.countryWeight, region.otherNames)
            }
        }
        addProvinces(regions?.provinces ?? [], geoNames, boxes, countryNames)
        for city in geoNames?.cities ?? [] {
            let within = [geoNames?.provinces[city.province], countryNames[city.country]].compactMap { $0 }
            let halfHeight = city.inhabitants > 500_000 ? 0.15 : 0.06
            let place = Gazetteer.Place(
                name: city.name, kind: .city, within: within.joined(separator: ", "),
                bbox: [
                    city.longitude - halfHeight * 1.5, city.latitude - halfHeight,
                    city.longitude + halfHeight * 1.5,
                    city.latitude + halfHeight,
                ], weight: city.inhabitants)
            gazetteer.add(place, line: Array(city.name.utf8) + [9] + city.otherNames)
        }
    }

    private mutating func add(
        _ name: String, _ kind: Gazetteer.Place.Kind, in within: String, _ box: Area, _ weight: Int,
        _ others: [String]
    ) {
        let place = Gazetteer.Place(
            name: name, kind: kind, within: within, bbox: [box.west, box.south, box.east, box.north],
            weight: weight)
        gazetteer.add(place, names: others)
    }

    /// Adds the map's provinces with their English names from GeoNames, then the provinces that only GeoNames
    /// lists. For example, the map has the counties of England, but not England.
    private mutating func addProvinces(
        _ regions: [WorldRegions.Region], _ geoNames: GeoNames?, _ boxes: CityBoxes,
        _ countryNames: [String: String]
    ) {
        let codes = Dictionary(
            (geoNames?.countries ?? []).map { ($0.fipsCode, $0.code) },
            uniquingKeysWith: { first, _ in first })
        var known: Set<String> = []
        for region in regions {
            // Styria, for example, is AU06 on the map and AT.06 in GeoNames.
            let code = codes[String(region.code.prefix(2))].map { "\($0).\(region.code.dropFirst(2))" } ?? ""
            let title = geoNames?.provinces[code]
            known.formUnion([
                code, "\(region.country) \(title ?? region.name)", "\(region.country) \(region.name)",
            ])
            add(
                region.name, .province, in: countryNames[region.country] ?? "", region.box,
                Self.provinceWeight,
                region.otherNames + [title].compactMap { $0 })
        }
        for (code, name) in (geoNames?.provinces ?? [:]).sorted(by: { $0.key < $1.key }) {
            let country = String(code.prefix(2))
            guard !known.contains(code), !known.contains("\(country) \(name)"), let box = boxes[code] else {
                continue
            }
            add(name, .province, in: countryNames[country] ?? "", box, Self.provinceWeight, [])
        }
    }

    /// Returns a country's names in its own languages, such as Österreich or Suomi.
    private static func nativeNames(of country: GeoNames.Country) -> [String] {
        country.languages.prefix(4).compactMap {
            Locale(identifier: $0).localizedString(forRegionCode: country.code)
        }
    }

    // MARK: Names on the map

    private static func names(_ regions: WorldRegions?, _ geoNames: GeoNames?) -> String {
        func short(_ degrees: Double) -> String { "\((degrees * 1e3).rounded() / 1e3)" }
        func line(_ kind: String, _ region: WorldRegions.Region) -> String {
            let width = short(region.box.east - region.box.west)
            let (x, y) = (short(region.labelPoint[0]), short(region.labelPoint[1]))
            return "\(kind)\t\(region.name)\t\(x)\t\(y)\t\(width)\n"
        }
        let countries = (regions?.countries ?? []).map { line("country", $0) }
        let provinces = (regions?.provinces ?? []).map { line("province", $0) }
        let cities = (geoNames?.cities ?? []).sorted { $0.inhabitants > $1.inhabitants }.map {
            "city\t\($0.name)\t\(short($0.longitude))\t\(short($0.latitude))\t\($0.inhabitants)\n"
        }
        return (countries + provinces + cities).joined()
    }
}

/// The bounding boxes of the cities in each country and province, for regions without a polygon.
private struct CityBoxes {
    private var boxes: [String: Area] = [:]

    init(_ cities: [GeoNames.City]) {
        for city in cities {
            for code in [city.country, city.province] {
                let (x, y) = (city.longitude, city.latitude)
                let box = boxes[code] ?? Area(west: x - 0.1, south: y - 0.1, east: x + 0.1, north: y + 0.1)
                boxes[code] = Area(
                    west: min(box.west, x - 0.1), south: min(box.south, y - 0.1),
                    east: max(box.east, x + 0.1), north: max(box.north, y + 0.1))
            }
        }
    }

    subscript(code: String) -> Area? { boxes[code] }
}
