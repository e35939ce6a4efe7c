/// What the user says of a file that leaves something open.
public struct FeatureChoice: Sendable {
    /// A layer, a sheet of a workbook, or a file of an archive.
    public var layer: String?
    /// The columns of a table with x and y, or the one with shapes.
    public var place: [String]?
    /// The coordinate system, in place of the file's own.
    public var system: String?
    /// Points count where the file has polygons, too.
    public var prefersPoints = false

    /// Leaves all to the file.
    public init() {}

    /// The one that `layer` names, in any case, and with or without folder and ending; all without it.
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
            "it has no layer “\(layer.tidyLine)”; `field_layer` may name one of "
                + all.map(name).joined(separator: ", ").tidyLine)
    }
}
