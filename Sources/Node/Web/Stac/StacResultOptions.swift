import Basics
import HTTPTypes
import Requests

/// Sorts the results of a STAC search and selects their fields (the extensions `sortby` and `fields`).
struct StacResultOptions {
    private var order: [(property: String, isDescending: Bool)] = []
    /// The key paths to include; nil includes all.
    private var included: [[String]]?
    private var excluded: [[String]] = []

    /// Fields without which no client can read an item.
    private static let requiredFields = [
        "id", "type", "geometry", "bbox", "links", "assets", "properties.datetime",
        "properties.start_datetime", "properties.end_datetime",
    ]

    init() {}

    /// - Throws: `Problem` if either parameter is malformed.
    init(order: JSONValue?, fields: JSONValue?) throws {
        if let order { self.order = try Self.order(order) }
        let tooMany = Problem(
            .badRequest, "`sortby` or `fields` has more than \(StacQuery.maxNames) names; use fewer")
        guard self.order.count <= StacQuery.maxNames else { throw tooMany }
        guard let fields else { return }
        var (includes, excludes) = ([String](), [String]())
        if let text = fields.text {
            for part in text.split(separator: ",") {
                let name = part.drop { "+ ".contains($0) }
                if name.hasPrefix("-") {
                    excludes.append(String(name.dropFirst()))
                } else {
                    includes.append(String(name))
                }
            }
        } else if case .object(let lists) = fields, lists.keys.allSatisfy(["include", "exclude"].contains) {
            includes = lists["include"]?.list?.compactMap(\.text) ?? []
            excludes = lists["exclude"]?.list?.compactMap(\.text) ?? []
        } else {
            throw Problem(.badRequest, "`fields` must be an object, such as {\"include\": [\"properties\"]}")
        }
        guard includes.count + excludes.count <= StacQuery.maxNames else { throw tooMany }
        excluded = excludes.map(Self.path)
        // A search that only excludes fields keeps all others.
        guard excludes.isEmpty || !includes.isEmpty || fields["include"] != nil else { return }
        included = (Self.requiredFields + ["stac_version", "collection"] + includes).map(Self.path)
    }

    /// Parses `sortby`: a text such as `-properties.datetime,id`, or a list of fields with directions.
    private static func order(_ value: JSONValue) throws -> [(property: String, isDescending: Bool)] {
        if let text = value.text {
            return text.split(separator: ",").map { part in
                let name = part.drop { "+- ".contains($0) }
                return (String(name), part.drop { $0 == " " }.hasPrefix("-"))
            }
        }
        return try (value.list ?? [.none]).map { term in
            let direction = term["direction"]?.text ?? "asc"
            guard let field = term["field"]?.text, ["asc", "desc"].contains(direction) else {
                throw Problem(
                    .badRequest,
                    "`sortby` must be a list such as "
                        + "[{\"field\": \"properties.datetime\", \"direction\": \"desc\"}]"
                )
            }
            return (field, direction == "desc")
        }
    }

    private static func path(_ name: String) -> [String] {
        // Property names may themselves contain dots.
        name.hasPrefix("properties.")
            ? ["properties", String(name.dropFirst("properties.".count))]
            : name.split(separator: ".", maxSplits: 1).map(String.init)
    }

    /// Whether the search specifies an order.
    var isOrdered: Bool { !order.isEmpty }

    /// Returns the items' indices in sorted order; items without the property come last.
    func order(of items: [JSONValue]) -> [Int] {
        let keys = items.map { item in order.map { ItemFilter.Value(property: $0.property, of: item) } }
        return items.indices.sorted { a, b in
            for (number, term) in order.enumerated() {
                guard let left = keys[a][number] else {
                    if keys[b][number] == nil { continue }
                    return false
                }
                guard let right = keys[b][number] else { return true }
                let found = left.compared(to: right) ?? 0
                if found != 0 { return (found < 0) != term.isDescending }
            }
            return a < b
        }
    }

    /// An item with the fields that are wanted.
    func selectingFields(_ item: JSONValue) -> JSONValue {
        (included.map(item.keeping) ?? item).dropping(excluded)
    }
}

extension JSONValue {
    fileprivate func keeping(_ paths: [[String]]) -> JSONValue {
        guard case .object(let fields) = self else { return self }
        var kept: [String: JSONValue] = [:]
        for (name, value) in fields {
            let matching = paths.filter { $0.first == name }
            guard !matching.isEmpty else { continue }
            kept[name] =
                matching.contains { $0.count == 1 }
                ? value : value.keeping(matching.map { Array($0.dropFirst()) })
        }
        return .object(kept)
    }

    fileprivate func dropping(_ paths: [[String]]) -> JSONValue {
        guard case .object(var fields) = self else { return self }
        for path in paths {
            guard let name = path.first, let value = fields[name] else { continue }
            fields[name] = path.count == 1 ? nil : value.dropping([Array(path.dropFirst())])
        }
        return .object(fields)
    }
}
