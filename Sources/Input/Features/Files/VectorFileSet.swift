/// Holds the files of one GeoPackage or Shapefile in memory, keyed by extension: `gpkg`, or `shp`, `dbf`…
public typealias VectorFileSet = [String: [UInt8]]

extension VectorFileSet {
    /// The extensions of a Shapefile's components. Other files beside it are indices and notes.
    static let shapefileExtensions: Set<String> = ["shp", "shx", "dbf", "prj", "cpg"]
    static let shapefileMagic: [UInt8] = [0x00, 0x00, 0x27, 0x0A]
    /// A GeoPackage is a SQLite database, and starts with this signature.
    static let sqliteMagic = Array("SQLite format 3".utf8)

    /// Recognises a single GeoPackage or `.shp` file by its signature. Returns nil for other formats.
    public init?(_ bytes: [UInt8]) {
        if bytes.starts(with: Self.sqliteMagic) {
            self = ["gpkg": bytes]
        } else if bytes.starts(with: Self.shapefileMagic) {
            self = ["shp": bytes]
        } else {
            return nil
        }
    }
}
