public import Foundation

/// Describes the HTTP request for one page of a STAC API: a `POST` of JSON, or a `GET` without a body.
public struct PageRequest: Hashable, Sendable {
    public var url: String
    public var body: Data?
    /// Header fields that the server asked for.
    public var fields: [String: String] = [:]
}
