import HTTPTypes

/// How a search wants its items: in which order (STAC's extension `sortby`), and with which fields
/// (`fields`).
struct StacForm {
    private var order: [(property: String, isFalling: Bool)] = []
    /// nil: all.
    private var included: [[String]]?
    private var excluded: [[String]] = []

    /// Fields without which no client can read an item.
    private static let least = [
        "id", "type", "geometry", "bbox", "links", "assets", "properties.datetime",
        "properties.start_datetime", "properties.end_datetime",
    ]

    init() {}

    /// - Throws: `Problem` when one of them has another form.
    init(order: JSONValue?, fields: JSONValue?) throws {
        if let order { self.order = try Self.order(order) }
        let tooMany = Problem(
            .badRequest, "`sortby` or `fields` has more than \(StacQuery.maxNames) names; name fewer")
        guard self.order.count <= StacQuery.maxNames else { throw tooMany }
        guard let fields else { return }
        var (more, less) = ([String](), [String]())
        if let text = fields.text {
            for part in text.split(separator: ",") {
                let name = part.drop { "+ ".contains($0) }
                if name.hasPrefix("-") {
                    less.append(String(name.dropFirst()))
                } else {
                    more.append(String(name))
                }
            }
        } else if case .object(let lists) = fields, lists.keys.allSatisfy(["include", "exclude"].contains) {
            more = lists["include"]?.list?.compactMap(\.text) ?? []
            less = lists["exclude"]?.list?.compactMap(\.text) ?? []
        } else {
            throw Problem(.badRequest, "`fields` must be an object, such as {\"include\": [\"properties\"]}")
        }
        guard more.count + less.count <= StacQuery.maxNames else { throw tooMany }
        included = (Self.least + ["stac_version", "collection"] + more).map(Self.path)
        excluded = less.map(Self.path)
    }

    /// `-properties.datetime,id`, or a list of fields with their directions.
    private static func order(_ value: JSONValue) throws -> [(property: String, isFalling: Bool)] {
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
        // Names of properties have dots of their own at times.
        name.hasPrefix("properties.")
            ? ["properties", String(name.dropFirst("properties.".count))]
            : name.split(separator: ".", maxSplits: 1).map(String.init)
    }

    /// Whether items have an order of their own.
    var isOrdered: Bool { !order.isEmpty }

    /// The places of items in the order that is wanted; those without the property come last.
    func order(of items: [JSONValue]) -> [Int] {
        let keys = items.map { item in order.map { StacFilter.Value.property($0.property, of: item) } }
        return items.indices.sorted { a, b in
            for (number, term) in order.enumerated() {
                guard let left = keys[a][number] else {
                    if keys[b][number] == nil { continue }
                    return false
                }
                guard let right = keys[b][number] else { return true }
                let found = StacFilter.compare(left, right) ?? 0
                if found != 0 { return (found < 0) != term.isFalling }
            }
            return a < b
        }
    }

    /// An item with the fields that are wanted.
    func cut(_ item: JSONValue) -> JSONValue {
        guard let included else { return item }
        return item.keeping(included).dropping(excluded)
    }
}

extension JSONValue {
    fileprivate func keeping(_ paths: [[String]]) -> JSONValue {
        guard case .object(let fields) = self else { return self }
        var kept: [String: JSONValue] = [:]
        for (name, value) in fields {
            let own = paths.filter { $0.first == name }
            guard !own.isEmpty else { continue }
            kept[name] =
                own.contains { $0.count == 1 } ? value : value.keeping(own.map { Array($0.dropFirst()) })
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
