public import Basics

/// Translates CQL2 text to CQL2 JSON (OGC 21-065r2, annex B) by recursive descent. Keywords may have any
/// case.
///
///     disjunction = conjunction { OR conjunction }
///     conjunction = negated { AND negated }
///     negated     = { NOT } ( "(" disjunction ")" | function | predicate )
///     predicate   = operand ( comparison operand | IS [NOT] NULL | [NOT] LIKE operand
///                   | [NOT] BETWEEN operand AND operand | [NOT] IN "(" operand { "," operand } ")" )
///     operand     = property | "property" | 'text' | number | TRUE | FALSE | function | WKT geometry
///     function    = name "(" operand { "," operand } ")"
struct FilterParser {
    private static let maxDepth = 64
    private static let maxBytes = 256 << 10
    private static let comparisons: KeyValuePairs = [
        "<>": "<>", "!=": "<>", "<=": "<=", ">=": ">=", "==": "=", "=": "=", "<": "<", ">": ">",
    ]
    /// The GeoJSON geometry types, each with the number of lists around a position.
    private static let geometries: KeyValuePairs = [
        "Point": 0, "LineString": 1, "MultiPoint": 1, "Polygon": 2, "MultiLineString": 2, "MultiPolygon": 3,
    ]

    private let text: String
    private let backslashEscapes: Bool
    private var rest: Substring
    private var depth = 0

    /// - Throws: `RequestError` with the position of a syntax error.
    static func json(_ text: String) throws -> JSONValue {
        guard text.utf8.count <= maxBytes else {
            throw RequestError("`filter` has more than \(maxBytes >> 10) KiB of CQL2 text; use cql2-json")
        }
        func parse(backslashEscapes: Bool) throws -> JSONValue {
            var parser = Self(text: text, backslashEscapes: backslashEscapes, rest: text[...])
            let json = try parser.disjunction()
            guard parser.rest.allSatisfy(\.isWhitespace) else {
                throw parser.failure("expected AND, OR or the end")
            }
            return json
        }
        do { return try parse(backslashEscapes: true) } catch {
            // A string may end with a backslash, as in 'C:\'. If that reading fails too, the first error
            // counts.
            guard text.contains("\\"), let json = try? parse(backslashEscapes: false) else { throw error }
            return json
        }
    }

    private mutating func disjunction() throws -> JSONValue {
        var parts = [try conjunction()]
        while take(word: "or") { parts.append(try conjunction()) }
        return parts.count == 1 ? parts[0] : .operation("or", parts)
    }

    private mutating func conjunction() throws -> JSONValue {
        var parts = [try negated()]
        while take(word: "and") { parts.append(try negated()) }
        return parts.count == 1 ? parts[0] : .operation("and", parts)
    }

    private mutating func negated() throws -> JSONValue {
        var isNegated = false
        while take(word: "not") { isNegated.toggle() }
        let inner = try isNext("(") ? parenthesized { try $0.disjunction() } : predicate()
        return isNegated ? .operation("not", [inner]) : inner
    }

    private mutating func predicate() throws -> JSONValue {
        let left = try operand()
        if let name = left["op"]?.text, name.hasPrefix("s_") || name.hasPrefix("t_") { return left }
        let (isNull, isNegated) = (take(word: "is"), take(word: "not"))
        if isNull, !take(word: "null") { throw failure("expected NULL") }
        let condition = isNull ? .operation("isNull", [left]) : try comparison(left)
        return isNegated ? .operation("not", [condition]) : condition
    }

    private mutating func comparison(_ left: JSONValue) throws -> JSONValue {
        for (mark, name) in Self.comparisons where take(mark) {
            return .operation(name, [left, try operand()])
        }
        if take(word: "like") { return .operation("like", [left, try operand()]) }
        if take(word: "in") { return .operation("in", [left, .list(try list { try $0.operand() })]) }
        guard take(word: "between") else {
            throw failure("expected =, <>, <, <=, >, >=, LIKE, BETWEEN, IN or IS NULL")
        }
        let low = try operand()
        guard take(word: "and") else { throw failure("expected AND") }
        return .operation("between", [left, low, try operand()])
    }

    private mutating func operand() throws -> JSONValue {
        if take("'") { return .text(try quoted(by: "'")) }
        if take("\"") { return .object(["property": .text(try quoted(by: "\""))]) }
        if let number = number() { return number }
        let word = String(rest.prefix(while: Self.isInWord))
        let name = word.lowercased()
        guard let first = word.first else { throw failure("expected a property, a number or 'text'") }
        guard !first.isNumber else { throw failure("write '\(word.prefix(60))' in single quotes") }
        guard name != "null" else { throw failure("write IS NULL or IS NOT NULL") }
        rest.removeFirst(word.count)
        if let truth = Bool(name) { return .flag(truth) }
        guard isNext("(") else { return .object(["property": .text(word)]) }
        for (type, levels) in Self.geometries where type.lowercased() == name {
            return .object(["type": .text(type), "coordinates": try coordinates(levels)])
        }
        let arguments = try list { try $0.operand() }
        switch name {
        case "date", "timestamp": return .object([name: arguments[0]])
        case "interval", "bbox": return .object([name: .list(arguments)])
        default: return .operation(name, arguments)
        }
    }

    private mutating func coordinates(_ levels: Int) throws -> JSONValue {
        if levels > 0 { return .list(try list { try $0.coordinates(levels - 1) }) }
        if isNext("(") { return try parenthesized { try $0.coordinates(0) } }
        var position: [JSONValue] = []
        while let number = number() { position.append(number) }
        return .list(position)
    }

    private mutating func number() -> JSONValue? {
        rest = rest.drop(while: \.isWhitespace)
        var word = rest.prefix(while: Self.isInWord).lowercased()
        // No space is needed between a number and these keywords.
        for keyword in ["and", "or"] where word.hasSuffix(keyword) { word.removeLast(keyword.count) }
        guard let number = Double(word), number.isFinite else { return nil }
        rest.removeFirst(word.count)
        return .number(number)
    }

    /// Reads up to the closing quotation mark. A mark that is doubled or follows a backslash is literal text.
    private mutating func quoted(by mark: Character) throws -> String {
        var found = ""
        while let next = rest.popFirst() {
            let isEscape = (next == mark || backslashEscapes && next == "\\") && rest.first == mark
            guard isEscape || next != mark else { return found }
            found.append(isEscape ? rest.removeFirst() : next)
        }
        throw failure("expected the closing \(mark)")
    }

    private static func isInWord(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || "_:.+-".contains(character)
    }

    private mutating func isNext(_ mark: String) -> Bool {
        rest = rest.drop(while: \.isWhitespace)
        return rest.starts(with: mark)
    }

    private mutating func take(_ mark: String) -> Bool {
        guard isNext(mark) else { return false }
        rest.removeFirst(mark.count)
        return true
    }

    private mutating func take(word: String) -> Bool {
        // A signed number may follow a keyword directly, but `not-cloudy` is a property.
        let next = rest.drop(while: \.isWhitespace).prefix {
            Self.isInWord($0) && (word == "not" || !"+-".contains($0))
        }
        return next.lowercased() == word && take(String(next))
    }

    private mutating func list(of element: (inout Self) throws -> JSONValue) throws -> [JSONValue] {
        try parenthesized { parser in
            var elements = [try element(&parser)]
            while parser.take(",") { elements.append(try element(&parser)) }
            return elements
        }
    }

    private mutating func parenthesized<Part>(_ body: (inout Self) throws -> Part) throws -> Part {
        guard take("(") else { throw failure("expected (") }
        guard depth < Self.maxDepth else {
            throw failure("it is nested more than \(Self.maxDepth) levels deep")
        }
        depth += 1
        defer { depth -= 1 }
        let part = try body(&self)
        guard take(")") else { throw failure("expected )") }
        return part
    }

    private func failure(_ reason: String) -> RequestError {
        let position = text.count - rest.drop(while: \.isWhitespace).count + 1
        return RequestError(
            "cannot read `filter` \(RequestError.quoted(text)) at character \(position): "
                + "\(reason); `filter` takes CQL2 text, such as platform = 'terra'")
    }
}

extension JSONValue {
    /// Builds an operation of CQL2 JSON.
    public static func operation(_ name: String, _ arguments: [JSONValue]) -> JSONValue {
        .object(["op": .text(name), "args": .list(arguments)])
    }
}
