import Basics
import Requests

/// Translates STAC's `query` extension, such as `{"eo:cloud_cover": {"lt": 20}}`, to CQL2 JSON.
enum StacFilter {
    private static let operators = [
        "eq": "=", "neq": "<>", "lt": "<", "lte": "<=", "gt": ">", "gte": ">=", "in": "in",
    ]

    /// - Throws: `RequestError` that names the invalid part.
    static func cql(query: JSONValue) throws -> JSONValue {
        guard let properties = query.fields else {
            throw RequestError(#"`query` must be an object, such as {"eo:cloud_cover": {"lt": 20}}"#)
        }
        let conditions = try properties.sorted { $0.key < $1.key }.flatMap { name, terms -> [JSONValue] in
            guard let terms = terms.fields else {
                throw RequestError("`query.\(name.prefix(80))` must be an object, such as {\"lt\": 20}")
            }
            let property = JSONValue.object(["property": .text(name)])
            return try terms.sorted { $0.key < $1.key }.map { term, value in
                if let name = operators[term] { return .operation(name, [property, value]) }
                let text = (value.text ?? "").replacing(/[%_\\]/) { "\\" + $0.output }
                let patterns = ["startsWith": "\(text)%", "endsWith": "%\(text)", "contains": "%\(text)%"]
                guard let pattern = patterns[term] else {
                    throw RequestError(
                        "`query` has the unknown operator \(term.prefix(40)); use eq, neq, lt, lte, gt, "
                            + "gte, startsWith, endsWith, contains or in")
                }
                return .operation("like", [property, .text(pattern)])
            }
        }
        return .operation("and", conditions)
    }
}
