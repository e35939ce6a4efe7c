import Foundation
import Mosaic

/// Where on the world a reader is: borders, names for maps, and a search of places, as far as their data are
/// installed.
public struct Atlas: Sendable {
    /// In the form of `Coastline.bytes`; nil without `WorldRegions`.
    public let borders: [UInt8]?
    /// A line for each name on the map: `country`, `province` or `city`, the name, its longitude and
    /// latitude, and its width in degrees, or the inhabitants of a city; with tabs between them.
    public let names: String
    public private(set) var gazetteer = Gazetteer()
    /// What is missing, and what to install.
    public let notes: [String]

    /// Reads what is installed.
    public init() {
        var notes: [String] = []
        func part<T>(_ read: () throws -> T) -> T? {
            do { return try read() } catch {
                notes.append("\(error)")
                return nil
            }
        }
        let regions = part { try WorldRegions() }
        let table = part { try GeoNames() }
        self.init(regions: regions, table: table, notes: notes)
    }

    init(regions: WorldRegions?, table: GeoNames?, notes: [String] = []) {
        self.notes = notes
        borders = regions?.bytes
        names = Self.names(regions, table)
        let boxes = CityBoxes(table?.cities ?? [])
        let countries = Dictionary(
            (regions?.countries ?? []).map { ($0.country, $0) }, uniquingKeysWith: { first, _ in first })
        var titles = countries.mapValues(\.name)
        for country in table?.countries ?? [] {
            titles[country.code] = country.name
            guard let box = countries[country.code]?.box ?? boxes[country.code] else { continue }
            let others = Self.ownNames(of: country) + [countries[country.code]?.name].compactMap { $0 }
            add(country.name, .country, in: "", box, 1 << 40, others)
        }
        if table == nil {
            for one in countries.values { add(one.name, .country, in: "", one.box, 1 << 40, one.otherNames) }
        }
        addProvinces(regions?.provinces ?? [], table, boxes, titles)
        for city in table?.cities ?? [] {
            let within = [table?.provinces[city.province], titles[city.country]].compactMap { $0 }
            let reach = city.inhabitants > 500_000 ? 0.15 : 0.06
            let place = Gazetteer.Place(
                name: city.name, kind: .city, within: within.joined(separator: ", "),
                bbox: [
                    city.longitude - reach * 1.5, city.latitude - reach, city.longitude + reach * 1.5,
                    city.latitude + reach,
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

    /// Provinces on the map with GeoNames' English names, then those that only GeoNames has: the map has the
    /// counties of England, and not England.
    private mutating func addProvinces(
        _ regions: [WorldRegions.Region], _ table: GeoNames?, _ boxes: CityBoxes, _ titles: [String: String]
    ) {
        let codes = Dictionary(
            (table?.countries ?? []).map { ($0.oldCode, $0.code) }, uniquingKeysWith: { first, _ in first })
        var known: Set<String> = []
        for region in regions {
            // AU06 is the Styria of AT.06.
            let code = codes[String(region.code.prefix(2))].map { "\($0).\(region.code.dropFirst(2))" } ?? ""
            let title = table?.provinces[code]
            known.formUnion([
                code, "\(region.country) \(title ?? region.name)", "\(region.country) \(region.name)",
            ])
            add(
                region.name, .province, in: titles[region.country] ?? "", region.box, 1_000_000,
                region.otherNames + [title].compactMap { $0 })
        }
        for (code, name) in (table?.provinces ?? [:]).sorted(by: { $0.key < $1.key }) {
            let country = String(code.prefix(2))
            guard !known.contains(code), !known.contains("\(country) \(name)"), let box = boxes[code] else {
                continue
            }
            add(name, .province, in: titles[country] ?? "", box, 1_000_000, [])
        }
    }

    /// What the people of a country call it: Österreich, Suomi.
    private static func ownNames(of country: GeoNames.Country) -> [String] {
        country.languages.prefix(4).compactMap {
            Locale(identifier: $0).localizedString(forRegionCode: country.code)
        }
    }

    // MARK: Names on the map

    private static func names(_ regions: WorldRegions?, _ table: GeoNames?) -> String {
        func short(_ degrees: Double) -> String { "\((degrees * 1e3).rounded() / 1e3)" }
        func line(_ kind: String, _ one: WorldRegions.Region) -> String {
            let width = short(one.box.east - one.box.west)
            return "\(kind)\t\(one.name)\t\(short(one.middle[0]))\t\(short(one.middle[1]))\t\(width)\n"
        }
        let countries = (regions?.countries ?? []).map { line("country", $0) }
        let provinces = (regions?.provinces ?? []).map { line("province", $0) }
        let cities = (table?.cities ?? []).sorted { $0.inhabitants > $1.inhabitants }.map {
            "city\t\($0.name)\t\(short($0.longitude))\t\(short($0.latitude))\t\($0.inhabitants)\n"
        }
        return (countries + provinces + cities).joined()
    }
}

/// Boxes around the cities of countries and provinces, for those that are not on the map.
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
