import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Gazetteer

/// Tests the base map's borders, label positions and place name search.
struct AtlasTests {
    private func polygon(_ vertices: [(Int, Int)]) -> MapPolygon {
        let ring = vertices + [vertices[0]]
        return MapPolygon(rings: [.init(x: ring.map { $0.0 * 100_000 }, y: ring.map { $0.1 * 100_000 })])
    }

    @Test func provincesHaveBordersWhereTheyTouch() {
        let west = polygon([(0, 0), (1, 0), (1, 1), (1, 2), (0, 2)])
        let east = polygon([(1, 0), (2, 0), (2, 1), (1, 1)])
        let north = polygon([(1, 1), (2, 1), (2, 2), (1, 2)])
        let borders = BorderLines([("AT", [west]), ("AT", [east]), ("SI", [north])]).lines
        expectEqual(
            borders,
            [
                Coastline.Ring(level: 2, points: [1, 0, 1, 1]),
                Coastline.Ring(level: 1, points: [1, 1, 1, 2]),
                Coastline.Ring(level: 1, points: [2, 1, 1, 1]),
            ])
    }

    /// The centre of a crescent's bounding box lies outside the crescent.
    @Test func aNameLiesInsideItsCountry() {
        let crescent = polygon([(0, 0), (9, 0), (9, 1), (3, 1), (3, 5), (9, 5), (9, 6), (0, 6)])
        expectEqual(crescent.labelPoint.map { ($0 * 10).rounded() / 10 }, [1.5, 3])
        expectEqual([crescent.west, crescent.south, crescent.east, crescent.north], [0, 0, 9, 6])
        expectEqual(crescent.size, 30)
    }

    @Test func placesAreFoundByAnyOfTheirNames() {
        var places = Gazetteer()
        func add(_ name: String, _ within: String, _ weight: Int, _ others: String) {
            let place = Gazetteer.Place(
                name: name, kind: .city, within: within, bbox: [0, 0, 1, 1], weight: weight)
            places.add(place, line: Array("\(name),\(others)".utf8))
        }
        add("Paris", "Texas, United States", 25_171, "Parizh")
        add("Paris", "Île-de-France, France", 2_138_551, "Parigi,Lutetia")
        add("New Paris", "Ohio, United States", 1_629, "")
        add("Parish", "New York, United States", 450, "")
        places.add(
            Gazetteer.Place(
                name: "Austria", kind: .country, within: "", bbox: [9, 46, 17, 49], weight: 1 << 40),
            names: ["Österreich"])
        func found(_ text: String) -> [String] { places.search(text).map { "\($0.name), \($0.within)" } }
        let (texas, france) = ("Paris, Texas, United States", "Paris, Île-de-France, France")
        expectEqual(
            found("paris"),
            [
                france, texas, "Parish, New York, United States", "New Paris, Ohio, United States",
            ])
        expectEqual(found("Paris, texas"), [texas])
        expectEqual(found("paris, ile"), [france])
        expectEqual(found("LUTETIA"), [france])
        expectTrue(found("österreich") == ["Austria, "] && found("Osterr") == ["Austria, "])
        expectTrue(found("p").isEmpty && found("").isEmpty && found(",").isEmpty && found("xyzzy").isEmpty)
        #expect(Gazetteer().search("graz").isEmpty)
    }

    @Test(
        .enabled(if: FileManager.default.fileExists(atPath: WorldRegions.defaultPath), "needs qgis-common"),
        .enabled(
            if: FileManager.default.fileExists(atPath: GeoNames.defaultFolder), "needs libtimezonemap-data"))
    func theWorldHasItsCountriesProvincesAndCities() throws {
        let atlas = Atlas()
        #expect(atlas.notes.isEmpty)
        expectEqual(atlas.gazetteer.search("Graz").first?.within, "Styria, Austria")
        expectEqual(atlas.gazetteer.search("steiermark").first?.name, "Steiermark")
        expectEqual(atlas.gazetteer.search("Styria").first?.name, "Steiermark")
        expectEqual(atlas.gazetteer.search("England").first?.kind, .province)
        let france = try unwrap(atlas.gazetteer.search("France").first)
        expectTrue(france.bbox[0] > -6 && france.bbox[2] < 11, "Guiana is far away")
        #expect((atlas.borders?.count ?? 0) > 500_000)
        expectTrue(
            atlas.names.contains("province\tSteiermark\t") && atlas.names.contains("city\tGraz\t15.45\t"))
    }

    @Test func theImageOfTheWorldHasItsLand() {
        let box: [Double] = [-10, 10, 30, 10, 30, 40, -10, 40]
        let speck = [1, 1, 1.1, 1, 1.1, 1.1]
        let coast = Coastline(rings: [.init(level: 1, points: box), .init(level: 1, points: speck)])
        #expect(WorldImage(coast).text.contains("d=\"M484 483l113 0 0 -95 -113 0z\""))
    }

    @Test func missingDataAreNamed() {
        #expect(throws: RasterError.self) { try GeoNames(folder: "/nowhere") }
        let error = #expect(throws: RasterError.self) { try WorldRegions(path: "/nowhere/world_map.gpkg") }
        #expect("\(error, default: "none")".contains("qgis-common"))
    }
}
