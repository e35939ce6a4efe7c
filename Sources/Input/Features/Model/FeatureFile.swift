/// Holds the features of a vector file. Field boundaries, clip polygons and features that users upload are
/// all read through this type. The format is detected from the content, never from the file name.
public struct FeatureFile {
    /// The supported file formats.
    public enum Kind: Sendable {
        case geoJSON, kml, gpx, table
    }

    /// The size limit of a file, which is held in memory.
    public static let maxBytes = 128 << 20
    /// The formats, for messages.
    public static let formats = "GeoJSON, GeoPackage, Shapefile, KML, GPX, CSV or an Excel workbook"

    public let kind: Kind
    /// The file's layers, of which at least one has a feature.
    public var layers: [FeatureLayer]
    /// Warnings for the user, as complete sentences.
    public var warnings: [String] = []
    /// The names of the table columns from which the coordinates were read, x before y.
    public var coordinateColumns: [String] = []

    /// - Parameter emptyMessage: the error message if there is no feature.
    init(_ kind: Kind, _ layers: [FeatureLayer], warnings: [String] = [], else emptyMessage: String) throws {
        guard layers.contains(where: { !$0.features.isEmpty }) else { throw FeatureError(emptyMessage) }
        self.kind = kind
        self.layers = layers
        self.warnings = warnings
    }
}
