/// What people draw or list places in: the one reader behind fields, clips and the data share. The content
/// decides what a file is, never its name.
public struct FeatureFile {
    /// A format that is read here.
    public enum Kind: Sendable {
        case geoJSON, kml, gpx, table
    }

    /// The most bytes of a file that is held in memory.
    public static let maxBytes = 128 << 20
    /// The formats, for messages.
    public static let formats = "GeoJSON, GeoPackage, Shapefile, KML, GPX, CSV or an Excel workbook"

    public let kind: Kind
    /// At least one has a feature.
    public var layers: [FeatureLayer]
    /// Whole sentences for the person who has the file.
    public var warnings: [String] = []
    /// The columns of a table that gave the places, x before y.
    public var placeColumns: [String] = []

    /// - Parameter nothing: the reason when there is no feature.
    init(_ kind: Kind, _ layers: [FeatureLayer], warnings: [String] = [], else nothing: String) throws {
        guard layers.contains(where: { !$0.features.isEmpty }) else { throw FeatureError(nothing) }
        (self.kind, self.layers, self.warnings) = (kind, layers, warnings)
    }
}
