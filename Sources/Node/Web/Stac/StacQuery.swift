import Basics
import Foundation
import HTTPTypes
import Requests

/// A parsed STAC item search, with the extensions `query`, `filter`, `sortby` and `fields`. Unknown
/// parameters are rejected by name, because ignoring them would give misleading results.
struct StacQuery {
    private(set) var bbox: [Double]?
    private(set) var datetime: String?
    var ids: Set<String>?
    var collections: [String]?
    /// A GeoJSON geometry.
    private(set) var intersects: JSONValue?
    private(set) var limit = 10
    /// The number of matches to skip, which the paging parameter `token` carries.
    private(set) var start = 0
    private(set) var filters: [ItemFilter] = []
    private(set) var resultOptions = StacResultOptions()
    /// The area that `bbox` or `intersects` draws.
    let shape: GeoShape?
    private var times: ClosedRange<Date>?
    /// The original parameters, for the link to the next page.
    private let parameters: [String: JSONValue]

    private static let maxItems = 1000
    /// The maximum number of collections, of fields, and of properties to sort by.
    static let maxNames = 256

    /// The supported parameters, each with the type to which its text in a URL is converted.
    private static let supported: [(name: String, kind: Kind)] = [
        ("bbox", .numbers), ("datetime", .text), ("intersects", .json), ("ids", .texts),
        ("collections", .texts), ("limit", .number), ("token", .text), ("query", .json),
        ("filter", .jsonOrText),
        ("filter-lang", .text), ("filter-crs", .text), ("sortby", .jsonOrText), ("fields", .jsonOrText),
    ]

    private enum Kind { case text, number, numbers, texts, json, jsonOrText }

    /// - Throws: `JsonSyntaxError`, or a `Problem` for an invalid parameter.
    init(parsing body: some Sequence<UInt8>) throws {
        guard case .object(let fields) = try JSONValue(parsing: body) else {
            throw Problem(.badRequest, "a search must be an object, such as {\"collections\": [\"mosaics\"]}")
        }
        try self.init(fields)
    }

    /// - Parameter query: the raw query string, in which `%2B` is a plus sign and `+` is usually a space.
    init(query: String) throws {
        var fields: [String: JSONValue] = [:]
        for pair in query.split(separator: "&") {
            let sides = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map {
                String($0)
            }
            let name = sides[0].removingPercentEncoding ?? sides[0]
            let text = sides.count > 1 ? sides[1] : ""
            guard let kind = Self.supported.first(where: { $0.name == name })?.kind else {
                throw Self.unknown(name)
            }
            let new = try Self.value(of: name, text, kind)
            // Some clients repeat a name for each value.
            fields[name] =
                if let old = fields[name]?.list, let new = new.list { .list(old + new) } else { new }
        }
        try self.init(fields)
    }

    private static func unknown(_ name: String) -> Problem {
        Problem(
            .badRequest,
            "unknown parameter `\(name.prefix(80))`; use one of "
                + supported.map(\.name).joined(separator: ", "))
    }

    /// Converts a URL parameter to its JSON form.
    private static func value(of name: String, _ sent: String, _ kind: Kind) throws -> JSONValue {
        let text = sent.removingPercentEncoding ?? sent
        let parts = text.split(separator: ",").map(String.init)
        // A plus sign encodes a space, as in HTML forms, except before a time zone offset.
        let plain = sent.replacing(/\+(?![0-9]{2}:[0-9]{2})/, with: " ").removingPercentEncoding ?? text
        let isJSON = plain.drop { $0 == " " }.first.map { "{[".contains($0) } ?? false
        switch kind {
        case .text: return .text(text)
        case .number:
            guard let number = Int(text) else {
                throw Problem(
                    .badRequest, "invalid value \(text.prefix(20)) for \(name); use an integer of at least 1")
            }
            return .number(Double(number))
        case .numbers:
            return .list(
                try parts.map { part in
                    guard let number = Double(part.trimmingCharacters(in: .whitespaces)) else {
                        throw Problem(
                            .badRequest,
                            "invalid value \(text.prefix(80)) for \(name); use west,south,east,north")
                    }
                    return .number(number)
                })
        case .texts: return .list(parts.map { .text($0) })
        case .jsonOrText where !isJSON: return .text(name == "filter" ? plain : text)
        case .json, .jsonOrText:
            do { return try JSONValue(parsing: plain.utf8) } catch {
                throw Problem(.badRequest, "`\(name)` is not valid JSON: \(DecodingErrorText.message(error))")
            }
        }
    }

    private init(_ fields: [String: JSONValue]) throws {
        let fields = fields.filter { $0.value != .none }
        if let name = fields.keys.sorted().first(where: { key in !Self.supported.contains { $0.name == key } }
        ) {
            throw Self.unknown(name)
        }
        func texts(_ name: String) throws -> [String]? {
            guard let value = fields[name] else { return nil }
            guard let list = value.list ?? value.text.map({ [.text($0)] }),
                list.allSatisfy({ $0.text != nil })
            else { throw Problem(.badRequest, "`\(name)` must be a list of strings") }
            return list.compactMap(\.text)
        }
        func text(_ name: String) throws -> String? {
            guard let value = fields[name] else { return nil }
            guard let text = value.text else { throw Problem(.badRequest, "`\(name)` must be a string") }
            return text
        }
        parameters = fields
        (ids, collections) = (try texts("ids").map(Set.init), try texts("collections"))
        datetime = try text("datetime")
        start = min(max(0, Int(try text("token") ?? "0") ?? 0), .max / 2)
        guard collections?.count ?? 0 <= Self.maxNames else {
            throw Problem(.badRequest, "`collections` has more than \(Self.maxNames) names; use fewer")
        }
        if let value = fields["limit"] {
            guard let number = value.number.flatMap({ Int(exactly: $0) }), number >= 1 else {
                throw Problem(.badRequest, "invalid value for limit; use an integer of at least 1")
            }
            limit = min(number, Self.maxItems)
        }
        bbox = try fields["bbox"].map(Self.box)
        intersects = fields["intersects"]
        if bbox != nil, intersects != nil {
            throw Problem(.badRequest, "use bbox or intersects, not both")
        }
        let rectangle = bbox.map { GeoShape(west: $0[0], south: $0[1], east: $0[2], north: $0[3]) }
        shape = try rectangle ?? intersects.map { json in try Self.checked { try GeoShape(json) } }
        times = try datetime.map(Self.interval)
        resultOptions = try StacResultOptions(order: fields["sortby"], fields: fields["fields"])
        if let query = fields["query"] {
            filters.append(try Self.checked { try ItemFilter(json: StacFilter.cql(query: query)) })
        }
        if let filter = fields["filter"] {
            filters.append(
                try Self.filter(filter, language: try text("filter-lang"), in: try text("filter-crs")))
        }
    }

    /// Reports an invalid geometry or filter as a bad request.
    private static func checked<Parsed>(_ parse: () throws -> Parsed) throws -> Parsed {
        do { return try parse() } catch let error as RequestError {
            throw Problem(.badRequest, error.description)
        }
    }

    private static func box(_ value: JSONValue) throws -> [Double] {
        let numbers = value.numbers ?? []
        guard numbers.count == 4 || numbers.count == 6, numbers.count == value.list?.count,
            numbers.allSatisfy(\.isFinite)
        else { throw Problem(.badRequest, "bbox has \(numbers.count) numbers; use west,south,east,north") }
        // A box of six numbers also has the lowest and the highest elevation, which are dropped.
        let flat = numbers.count == 6 ? [numbers[0], numbers[1], numbers[3], numbers[4]] : numbers
        guard flat[1] <= flat[3] else {
            throw Problem(.badRequest, "south is above north in bbox; use west,south,east,north")
        }
        return flat
    }

    private static func filter(_ filter: JSONValue, language: String?, in crs: String?) throws -> ItemFilter {
        if let crs, !crs.hasSuffix("CRS84") {
            throw Problem(
                .badRequest, "`filter-crs` \(crs.prefix(80)) is not supported; use longitude, latitude")
        }
        switch language?.lowercased() {
        case nil, "cql2-json", "cql2-text":
            return try checked { try ItemFilter(json: filter) }
        case let other?:
            throw Problem(
                .badRequest, "`filter-lang` \(other.prefix(40)) is not supported; use cql2-text or cql2-json")
        }
    }

    // MARK: Items

    /// Whether an item has the ids, place, time and properties that are asked for.
    func matches(_ item: JSONValue) throws -> Bool {
        if let ids, !ids.isEmpty, !ids.contains(item["id"]?.text ?? "") { return false }
        if let shape, let geometry = item["geometry"], geometry != .none,
            try !shape.intersects(Self.checked { try GeoShape(geometry) })
        {
            return false
        }
        return isInTime(item) && passesFilters(item)
    }

    /// Whether an item has the properties that are asked for.
    func passesFilters(_ item: JSONValue) -> Bool {
        filters.allSatisfy { $0.holds(forItem: item) == true }
    }

    private func isInTime(_ item: JSONValue) -> Bool {
        guard let times else { return true }
        let properties = item["properties"]
        let from = properties?["start_datetime"]?.text ?? properties?["datetime"]?.text ?? ""
        let to = properties?["end_datetime"]?.text ?? properties?["datetime"]?.text ?? ""
        guard let begin = Self.time(from), let end = Self.time(to) else { return false }
        return begin <= times.upperBound && end >= times.lowerBound
    }

    /// Returns whether a time, in seconds since 1970, matches the query. Nil matches only without `datetime`.
    func isInTime(_ seconds: Double?) -> Bool {
        guard let times else { return true }
        return seconds.map { times.contains(Date(timeIntervalSince1970: $0)) } ?? false
    }

    /// Parses an RFC 3339 time, or an interval `from/to` in which `..` or an empty text is an open end.
    private static func interval(_ text: String) throws -> ClosedRange<Date> {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        let wrong = Problem(
            .badRequest, "invalid time \(text.prefix(80)) in datetime; use 2024-07-01T00:00:00Z/..")
        func end(_ part: String, _ open: Date) throws -> Date {
            if part.isEmpty || part == ".." { return open }
            guard let time = Self.time(part) else { throw wrong }
            return time
        }
        let isOpen = { (part: String) in part.isEmpty || part == ".." }
        guard (1...2).contains(parts.count), !parts.allSatisfy(isOpen) else { throw wrong }
        let from = try end(parts[0], .distantPast)
        let to = parts.count == 1 ? from : try end(parts[1], .distantFuture)
        guard from <= to else {
            throw Problem(.badRequest, "datetime \(text.prefix(80)) ends before it starts")
        }
        return from...to
    }

    /// Parses a time strictly by RFC 3339, section 5.6.
    private static func time(_ text: String) -> Date? {
        let upper = text.uppercased()
        let form = /\d{4}-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)/
        guard let parts = upper.wholeMatch(of: form)?.output, let month = Int(parts.1),
            let day = Int(parts.2),
            let hour = Int(parts.3), let minute = Int(parts.4), let second = Int(parts.5),
            (1...12).contains(month), (1...31).contains(day), hour < 24, minute < 60, second <= 60
        else { return nil }
        for style in [Date.ISO8601FormatStyle(), Date.ISO8601FormatStyle(includingFractionalSeconds: true)] {
            if let date = try? style.parse(upper) { return date }
        }
        return nil
    }

    // MARK: Paging

    /// Returns the link to the next page.
    func next(after start: Int, _ address: String, isPost: Bool) throws -> JSONValue {
        var body = parameters
        body["limit"] = .number(Double(limit))
        body["token"] = .text("\(start)")
        let geo = JSONValue.text("application/geo+json")
        guard !isPost else {
            return .object([
                "rel": .text("next"), "type": geo, "method": .text("POST"), "href": .text(address),
                "body": .object(body),
            ])
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let parts = try body.sorted { $0.key < $1.key }.map { name, value in
            let isList = ["bbox", "ids", "collections"].contains(name)
            let texts = try (isList ? value.list ?? [value] : [value]).map {
                try $0.text ?? String(decoding: encoder.encode($0), as: UTF8.self)
            }
            let text = texts.joined(separator: ",")
            return "\(name)=\(text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? "")"
        }
        return .object([
            "rel": .text("next"), "type": geo, "method": .text("GET"),
            "href": .text("\(address)?\(parts.joined(separator: "&"))"),
        ])
    }
}
