package import Basics
package import Foundation

/// Holds an editable request for one page of a STAC API: a `POST` of JSON, or a `GET` without a body.
package struct PageQuery {
    package var url: URLComponents
    /// The members of the JSON body, or nil for a `GET`.
    package var body: [String: JSONValue]?
    /// Header fields that the server asked for.
    var fields: [String: String] = [:]

    package init(url: URLComponents, body: [String: JSONValue]? = nil) {
        self.url = url
        self.body = body
    }

    /// The serialised request, or nil if the URL is invalid.
    package var request: PageRequest? {
        url.string.map { PageRequest(url: $0, body: body.map(Self.bytes), fields: fields) }
    }

    /// Whether the page is chosen by its number, so that another page size would skip or repeat items.
    package var hasPageNumber: Bool {
        let values =
            (url.queryItems ?? []).map { ($0.name, Int($0.value ?? "") != nil) }
            + (body ?? [:]).map { ($0.key, $0.value.number != nil || Int($0.value.text ?? "") != nil) }
        return values.contains { name, isNumber in
            isNumber && name.lowercased().hasPrefix("page") && !name.lowercased().hasSuffix("size")
        }
    }

    /// Sets the page size.
    package mutating func limit(to count: Int) {
        guard body == nil else {
            body?["limit"] = .integer(count)
            return
        }
        // The query stays percent-encoded, because paging tokens contain reserved characters.
        let others = (url.percentEncodedQueryItems ?? []).filter { $0.name != "limit" }
        url.percentEncodedQueryItems = others + [URLQueryItem(name: "limit", value: "\(count)")]
    }

    private static func bytes(_ members: [String: JSONValue]) -> Data {
        do {
            return Data(try JSONValue.object(members).written().utf8)
        } catch {
            preconditionFailure("cannot write the search as JSON: \(error)")
        }
    }
}
