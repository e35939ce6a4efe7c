/// A JSON value in which `GeoJSON` can read geometries.
package protocol GeoJSONNode {
    subscript(key: String) -> Self? { get }
    /// The elements of a list.
    var elements: [Self]? { get }
    /// The member `type` of an object.
    var typeName: String? { get }
    /// The x and y of a position. Further elements, such as an altitude, are ignored.
    var position: SIMD2<Double>? { get }
}

extension Json: GeoJSONNode {
    package var elements: [Json]? { array }
    package var typeName: String? { self["type"]?.string }
    package var position: SIMD2<Double>? { firstTwoNumbers }
}

extension JSONValue: GeoJSONNode {
    package var elements: [JSONValue]? { list }
    package var typeName: String? { self["type"]?.text }
    package var position: SIMD2<Double>? {
        guard let list, list.count >= 2, let x = list[0].number, let y = list[1].number else { return nil }
        return x.isFinite && y.isFinite ? SIMD2(x, y) : nil
    }
}

/// Walks through the features, geometries and coordinates of GeoJSON (RFC 7946).
///
/// Each malformed value is passed to the caller's `onFault`. If that throws, the walk ends. If it returns,
/// the value is skipped.
package enum GeoJSON {
    package typealias Position = SIMD2<Double>

    /// A type of geometry that has coordinates.
    package enum GeometryType: String, CaseIterable {
        case point = "Point"
        case multiPoint = "MultiPoint"
        case lineString = "LineString"
        case multiLineString = "MultiLineString"
        case polygon = "Polygon"
        case multiPolygon = "MultiPolygon"

        package init?(of geometry: some GeoJSONNode) { self.init(rawValue: geometry.typeName ?? "") }

        package var isMultipart: Bool { [.multiPoint, .multiLineString, .multiPolygon].contains(self) }
    }

    /// A single geometry, or one part of a multipart geometry.
    package enum Part: Equatable {
        case point(Position)
        case line([Position])
        /// The outer ring is followed by the holes.
        case polygon([[Position]])
    }

    /// A value that is malformed.
    package enum Fault<Node> {
        /// A geometry has no `coordinates`, or those of a multipart geometry are not a list.
        case noCoordinates(GeometryType)
        /// The coordinates of a polygon are not a list.
        case notAPolygon
        /// A line or a ring is not a list.
        case notALine(Node)
        case notAPosition(Node)
    }

    /// Returns the geometries inside features and collections, in document order. Any other value, valid or
    /// not, is returned itself.
    package static func geometries<Node: GeoJSONNode>(in node: Node) -> [Node] {
        switch node.typeName {
        case "Feature": node["geometry"].map { geometries(in: $0) } ?? [node]
        case "FeatureCollection", "GeometryCollection":
            (node["features"]?.elements ?? node["geometries"]?.elements ?? []).flatMap { geometries(in: $0) }
        default: [node]
        }
    }

    /// Reads all points, lines or polygons of a geometry.
    package static func parts<Node: GeoJSONNode>(
        of geometry: Node, as type: GeometryType, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> [Part] {
        try coordinates(of: geometry, as: type, onFault: onFault).compactMap { part -> Part? in
            switch type {
            case .point, .multiPoint: try position(part, onFault: onFault).map(Part.point)
            case .lineString, .multiLineString: .line(try line(part, onFault: onFault))
            case .polygon, .multiPolygon: .polygon(try rings(part, onFault: onFault))
            }
        }
    }

    /// Returns the unread coordinates of each polygon of a geometry. Other types of geometry have none.
    package static func polygons<Node: GeoJSONNode>(
        of geometry: Node, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> [Node] {
        guard let type = GeometryType(of: geometry), type == .polygon || type == .multiPolygon else {
            return []
        }
        return try coordinates(of: geometry, as: type, onFault: onFault)
    }

    /// Returns the unread coordinates of each part of a geometry.
    package static func coordinates<Node: GeoJSONNode>(
        of geometry: Node, as type: GeometryType, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> [Node] {
        let value = geometry["coordinates"]
        if let parts = type.isMultipart ? value?.elements : value.map({ [$0] }) { return parts }
        try onFault(.noCoordinates(type))
        return []
    }

    /// Reads the coordinates of a polygon.
    package static func rings<Node: GeoJSONNode>(
        _ polygon: Node, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> [[Position]] {
        if let rings = polygon.elements { return try rings.map { try line($0, onFault: onFault) } }
        try onFault(.notAPolygon)
        return []
    }

    /// Reads the coordinates of a line or a ring. The loop is specialised because it sees every vertex.
    @_specialize(where Node == Json)
    @_specialize(where Node == JSONValue)
    package static func line<Node: GeoJSONNode>(
        _ line: Node, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> [Position] {
        guard let vertices = line.elements else {
            try onFault(.notALine(line))
            return []
        }
        var positions: [Position] = []
        positions.reserveCapacity(vertices.count)
        for vertex in vertices {
            if let position = try position(vertex, onFault: onFault) { positions.append(position) }
        }
        return positions
    }

    private static func position<Node: GeoJSONNode>(
        _ node: Node, onFault: (Fault<Node>) throws -> Void
    ) rethrows -> Position? {
        if let position = node.position { return position }
        try onFault(.notAPosition(node))
        return nil
    }
}
