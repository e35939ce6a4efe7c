/// A position holds a longitude and a latitude in degrees, or an easting and a northing if its layer has a
/// projected CRS.
public struct Position: Hashable, Sendable {
    public var longitude: Double
    public var latitude: Double

    /// Creates a position. The order of the coordinates is GeoJSON's.
    public init(_ longitude: Double, _ latitude: Double) {
        self.longitude = longitude
        self.latitude = latitude
    }
}

/// The geometry of a vector feature.
public indirect enum FeatureShape: Hashable, Sendable {
    case point(Position)
    case line([Position])
    /// A polygon, as its outer ring followed by its holes.
    case area([[Position]])
    case several([FeatureShape])

    /// The single points, lines and polygons, with nested collections flattened.
    public var parts: [FeatureShape] {
        if case .several(let parts) = self { parts.flatMap(\.parts) } else { [self] }
    }

    /// Returns the shape with its positions transformed by `move`.
    public func moved(_ move: ([Position]) throws -> [Position]) rethrows -> FeatureShape {
        switch self {
        case .point(let position): .point(try move([position])[0])
        case .line(let positions): .line(try move(positions))
        case .area(let rings): .area(try rings.map(move))
        case .several(let parts): .several(try parts.map { try $0.moved(move) })
        }
    }
}

/// A row, placemark or waypoint of a file.
public struct Feature {
    /// A column's name and value, as the file has them.
    public typealias Attribute = (name: String, value: String)

    /// The result of reading a feature's geometry.
    public enum Geometry {
        case shape(FeatureShape)
        /// The feature has no geometry. The message is like `line 12 has no coordinates`.
        case missing(String)
        /// The geometry is invalid. The message is like `line 12: latitude “x” is not a coordinate`.
        case broken(String)
    }

    /// The feature's position in its file, such as `line 12`.
    public let position: String
    public var geometry: Geometry
    public var attributes: [Attribute]
    /// The identifier that the format keeps beside the columns.
    public var id: String?

    /// Creates a feature with the shape that `read` returns. The geometry is missing if `read` returns nil,
    /// and broken if it throws.
    ///
    /// - Parameter geometryTerm: the word for a geometry in messages about this format.
    public init(
        at position: String, _ attributes: [Attribute], lacking geometryTerm: String = "geometry",
        read: () throws -> FeatureShape?
    ) {
        self.position = position
        self.attributes = attributes
        do {
            geometry = try read().map(Geometry.shape) ?? .missing("\(position) has no \(geometryTerm)")
        } catch { geometry = .broken("\(position): \(error)") }
    }
}

/// Features with the same columns, in one coordinate system.
public struct FeatureLayer {
    public var features: [Feature] = []
    /// The CRS as `EPSG:n` or WKT, or nil for longitude and latitude.
    public var crs: String?
    /// Whether the features are the rows of a table rather than independent drawings.
    public var isTable = true
    /// The columns that hold a non-integer number, or nil if the format stores all values as text.
    public var fractional: Set<String>?
    /// The type of each column, if the format states it (`FieldColumn.Kind`).
    public var kinds: [String: String] = [:]
    /// Whether the feature ids are numbers, such as programs assign automatically.
    public var hasNumberedIDs = true

    /// Creates a layer whose coordinates are longitudes and latitudes.
    public init(_ features: [Feature] = []) { self.features = features }
}

extension String {
    /// The plain form of an integer that is written with a point or an exponent, or nil for other text.
    public var asIntegerText: String? {
        guard let mark = firstIndex(where: { ".eE".contains($0) }), let number = Double(self) else {
            return nil
        }
        // Long ids keep the digits that a Double would lose.
        if self[mark] == ".", mark != startIndex, self[mark...].dropFirst().allSatisfy({ $0 == "0" }) {
            return String(self[..<mark])
        }
        return abs(number) < 1e18 ? Int(exactly: number).map(String.init) : nil
    }
}
