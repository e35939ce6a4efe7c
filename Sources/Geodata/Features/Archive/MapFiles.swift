/// The files of one GeoPackage or Shapefile, by the endings of their names: `gpkg`, or `shp`, `dbf`, `prj`…
public typealias MapFiles = [String: [UInt8]]

extension MapFiles {
    /// What belongs to a Shapefile; other files beside it are indices and notes.
    static let shapeParts: Set<String> = ["shp", "shx", "dbf", "prj", "cpg"]
    /// How a Shapefile begins.
    static let shapeStart: [UInt8] = [0x00, 0x00, 0x27, 0x0A]
    /// How a GeoPackage begins, as all databases of SQLite do.
    static let packageStart = Array("SQLite format 3".utf8)

    /// A file that stands alone; nil for one of another kind.
    public init?(_ bytes: [UInt8]) {
        if bytes.starts(with: Self.packageStart) {
            self = ["gpkg": bytes]
        } else if bytes.starts(with: Self.shapeStart) {
            self = ["shp": bytes]
        } else {
            return nil
        }
    }
}
