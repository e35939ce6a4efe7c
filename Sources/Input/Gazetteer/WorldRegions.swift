import Basics
import CGDAL
import Foundation
import Platform
import Projection

/// The world's countries and provinces, which give the web map borders and labels offline. They come from the
/// Natural Earth data that QGIS ships (Debian: qgis-common).
public struct WorldRegions: Sendable {
    /// A country or a province.
    struct Region: Equatable, Sendable {
        /// The two-letter ISO 3166-1 country code, or a substitute if the standard has none.
        var country: String
        var name: String
        /// The name in other languages and spellings.
        var otherNames: [String] = []
        /// The FIPS 10-4 code, such as `AU06`. It may be empty.
        var code: String
        /// The bounding box of the main parts, for example France without French Guiana.
        var box: Area
        /// The longitude and latitude of the label, well inside the region.
        var labelPoint: [Double]
    }

    let countries: [Region]
    let provinces: [Region]
    /// Lines of level 1 separate countries, and lines of level 2 provinces. Coasts are not included.
    let borders: [Coastline.Ring]

    /// The path of the file, next to the executable or from Debian's package.
    public static let defaultPath = ProgramFiles.path(
        "world_map.gpkg", else: "/usr/share/qgis/resources/data/world_map.gpkg")

    /// Reads QGIS's file.
    ///
    /// - Throws: `RasterError` if the file is missing or has another format.
    public init(path: String = WorldRegions.defaultPath) throws {
        let file: VectorFile
        do { file = try VectorFile(opening: path, for: "map") } catch {
            throw RasterError(
                "cannot read the borders \(path); install Debian's qgis-common and restart the node")
        }
        let countries = Self.rows(
            of: "countries", in: file, country: "iso_a2", name: "NAME", code: "FIPS_10_")
        let provinces = Self.rows(
            of: "states_provinces", in: file, country: "iso_a2", name: "name", code: "fips",
            others: ["gn_name", "woe_name"])
        guard !countries.isEmpty, !provinces.isEmpty else {
            throw RasterError(
                "\(path) does not contain QGIS's country borders; reinstall Debian's qgis-common")
        }
        self.countries = Self.regions(countries)
        self.provinces = Self.regions(provinces)
        borders = BorderLines(provinces.map { ($0.country, $0.polygons) }).lines
    }

    /// The borders in the form of `Coastline.bytes`.
    public var bytes: [UInt8] { Coastline.bytes(of: borders) }

    /// Returns the regions sorted by descending area.
    private static func regions(_ rows: [Row]) -> [Region] {
        rows.compactMap { row in row.region.map { ($0, row.polygons.reduce(0) { $0 + $1.size }) } }
            .sorted { $0.1 > $1.1 }.map(\.0)
    }

    // MARK: Rows

    private struct Row {
        var country: String
        var name: String
        var otherNames: [String]
        var code: String
        var polygons: [MapPolygon]

        /// The row's region, or nil if it has no name or no area, as with disputed rocks.
        var region: Region? {
            guard !name.isEmpty, let main = polygons.max(by: { $0.size < $1.size }), main.size > 0 else {
                return nil
            }
            let parts = polygons.filter { $0.size > main.size / 50 && $0.isNear(main) }
            let box = Area(
                west: parts.map(\.west).min() ?? main.west, south: parts.map(\.south).min() ?? main.south,
                east: parts.map(\.east).max() ?? main.east, north: parts.map(\.north).max() ?? main.north)
            let others = Set(otherNames).subtracting([name, ""]).sorted()
            return Region(
                country: country, name: name, otherNames: others, code: code, box: box,
                labelPoint: main.labelPoint)
        }
    }

    private static func rows(
        of layer: String, in file: VectorFile, country: String, name: String, code: String,
        others: [String] = []
    ) -> [Row] {
        VectorFile.collecting { () -> [Row] in
            guard let layer = GDALDatasetGetLayerByName(file.handle, layer) else { return [] }
            let definition = OGR_L_GetLayerDefn(layer)
            let columns = ([country, name, code] + others).map { OGR_FD_GetFieldIndex(definition, $0) }
            guard !columns.contains(-1) else { return [] }
            var rows: [Row] = []
            OGR_L_ResetReading(layer)
            while let feature = OGR_L_GetNextFeature(layer) {
                defer { OGR_F_Destroy(feature) }
                let texts = columns.map {
                    OGR_F_GetFieldAsString(feature, $0).map { String(cString: $0) } ?? ""
                }
                let polygons = OGR_F_GetGeometryRef(feature).map(MapPolygon.all) ?? []
                rows.append(
                    Row(
                        country: texts[0], name: texts[1], otherNames: Array(texts[3...]), code: texts[2],
                        polygons: polygons))
            }
            return rows
        }.0
    }
}
