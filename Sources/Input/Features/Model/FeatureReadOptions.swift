/// Holds the user's options for reading a vector file: the layer, the coordinate columns and the CRS.
public struct FeatureReadOptions: Sendable {
    /// A layer, a sheet of a workbook, or a file of an archive.
    public var layer: String?
    /// The names of a table's x and y columns, or of its geometry column.
    public var coordinateColumns: [String]?
    /// A CRS that overrides the file's.
    public var crs: String?
    /// Whether to read the points of a table that also has polygons.
    public var prefersPoints = false

    /// Creates options with which everything is detected from the file.
    public init() {}

    /// Returns the layers that `layer` names, ignoring case, folder and extension, or all if it is nil.
    ///
    /// - Throws: `FeatureError` that lists the names.
    public func layers<Layer>(of all: [Layer], name: (Layer) -> String) throws -> [Layer] {
        guard let layer else { return all }
        let exact = all.filter { name($0) == layer }
        let found =
            !exact.isEmpty
            ? exact
            : all.filter {
                let file = name($0).lowercased().split(separator: "/").last ?? ""
                return [file, file[..<(file.lastIndex(of: ".") ?? file.endIndex)]].contains(
                    layer.lowercased()[...])
            }
        guard found.isEmpty else { return found }
        throw FeatureError(
            "it has no layer “\(layer.tidyLine)”; set `field_layer` to one of "
                + all.map(name).joined(separator: ", ").tidyLine)
    }
}
