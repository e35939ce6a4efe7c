import Foundation
import HTTPTypes
import Mosaic

/// What a search asks of its items beside their place and time, as CQL2 (OGC 21-065r2) says it in JSON.
///
/// A comparison with a property that an item does not have is neither true nor false, as in SQL; only what is
/// true is found.
indirect enum StacFilter {
    case all([StacFilter])
    case any([StacFilter])
    case not(StacFilter)
    case compares(Comparison, Value, Value)
    case isMissing(Value)
    case isLike(Value, pattern: Value)
    case isOneOf(Value, [Value])
    case meets(GeoShape)
    case lies(Relation, Value, Value)

    enum Comparison: String {
        case equal = "="
        case other = "<>"
        case less = "<"
        case most = "<="
        case more = ">"
        case least = ">="
    }

    /// How two periods lie to each other.
    enum Relation: String, CaseIterable {
        case after = "t_after"
        case before = "t_before"
        case during = "t_during"
        case intersects = "t_intersects"
        case disjoint = "t_disjoint"
    }

    /// One side of a comparison.
    indirect enum Value {
        case property(String)
        case literal(JSONValue)
        case period(Value, Value)
        /// Its text in small letters.
        case folded(Value)
    }

    /// - Throws: `Problem` that names what is unknown.
    init(_ json: JSONValue) throws {
        guard let name = json["op"]?.text?.lowercased(), let given = json["args"]?.list else {
            throw Problem(
                .badRequest,
                "`filter` is not CQL2; use "
                    + "{\"op\": \"<=\", \"args\": [{\"property\": \"eo:cloud_cover\"}, 20]}"
            )
        }
        func value(_ place: Int) throws -> Value {
            guard given.indices.contains(place) else {
                throw Problem(.badRequest, "`filter` has too few values for \(name)")
            }
            return try Value(given[place])
        }
        if let comparison = Comparison(rawValue: name) {
            self = .compares(comparison, try value(0), try value(1))
        } else if let relation = Relation(rawValue: name) {
            self = .lies(relation, try value(0), try value(1))
        } else {
            switch name {
            case "and": self = .all(try given.map { try StacFilter($0) })
            case "or": self = .any(try given.map { try StacFilter($0) })
            case "not": self = .not(try StacFilter(given.first ?? .none))
            case "isnull": self = .isMissing(try value(0))
            case "like": self = .isLike(try value(0), pattern: try value(1))
            case "between":
                self = .all([
                    .compares(.least, try value(0), try value(1)),
                    .compares(.most, try value(0), try value(2)),
                ])
            case "in" where given.count == 2:
                self = .isOneOf(try value(0), try (given[1].list ?? []).map { try Value($0) })
            case "s_intersects": self = try Self.place(given)
            case "s_disjoint": self = .not(try Self.place(given))
            default:
                throw Problem(
                    .badRequest,
                    "`filter` has the unknown operator \(name.prefix(40)); use and, or, not, =, <>, <, <=, "
                        + ">, >=, between, in, like, isNull, s_intersects, s_disjoint, "
                        + Relation.allCases.map(\.rawValue).joined(separator: ", "))
            }
        }
    }

    private static func place(_ given: [JSONValue]) throws -> StacFilter {
        let shapes = given.filter { $0["property"] == nil }
        guard given.count == 2, let shape = shapes.first, shapes.count == 1 else {
            throw Problem(.badRequest, "`filter` must compare the property geometry with a GeoJSON geometry")
        }
        // A geometry may carry the rectangle around it (RFC 7946, section 5).
        guard shape["type"] == nil, let box = shape["bbox"]?.numbers else {
            return .meets(try GeoShape(shape))
        }
        guard box.count == 4 else { throw Problem(.badRequest, "a bbox in `filter` needs four numbers") }
        return .meets(GeoShape(west: box[0], south: box[1], east: box[2], north: box[3]))
    }

    /// The same as STAC's older `query` says it: `{"eo:cloud_cover": {"lt": 20}}`.
    static func reading(query: JSONValue) throws -> StacFilter {
        guard case .object(let properties) = query else {
            throw Problem(
                .badRequest, "`query` must be an object, such as {\"eo:cloud_cover\": {\"lt\": 20}}")
        }
        let names: [String: Comparison] = [
            "eq": .equal, "neq": .other, "lt": .less, "lte": .most, "gt": .more, "gte": .least,
        ]
        return .all(
            try properties.sorted { $0.key < $1.key }.flatMap { name, terms -> [StacFilter] in
                guard case .object(let terms) = terms else {
                    throw Problem(
                        .badRequest, "`query.\(name.prefix(80))` must be an object, such as {\"lt\": 20}")
                }
                let property = Value.property(name)
                return try terms.sorted { $0.key < $1.key }.map { term, value in
                    if let comparison = names[term] {
                        return .compares(comparison, property, .literal(value))
                    }
                    let text = (value.text ?? "").replacing(/[%_\\]/) { "\\" + $0.output }
                    switch term {
                    case "startsWith": return .isLike(property, pattern: .literal(.text(text + "%")))
                    case "endsWith": return .isLike(property, pattern: .literal(.text("%" + text)))
                    case "contains": return .isLike(property, pattern: .literal(.text("%" + text + "%")))
                    case "in": return .isOneOf(property, (value.list ?? []).map { .literal($0) })
                    default:
                        throw Problem(
                            .badRequest,
                            "`query` has the unknown operator \(term.prefix(40)); use eq, neq, lt, lte, gt, "
                                + "gte, startsWith, endsWith, contains or in")
                    }
                }
            })
    }
}

extension StacFilter.Value {
    fileprivate init(_ json: JSONValue) throws {
        if let name = json["property"]?.text {
            self = .property(name)
        } else if let time = json["timestamp"] ?? json["date"] {
            self = .literal(time)
        } else if let ends = json["interval"]?.list, ends.count == 2 {
            self = .period(try Self(ends[0]), try Self(ends[1]))
        } else if let name = json["op"]?.text {
            guard name.lowercased() == "casei", let inner = json["args"]?.list?.first else {
                throw Problem(.badRequest, "`filter` has the unknown function \(name.prefix(40))")
            }
            self = .folded(try Self(inner))
        } else if case .object = json {
            throw Problem(
                .badRequest, "`filter` has a value that is not a number, a text, a time or a property")
        } else {
            self = .literal(json)
        }
    }
}

// MARK: Items

extension StacFilter {
    /// Whether an item fulfils it; nil where the item does not say.
    func holds(for item: JSONValue) throws -> Bool? {
        switch self {
        case .all(let parts):
            let found = try parts.map { try $0.holds(for: item) }
            return found.contains(false) ? false : found.contains(nil) ? nil : true
        case .any(let parts):
            let found = try parts.map { try $0.holds(for: item) }
            return found.contains(true) ? true : found.contains(nil) ? nil : false
        case .not(let part): return try part.holds(for: item).map { !$0 }
        case .isMissing(let value): return value.found(in: item) == nil
        case .compares(let comparison, let left, let right):
            guard let left = left.found(in: item), let right = right.found(in: item) else { return nil }
            return Self.compare(left, right).map(comparison.fits) ?? (comparison == .other)
        case .isOneOf(let value, let choices):
            guard let value = value.found(in: item) else { return nil }
            return choices.compactMap { $0.found(in: item) }.contains { Self.compare(value, $0) == 0 }
        case .isLike(let value, let pattern):
            guard let text = value.found(in: item)?.text, let pattern = pattern.found(in: item)?.text else {
                return nil
            }
            return Self.matches(text, pattern)
        case .meets(let shape):
            guard let geometry = item["geometry"], geometry != .none else { return nil }
            return try GeoShape(geometry).meets(shape)
        case .lies(let relation, let left, let right):
            guard let left = left.period(in: item), let right = right.period(in: item) else { return nil }
            return relation.fits(left, right)
        }
    }

    /// Less than 0, 0, or more; nil for what cannot be compared. Some clients send numbers as texts.
    static func compare(_ left: JSONValue, _ right: JSONValue) -> Int? {
        func order<T: Comparable>(_ a: T, _ b: T) -> Int { a < b ? -1 : a > b ? 1 : 0 }
        switch (left, right) {
        case (.text(let a), .text(let b)):
            guard let first = Timestamp.seconds(a), let second = Timestamp.seconds(b) else {
                return order(a, b)
            }
            return order(first, second)
        case (.flag(let a), .flag(let b)): return a == b ? 0 : nil
        case (.number, _), (_, .number):
            guard let a = left.number ?? left.text.flatMap(Double.init),
                let b = right.number ?? right.text.flatMap(Double.init)
            else { return nil }
            return order(a, b)
        default: return left == right ? 0 : nil
        }
    }

    /// SQL's patterns: `%` for any text, `_` for a character, `\` before one that stands for itself.
    private static func matches(_ text: String, _ pattern: String) -> Bool {
        enum Sign: Equatable {
            case rest, one
            case letter(Character)
        }
        var signs: [Sign] = []
        var isPlain = false
        for character in pattern {
            switch character {
            case "\\" where !isPlain: isPlain = true
            case "%" where !isPlain: signs.append(.rest)
            case "_" where !isPlain: signs.append(.one)
            default:
                isPlain = false
                signs.append(.letter(character))
            }
        }
        let text = Array(text)
        var (place, sign) = (0, 0)
        /// The last `%`, and where its text ends so far.
        var open: (sign: Int, place: Int)?
        while place < text.count {
            if sign < signs.count, signs[sign] == .one || signs[sign] == .letter(text[place]) {
                (place, sign) = (place + 1, sign + 1)
            } else if sign < signs.count, signs[sign] == .rest {
                open = (sign, place)
                sign += 1
            } else if let last = open {
                open = (last.sign, last.place + 1)
                (place, sign) = (last.place + 1, last.sign + 1)
            } else {
                return false
            }
        }
        return signs[sign...].allSatisfy { $0 == .rest }
    }
}

extension StacFilter.Comparison {
    fileprivate func fits(_ order: Int) -> Bool {
        switch self {
        case .equal: order == 0
        case .other: order != 0
        case .less: order < 0
        case .most: order <= 0
        case .more: order > 0
        case .least: order >= 0
        }
    }
}

extension StacFilter.Relation {
    fileprivate func fits(_ a: ClosedRange<Double>, _ b: ClosedRange<Double>) -> Bool {
        switch self {
        case .after: a.lowerBound > b.upperBound
        case .before: a.upperBound < b.lowerBound
        case .during: a.lowerBound > b.lowerBound && a.upperBound < b.upperBound
        case .intersects: a.overlaps(b)
        case .disjoint: !a.overlaps(b)
        }
    }
}

extension StacFilter.Value {
    /// What it is for an item; nil where the item does not have it.
    fileprivate func found(in item: JSONValue) -> JSONValue? {
        switch self {
        case .property(let name): Self.property(name, of: item)
        case .literal(let value): value == .none ? nil : value
        case .folded(let value): value.found(in: item).map { $0.text.map { .text($0.lowercased()) } ?? $0 }
        case .period: nil
        }
    }

    /// A property by its name, with or without `properties.` before it. The time of an item that has a period
    /// is that of its beginning.
    static func property(_ name: String, of item: JSONValue) -> JSONValue? {
        let name = name.hasPrefix("properties.") ? String(name.dropFirst("properties.".count)) : name
        if ["id", "collection", "geometry", "bbox"].contains(name) { return item[name] }
        let properties = item["properties"]
        guard let value = properties?[name], value != .none else {
            return name == "datetime" ? properties?["start_datetime"] : nil
        }
        return value
    }

    /// The seconds from its beginning to its end.
    fileprivate func period(in item: JSONValue) -> ClosedRange<Double>? {
        func end(_ value: Self, _ open: Double) -> Double? {
            guard let text = value.found(in: item)?.text else { return nil }
            return text == ".." ? open : Timestamp.seconds(text)
        }
        var ends = (self, self)
        if case .period(let from, let to) = self { ends = (from, to) }
        if case .property("datetime") = self, item["properties"]?["end_datetime"] != nil {
            ends = (.property("start_datetime"), .property("end_datetime"))
        }
        guard let from = end(ends.0, -.infinity), let to = end(ends.1, .infinity), from <= to else {
            return nil
        }
        return from...to
    }
}
