/// A place in degrees; in a layer that names another system, its easting and northing.
public struct Position: Hashable, Sendable {
    public var longitude: Double
    public var latitude: Double

    /// A place; the order is GeoJSON's.
    public init(_ longitude: Double, _ latitude: Double) {
        (self.longitude, self.latitude) = (longitude, latitude)
    }
}

/// Where a feature is.
public indirect enum FeatureShape: Hashable, Sendable {
    case point(Position)
    case line([Position])
    /// An outline, then its holes.
    case area([[Position]])
    case several([FeatureShape])

    /// Its points, lines and areas, each by itself.
    public var parts: [FeatureShape] {
        if case .several(let parts) = self { parts.flatMap(\.parts) } else { [self] }
    }

    /// The same shape with other positions.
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

    /// What the file says of its place.
    public enum Geometry {
        case shape(FeatureShape)
        /// Nothing, as in `line 12 has no coordinates`.
        case missing(String)
        /// What cannot be read, as in `line 12: latitude “x” is not a coordinate`.
        case broken(String)
    }

    /// Where the file has it, as `line 12`.
    public let place: String
    public var geometry: Geometry
    public var attributes: [Attribute]
    /// The identifier that the format keeps beside the columns.
    public var id: String?

    /// A feature with the shape that `read` gives; nil: it has none, and what is thrown says why it is
    /// broken.
    ///
    /// - Parameter lack: what the file calls a shape.
    public init(
        at place: String, _ attributes: [Attribute], lacking lack: String = "geometry",
        read: () throws -> FeatureShape?
    ) {
        (self.place, self.attributes) = (place, attributes)
        do {
            geometry = try read().map(Geometry.shape) ?? .missing("\(place) has no \(lack)")
        } catch { geometry = .broken("\(place): \(error)") }
    }
}

/// Features with the same columns, in one coordinate system.
public struct FeatureLayer {
    public var features: [Feature] = []
    /// `EPSG:n` or WKT; nil: longitude and latitude.
    public var system: String?
    /// Whether its features are the rows of a table, and no single drawings.
    public var isTable = true
    /// The columns that hold a number with a fraction; nil where the format has text alone.
    public var fractional: Set<String>?
    /// What its columns hold, where the format tells (`FieldColumn.Kind`).
    public var kinds: [String: String] = [:]
    /// Whether the ids of its features are numbers, as programs count them.
    public var hasNumberedIDs = true

    /// A layer in degrees.
    public init(_ features: [Feature] = []) { self.features = features }
}

extension String {
    /// A whole number that is written with a point or an exponent, without them; nil for other texts.
    public var asWholeNumber: String? {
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
