import HTTPTypes

/// Reads CQL2 as text, `eo:cloud_cover <= 20 AND datetime >= TIMESTAMP('2024-07-01T00:00:00Z')`, and gives
/// what the same says in JSON (OGC 21-065r2, annex B).
struct CqlText {
    private var tokens: [CqlToken]
    private var depth = 0
    /// Parentheses inside each other, at most.
    private static let maxDepth = 64
    /// Bytes of a text at most.
    private static let longest = 256 << 10

    /// - Throws: `Problem` that says where the text cannot be read.
    static func json(_ text: String) throws -> JSONValue {
        guard text.utf8.count <= longest else {
            throw Problem(.badRequest, "`filter` has more than \(longest >> 10) KiB; use cql2-json")
        }
        var reader = CqlText(tokens: try CqlToken.all(in: text).reversed())
        let found = try reader.disjunction()
        guard reader.tokens.isEmpty else { throw reader.stuck() }
        return found
    }

    // MARK: Tokens

    private func stuck() -> Problem {
        let rest = tokens.reversed().prefix(3).map { token in
            switch token {
            case .word(let text), .name(let text), .sign(let text): text
            case .text(let text): "'\(text)'"
            case .number(let number): "\(number)"
            }
        }
        let place = rest.isEmpty ? "its end" : rest.joined(separator: " ")
        return Problem(.badRequest, "`filter` is not CQL2 at \(place.prefix(80)); write eo:cloud_cover <= 20")
    }

    /// Takes a word whatever its letters, or a sign, if it comes next.
    private mutating func takes(_ wanted: String) -> Bool {
        switch tokens.last {
        case .word(let text) where text.uppercased() == wanted: break
        case .sign(wanted): break
        default: return false
        }
        tokens.removeLast()
        return true
    }

    private mutating func expect(_ wanted: String) throws { if !takes(wanted) { throw stuck() } }

    private static func term(_ name: String, _ values: [JSONValue]) -> JSONValue {
        .object(["op": .text(name), "args": .list(values)])
    }

    private mutating func descend() throws {
        depth += 1
        guard depth <= Self.maxDepth + 1 else {
            throw Problem(.badRequest, "`filter` has too many parentheses; nest at most \(Self.maxDepth)")
        }
    }

    // MARK: Terms

    private mutating func disjunction() throws -> JSONValue {
        try descend()
        defer { depth -= 1 }
        var parts = [try conjunction()]
        while takes("OR") { parts.append(try conjunction()) }
        return parts.count == 1 ? parts[0] : Self.term("or", parts)
    }

    private mutating func conjunction() throws -> JSONValue {
        var parts = [try negation()]
        while takes("AND") { parts.append(try negation()) }
        return parts.count == 1 ? parts[0] : Self.term("and", parts)
    }

    private mutating func negation() throws -> JSONValue {
        if takes("NOT") { return Self.term("not", [try predicate()]) }
        return try predicate()
    }

    private mutating func predicate() throws -> JSONValue {
        if takes("(") {
            let inner = try disjunction()
            try expect(")")
            return inner
        }
        if case .word(let name)? = tokens.last,
            name.lowercased().hasPrefix("s_") || name.lowercased().hasPrefix("t_"),
            tokens.dropLast().last == .sign("(")
        {
            tokens.removeLast()
            return Self.term(name.lowercased(), try values())
        }
        let left = try value()
        if takes("IS") {
            let isNot = takes("NOT")
            try expect("NULL")
            return isNot ? Self.term("not", [Self.term("isNull", [left])]) : Self.term("isNull", [left])
        }
        let isNot = takes("NOT")
        let found = try comparison(left)
        return isNot ? Self.term("not", [found]) : found
    }

    private mutating func comparison(_ left: JSONValue) throws -> JSONValue {
        if takes("LIKE") { return Self.term("like", [left, try value()]) }
        if takes("IN") { return Self.term("in", [left, .list(try values())]) }
        if takes("BETWEEN") {
            let low = try value()
            try expect("AND")
            return Self.term("between", [left, low, try value()])
        }
        for sign in ["=", "<>", "<", "<=", ">", ">="] where takes(sign) {
            return Self.term(sign, [left, try value()])
        }
        throw stuck()
    }

    /// Values in parentheses.
    private mutating func values() throws -> [JSONValue] {
        try expect("(")
        try descend()
        defer { depth -= 1 }
        var found = [try value()]
        while takes(",") { found.append(try value()) }
        try expect(")")
        return found
    }

    private mutating func value() throws -> JSONValue {
        guard let token = tokens.popLast() else { throw stuck() }
        switch token {
        case .text(let text): return .text(text)
        case .number(let number): return .number(number)
        case .name(let name): return .object(["property": .text(name)])
        case .sign:
            tokens.append(token)
            throw stuck()
        case .word(let word):
            switch word.uppercased() {
            case "TRUE": return .flag(true)
            case "FALSE": return .flag(false)
            case "TIMESTAMP", "DATE": return .object([word.lowercased(): try values()[0]])
            case "INTERVAL": return .object(["interval": .list(try values())])
            case "BBOX": return .object(["bbox": .list(try values())])
            case "CASEI": return Self.term(word.lowercased(), try values())
            default: break
            }
            guard let shape = Self.shapes[word.uppercased()], tokens.last == .sign("(") else {
                return .object(["property": .text(word)])
            }
            return .object(["type": .text(shape.name), "coordinates": try coordinates(shape.depth)])
        }
    }

    // MARK: Shapes

    /// Geometries by their names in well-known text, and how deep the lists of their places lie.
    private static let shapes: [String: (name: String, depth: Int)] = [
        "POINT": ("Point", 0), "LINESTRING": ("LineString", 1), "MULTIPOINT": ("MultiPoint", 1),
        "POLYGON": ("Polygon", 2), "MULTILINESTRING": ("MultiLineString", 2),
        "MULTIPOLYGON": ("MultiPolygon", 3),
    ]

    private mutating func coordinates(_ depth: Int) throws -> JSONValue {
        if depth == 0 {
            let isWrapped = takes("(")
            var numbers: [JSONValue] = []
            while case .number(let number)? = tokens.last {
                numbers.append(.number(number))
                tokens.removeLast()
            }
            if isWrapped { try expect(")") }
            return .list(numbers)
        }
        try expect("(")
        var parts = [try coordinates(depth - 1)]
        while takes(",") { parts.append(try coordinates(depth - 1)) }
        try expect(")")
        return .list(parts)
    }
}
