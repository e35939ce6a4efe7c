import Foundation
import Mosaic

/// One way to ask a STAC API for a page: a `POST` of JSON, or a `GET` without a body.
struct PageWay {
    var url: URLComponents
    /// Members of the body; nil: a `GET`.
    var body: [String: Any]?
    /// Header fields that the server asked for.
    var fields: [String: String] = [:]

    /// The same as it is sent; nil for an address that is none.
    var request: PageRequest? {
        url.string.map { PageRequest(url: $0, body: body.map(Self.bytes), fields: fields) }
    }

    /// Asks for so many entries a page.
    mutating func limit(to count: Int) {
        guard body == nil else {
            body?["limit"] = count
            return
        }
        // Tokens hold signs that mean something else when they are written plainly.
        let others = (url.percentEncodedQueryItems ?? []).filter { $0.name != "limit" }
        url.percentEncodedQueryItems = others + [URLQueryItem(name: "limit", value: "\(count)")]
    }

    private static func bytes(_ members: [String: Any]) -> Data {
        do {
            return try JSONSerialization.data(
                withJSONObject: members, options: [.sortedKeys, .withoutEscapingSlashes])
        } catch {
            preconditionFailure("cannot write the search as JSON: \(error)")
        }
    }
}
