import Basics

/// Checks a filter in CQL2 JSON, and builds the condition that `ItemFilter` evaluates.
struct FilterCompiler {
    /// The results that each comparison accepts: less (−1), equal (0) or greater (1).
    private static let orders = ["=": [0], "<": [-1], "<=": [-1, 0], ">": [1], ">=": [0, 1]]

    /// The properties that the filter names.
    private(set) var names: Set<String> = []
    private(set) var hasTemporalOperator = false

    /// - Throws: `RequestError` that names the unknown operator or the invalid argument.
    mutating func condition(_ json: JSONValue) throws -> ItemFilter.Condition {
        guard let name = json["op"]?.text?.lowercased(), let arguments = json["args"]?.list else {
            throw RequestError(
                #"`filter` is not CQL2; use {"op": "<=", "args": [{"property": "eo:cloud_cover"}, 20]}"#)
        }
        switch name {
        case "and": return .all(try arguments.map { try condition($0) })
        case "or": return .any(try arguments.map { try condition($0) })
        case "not": return .not(try condition(arguments.first ?? .none))
        case "s_intersects": return .intersects(try shape(arguments))
        case "s_disjoint": return .not(.intersects(try shape(arguments)))
        default: return try predicate(name, arguments)
        }
    }

    private mutating func predicate(_ name: String, _ arguments: [JSONValue]) throws -> ItemFilter.Condition {
        func value(_ index: Int) throws -> ItemFilter.Operand {
            guard index < arguments.count else {
                throw RequestError("`filter` has too few arguments for \(name)")
            }
            return try operand(arguments[index])
        }
        if let orders = Self.orders[name] { return try .order(value(0), value(1), among: orders) }
        if let relation = ItemFilter.TemporalRelation(rawValue: name) {
            hasTemporalOperator = true
            return try .temporal(relation, value(0), value(1))
        }
        switch name {
        case "<>": return .not(try .order(value(0), value(1), among: [0]))
        case "isnull": return try .isNull(value(0))
        case "like": return try .like(value(0), value(1))
        case "between":
            return try .all([
                .order(value(0), value(1), among: [0, 1]), .order(value(0), value(2), among: [-1, 0]),
            ])
        case "in" where arguments.count == 2:
            let left = try value(0)
            return .any(try (arguments[1].list ?? []).map { .order(left, try operand($0), among: [0]) })
        default:
            throw RequestError(
                "`filter` has the unknown operator \(name.prefix(40).filter(\.isPrintable)); use and, or, "
                    + "not, =, <>, <, <=, >, >=, between, in, like, isNull, s_intersects, s_disjoint, "
                    + ItemFilter.TemporalRelation.allCases.map(\.rawValue).joined(separator: ", "))
        }
    }

    private mutating func shape(_ arguments: [JSONValue]) throws -> GeoShape {
        let shapes = arguments.filter { $0["property"] == nil }
        guard arguments.count == 2, shapes.count == 1 else {
            throw RequestError(
                "a spatial operator in `filter` needs the `geometry` property and one literal, such as "
                    + "POINT(15 47)")
        }
        names.insert("geometry")
        // A geometry may have a bounding box as a member (RFC 7946, section 5).
        guard shapes[0]["type"] == nil, let box = shapes[0]["bbox"]?.numbers else {
            return try GeoShape(shapes[0])
        }
        guard box.count == 4 else { throw RequestError("a bbox in `filter` needs four numbers") }
        return GeoShape(west: box[0], south: box[1], east: box[2], north: box[3])
    }

    private mutating func operand(_ json: JSONValue) throws -> ItemFilter.Operand {
        guard case .object = json else { return .literal(ItemFilter.Value(tree: json)) }
        if let written = json["property"]?.text {
            let name = String(written.trimmingPrefix("properties."))
            guard !name.isEmpty, name.allSatisfy(\.isPrintable) else {
                throw RequestError("`filter` has the invalid property name \(RequestError.quoted(written))")
            }
            names.insert(name)
            return .property(name)
        }
        if let written = json["timestamp"] ?? json["date"] {
            if written.text == ".." { return .literal(.text("..")) }
            guard let time = written.text.flatMap(ItemFilter.Value.time) else {
                throw RequestError(
                    "`filter` has an invalid time; "
                        + "use DATE('2024-07-01') or TIMESTAMP('2024-07-01T10:00:00Z')"
                )
            }
            return .literal(time)
        }
        if let ends = json["interval"]?.list, ends.count == 2 {
            return try .interval(operand(ends[0]), operand(ends[1]))
        }
        guard let name = json["op"]?.text else {
            throw RequestError("`filter` has a value that is not a number, a string, a time or a property")
        }
        guard name.lowercased() == "casei", let inner = json["args"]?.list?.first else {
            throw RequestError(
                "`filter` has the unknown function \(RequestError.quoted(name)); "
                    + "use CASEI, DATE, TIMESTAMP or INTERVAL")
        }
        let value = try operand(inner)
        // A constant is converted once, and not for each item and comparison.
        if case .literal(.text(let text)?) = value { return .literal(.text(text.lowercased())) }
        return .lowercased(value)
    }
}
