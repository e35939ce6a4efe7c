/// A condition on the properties of items, in CQL2 text (OGC 21-065r2: Basic CQL2 and the advanced
/// comparisons).
public struct ItemFilter: Sendable {
    /// What a property has, or the text says.
    public enum Value: Codable, Hashable, Sendable {
        case text(String)
        case number(Double)
        case truth(Bool)
        /// Seconds since 1970 of a `TIMESTAMP`, and of the beginning of a `DATE`.
        case instant(Double)
        case day(Double)
        case list([Value])
    }

    indirect enum Operand: Sendable {
        case property(String)
        case literal(Value)
        case lowercased(Operand)
    }

    indirect enum Condition: Sendable {
        case all([Condition])
        case any([Condition])
        case not(Condition)
        /// It holds where the first is below (−1), equal to (0) or above (1) the second.
        case order(Operand, Operand, among: [Int])
        case like(Operand, Operand)
        case isNull(Operand)
    }

    /// UTF-8 bytes.
    public static let maxLength = 16_384
    /// For whoever it leaves without an item.
    public static let remedy = "text goes in single quotes, and arbutus inspect shows the properties"

    /// The properties that it names, sorted.
    public let names: [String]
    private let condition: Condition

    /// - Throws: `RequestError` with the position of what cannot be understood.
    public init(_ text: String) throws {
        var parser = try FilterParser(text)
        condition = try parser.whole()
        names = parser.names.sorted()
    }

    /// Whether the condition holds. As in SQL it is unknown, nil, where a property that decides is missing.
    public func holds(for properties: [String: Value]) -> Bool? { condition.holds(properties) }

    /// What some items have in the properties that it names, for whoever it leaves without any.
    public func values(in items: [[String: Value]]) -> String {
        names.map { name in
            let values = items.compactMap { $0[name] }
            return values.isEmpty ? "none has \(name)" : "\(name) is \(Value.summary(of: values))"
        }.joined(separator: "; ")
    }

    /// Names the items that it leaves out only because they lack a property; nil without any.
    public func warning(about rejected: [[String: Value]]) -> String? {
        let open = rejected.filter { holds(for: $0) == nil }
        let lacked = names.filter { name in open.contains { $0[name] == nil } }
        guard !lacked.isEmpty else { return nil }
        return "`filter` leaves out \(open.count) item\(open.count == 1 ? "" : "s") without "
            + "\(lacked.joined(separator: " or ")); to keep such items, add OR \(lacked[0]) IS NULL"
    }
}

extension ItemFilter.Condition {
    fileprivate func holds(_ properties: [String: ItemFilter.Value]) -> Bool? {
        func any(_ results: [Bool?]) -> Bool? {
            results.contains(true) ? true : results.contains(nil) ? nil : false
        }
        switch self {
        case .any(let parts): return any(parts.map { $0.holds(properties) })
        case .all(let parts): return any(parts.map { $0.holds(properties).map(!) }).map(!)
        case .not(let part): return part.holds(properties).map(!)
        case .isNull(let operand): return operand.values(properties) == nil
        case .order(let left, let right, let wanted):
            guard let left = left.values(properties), let right = right.values(properties) else { return nil }
            return any(
                left.flatMap { a in
                    right.map { (a.order(to: $0) ?? $0.order(to: a).map(-)).map(wanted.contains) }
                })
        case .like(let operand, let pattern):
            guard case .text(let pattern) = pattern.values(properties)?.first else { return nil }
            return operand.values(properties).flatMap { any($0.map { $0.isLike(pattern) }) }
        }
    }
}

extension ItemFilter.Operand {
    /// Its value, or the members of its list: a comparison holds if it does for one of them.
    fileprivate func values(_ properties: [String: ItemFilter.Value]) -> [ItemFilter.Value]? {
        switch self {
        case .literal(let value): [value]
        case .property(let name): properties[name].map { if case .list(let all) = $0 { all } else { [$0] } }
        case .lowercased(let inner):
            inner.values(properties)?.map {
                if case .text(let text) = $0 { .text(text.lowercased()) } else { $0 }
            }
        }
    }
}

extension ItemFilter.Value {
    /// nil for null, objects and empty texts, which say nothing.
    public init?(_ json: Json) {
        func scalar(_ json: Json) -> Self? {
            json.string.map(Self.text) ?? json.number.map(Self.number) ?? json.bool.map(Self.truth)
        }
        guard let value = scalar(json) ?? json.array.map({ .list($0.compactMap(scalar)) }), value != .text("")
        else { return nil }
        self = value
    }

    /// As a filter writes it.
    public var written: String {
        switch self {
        case .text(let text):
            "'\(RequestError.quoted(text).dropFirst().dropLast().replacing("'", with: "''"))'"
        case .number(let number): RequestError.shown(number)
        case .truth(let truth): "\(truth)"
        case .instant(let time): "TIMESTAMP('\(Timestamp.text(time))')"
        case .day(let time): "DATE('\(Timestamp.day(time))')"
        case .list(let all): "(\(all.prefix(8).map(\.written).joined(separator: ", ")))"
        }
    }

    /// The different ones among some, for people; of many the lowest and the highest.
    public static func summary(of values: [Self]) -> String {
        let numbers = Set(values.compactMap { if case .number(let number) = $0 { number } else { nil } })
        let all =
            numbers.isEmpty ? Set(values.map(\.written)).sorted() : numbers.sorted().map(RequestError.shown)
        return all.count > 6 ? "\(all[0]) to \(all[all.count - 1])" : all.joined(separator: ", ")
    }

    /// −1, 0 or 1; nil for values of different kinds. Catalogues write numbers and times as text.
    fileprivate func order(to other: Self) -> Int? {
        func order<T: Comparable>(_ a: T?, _ b: T) -> Int? { a.map { $0 < b ? -1 : $0 == b ? 0 : 1 } }
        switch (self, other) {
        case (.number(let a), .number(let b)): return order(a, b)
        case (.truth(let a), .truth(let b)): return order(a ? 1 : 0, b ? 1 : 0)
        case (.text(let a), .number(let b)): return order(Double(a), b)
        case (.text(let a), .instant(let b)): return order(Timestamp.seconds(a), b)
        case (.text(let a), .day(let b)):
            return order(Timestamp.seconds(a).map { ($0 / 86_400).rounded(.down) * 86_400 }, b)
        case (.text(let a), .text(let b)):
            let time = Timestamp.seconds(b).map { b.utf8.count > 10 ? Self.instant($0) : .day($0) }
            return time.flatMap(self.order) ?? order(a, b)
        default: return nil
        }
    }

    /// `%` stands for any text, `_` for a character, and `\` takes that meaning from the next one.
    fileprivate func isLike(_ pattern: String) -> Bool? {
        guard case .text(let whole) = self else { return nil }
        let text = Array(whole)
        // These are the lengths of the text's beginnings that the pattern so far matches.
        var (ends, rest) = ([0], pattern[...])
        while let mark = rest.popFirst(), let first = ends.first {
            let own = mark == "\\" ? rest.popFirst() : mark
            ends =
                mark == "%"
                ? Array(first...text.count)
                : ends.filter { $0 < text.count && (mark == "_" || text[$0] == own) }.map { $0 + 1 }
        }
        return ends.last == text.count
    }
}
