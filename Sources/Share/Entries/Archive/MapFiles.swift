import Mosaic

/// The files of one GeoPackage or Shapefile, by the endings of their names: `gpkg`, or `shp`, `dbf`, `prj`…
public typealias MapFiles = [String: [UInt8]]

/// What a library for maps makes of them: for each layer its features with their geometries as GeoJSON in
/// degrees, and their columns; and sentences for the person who has the file.
public typealias MapLayers = (layers: [[MapFeature]], warnings: [String])

/// A feature of a layer; without a geometry where the file has none.
public typealias MapFeature = (geometry: [UInt8]?, fields: [(name: String, value: String)])

/// Reads what only libraries for maps read. Whoever calls `EntryFile.read` has one.
///
/// The number is that of the most features.
public typealias MapReader = (MapFiles, Int) throws -> MapLayers

extension MapFiles {
    /// What belongs to a Shapefile; other files beside it are indices and notes.
    static let shapeParts: Set<String> = ["shp", "shx", "dbf", "prj", "cpg"]
    /// How a Shapefile begins.
    static let shapeStart: [UInt8] = [0x00, 0x00, 0x27, 0x0A]
    /// How a GeoPackage begins, as all databases of SQLite do.
    static let packageStart = Array("SQLite format 3".utf8)

    /// A file that stands alone; nil for one of another kind.
    init?(_ bytes: [UInt8]) {
        if bytes.starts(with: Self.packageStart) {
            self = ["gpkg": bytes]
        } else if bytes.starts(with: Self.shapeStart) {
            self = ["shp": bytes]
        } else {
            return nil
        }
    }
}

extension EntryCollector {
    /// Adds the features of a GeoPackage or Shapefile.
    mutating func add(_ files: MapFiles, by reader: MapReader) throws {
        let (layers, warnings) = try reader(files, EntryLimits.entries)
        for warning in warnings { warn(warning) }
        for features in layers {
            chooseName(among: features.lazy.map(\.fields))
            for (number, feature) in features.enumerated() {
                let place = "feature \(number + 1)"
                guard let geometry = feature.geometry else {
                    passOver("\(place) has no geometry")
                    continue
                }
                let shape: Entry.Shape
                do { shape = try Entry.Shape(geoJSON: Json(geometry)) } catch {
                    passOver("\(place): \(error)")
                    continue
                }
                try add(shape, feature.fields, at: place)
            }
        }
    }
}
