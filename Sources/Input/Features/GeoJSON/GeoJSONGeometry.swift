package import Basics

/// Converts between `FeatureShape` and GeoJSON geometries.
extension FeatureShape {
    /// Parses a GeoJSON geometry (RFC 7946).
    ///
    /// - Throws: `FeatureError` with the reason, but not the position in the file.
    package init(geoJSON json: Json, depth: Int = 0) throws {
        guard let type = json.typeName else { throw FeatureError("the geometry has no type") }
        if type == "GeometryCollection" {
            guard let parts = json["geometries"]?.array, depth < 8 else {
                throw FeatureError("the GeometryCollection has no geometries")
            }
            self = .several(try parts.map { try Self(geoJSON: $0, depth: depth + 1) })
            return
        }
        guard json["coordinates"] != nil else {
            throw FeatureError("the \(type.prefix(40)) has no coordinates")
        }
        let known =
            GeoJSON.GeometryType(rawValue: type)
            ?? GeoJSON.GeometryType.allCases.first { $0.rawValue.lowercased() == type.lowercased() }
        guard let known else {
            throw FeatureError("unknown GeoJSON geometry type “\(type.tidyLine.prefix(40))”")
        }
        let parts = try GeoJSON.parts(of: json, as: known) { fault in
            if case .notAPosition = fault { throw FeatureError("a position is not [longitude, latitude]") }
            throw FeatureError("invalid coordinates for a \(type)")
        }
        self = known.isMultipart ? .several(parts.map(Self.init)) : Self(parts[0])
    }

    private init(_ part: GeoJSON.Part) {
        func position(_ vertex: GeoJSON.Position) -> Position { Position(vertex.x, vertex.y) }
        switch part {
        case .point(let vertex): self = .point(position(vertex))
        case .line(let vertices): self = .line(vertices.map(position))
        case .polygon(let rings): self = .area(rings.map { $0.map(position) })
        }
    }
}

extension [UInt8] {
    /// Appends a GeoJSON geometry.
    package mutating func write(_ shape: FeatureShape) {
        switch shape {
        case .point(let position): write("Point") { $0.write(position) }
        case .line(let positions): write("LineString") { $0.write(positions) }
        case .area(let rings): write("Polygon") { $0.list(rings) { $0.write($1) } }
        case .several(let parts): write(parts)
        }
    }

    private mutating func write(_ parts: [FeatureShape]) {
        let points = parts.compactMap { if case .point(let position) = $0 { position } else { nil } }
        let lines = parts.compactMap { if case .line(let positions) = $0 { positions } else { nil } }
        let areas = parts.compactMap { if case .area(let rings) = $0 { rings } else { nil } }
        if points.count == parts.count {
            write("MultiPoint") { $0.write(points) }
        } else if lines.count == parts.count {
            write("MultiLineString") { $0.list(lines) { $0.write($1) } }
        } else if areas.count == parts.count {
            write("MultiPolygon") { $0.list(areas) { $0.list($1) { $0.write($1) } } }
        } else {
            write(#"{"type":"GeometryCollection","geometries":"#)
            list(parts) { $0.write($1) }
            write("}")
        }
    }

    private mutating func write(_ type: String, _ coordinates: (inout [UInt8]) -> Void) {
        write(#"{"type":"\#(type)","coordinates":"#)
        coordinates(&self)
        write("}")
    }

    private mutating func write(_ position: Position) {
        write("[\(position.longitude.decimalText),\(position.latitude.decimalText)]")
    }

    private mutating func write(_ positions: [Position]) { list(positions) { $0.write($1) } }

    /// Appends a JSON list.
    package mutating func list<Value>(_ values: [Value], _ body: (inout [UInt8], Value) -> Void) {
        write("[")
        for (index, value) in values.enumerated() {
            if index > 0 { write(",") }
            body(&self, value)
        }
        write("]")
    }
}
