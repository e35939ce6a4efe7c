/// Reads and writes geometries as well-known text (WKT), such as `POINT (15.44 47.07)`.
package enum WellKnownText {
    /// - Throws: `FeatureError` with the reason, but not the position in the file.
    static func read(_ text: String) throws -> FeatureShape {
        var reader = TextReader(text)
        reader.skipSpace()
        if reader.next(5).uppercased() == "SRID=" {
            reader.offset += 5
            let code = reader.digits()
            guard code == "4326", reader.take(";") else {
                throw FeatureError("the geometry is in EPSG:\(code); save it in WGS 84 (EPSG:4326)")
            }
        }
        let shape = try shape(&reader, depth: 0)
        guard reader.isAtEnd else { throw FeatureError("there is text after the geometry") }
        return shape
    }

    private static func shape(_ reader: inout TextReader, depth: Int) throws -> FeatureShape {
        reader.skipSpace()
        let word = reader.word().uppercased()
        reader.skipSpace()
        // The type may have a dimension suffix, as in POINT Z, POINTZ and POINT ZM.
        let start = reader.offset
        if !["Z", "M", "ZM"].contains(reader.word().uppercased()) { reader.offset = start }
        let suffix = ["ZM", "Z", "M"].first { word.hasSuffix($0) } ?? ""
        switch word.dropLast(suffix.count) {
        case "POINT": return .point(try list(&reader, position)[0])
        case "LINESTRING", "LINEARRING": return .line(try list(&reader, position))
        case "POLYGON": return .area(try list(&reader, line))
        case "MULTIPOINT": return .several(try list(&reader) { .point(try memberPoint(&$0)) })
        case "MULTILINESTRING": return .several(try list(&reader) { .line(try line(&$0)) })
        case "MULTIPOLYGON": return .several(try list(&reader) { .area(try list(&$0, line)) })
        case "GEOMETRYCOLLECTION":
            guard depth < 8 else { throw FeatureError("the geometry is nested too deeply") }
            return .several(try list(&reader) { try shape(&$0, depth: depth + 1) })
        default: throw FeatureError("“\(word.prefix(40))” is not a geometry such as POINT (15.44 47.07)")
        }
    }

    private static func list<Value>(
        _ reader: inout TextReader, _ value: (inout TextReader) throws -> Value
    ) throws -> [Value] {
        guard reader.take("(") else { throw FeatureError("the geometry is empty or has no brackets") }
        var values: [Value] = []
        repeat { values.append(try value(&reader)) } while reader.take(",")
        guard reader.take(")") else { throw FeatureError("a bracket of the geometry is not closed") }
        return values
    }

    private static func line(_ reader: inout TextReader) throws -> [Position] {
        try list(&reader, position)
    }

    /// Both `MULTIPOINT ((1 2), (3 4))` and `MULTIPOINT (1 2, 3 4)` are in use.
    private static func memberPoint(_ reader: inout TextReader) throws -> Position {
        guard reader.take("(") else { return try position(&reader) }
        let point = try position(&reader)
        guard reader.take(")") else { throw FeatureError("a bracket of the geometry is not closed") }
        return point
    }

    private static func position(_ reader: inout TextReader) throws -> Position {
        guard let longitude = reader.number(), let latitude = reader.number() else {
            throw FeatureError("each position of the geometry needs two numbers")
        }
        // Skip the Z and M coordinates.
        while reader.number() != nil { continue }
        return Position(longitude, latitude)
    }

    package static func write(_ shape: FeatureShape) -> String {
        func list<Value>(_ values: [Value], _ text: (Value) -> String) -> String {
            "(" + values.map(text).joined(separator: ", ") + ")"
        }
        func position(_ position: Position) -> String {
            "\(position.longitude.decimalText) \(position.latitude.decimalText)"
        }
        func line(_ positions: [Position]) -> String { list(positions, position) }
        switch shape {
        case .point(let point): return "POINT (\(position(point)))"
        case .line(let positions): return "LINESTRING " + line(positions)
        case .area(let rings): return "POLYGON " + list(rings, line)
        case .several(let parts):
            let written = parts.map(write)
            for type in ["POINT ", "LINESTRING ", "POLYGON "] where written.allSatisfy({ $0.hasPrefix(type) })
            {
                return "MULTI" + type + list(written) { String($0.dropFirst(type.count)) }
            }
            return "GEOMETRYCOLLECTION " + list(written, \.self)
        }
    }
}
