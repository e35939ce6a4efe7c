import Foundation

/// Specifies how an API token is sent to a service in HTTP requests.
public enum TokenForm: Hashable, Sendable {
    /// The token is sent as `Authorization: Bearer TOKEN`.
    case bearer
    /// A header field of this name.
    case field(String)
    /// A query parameter of this name in each URL.
    case parameter(String)

    /// Reads `bearer`, `X-Api-Key` or `?api_key`; nil for anything else.
    public init?(_ text: String) {
        let name = text.hasPrefix("?") ? text.dropFirst() : text[...]
        guard name.wholeMatch(of: /[A-Za-z0-9._~\-]{1,64}/) != nil else { return nil }
        self =
            text.hasPrefix("?")
            ? .parameter(String(name)) : text.lowercased() == "bearer" ? .bearer : .field(text)
    }
}

/// Holds the credentials of a service. They accompany each request to its servers, and go to no others.
struct ServiceKey: Hashable, Sendable {
    /// Header fields.
    var fields: [String: String] = [:]
    /// Percent-encoded query parameters.
    var parameters: [String: String] = [:]

    init() {}

    init(_ token: String, as form: TokenForm) {
        switch form {
        case .bearer: fields = ["Authorization": "Bearer \(token)"]
        case .field(let name): fields = [name: token]
        case .parameter(let name): parameters = [name: Self.percentEncoded(token)]
        }
    }

    /// Removes the user, password and query parameters from a URL, and keeps them as credentials.
    init(takenFrom address: inout String) {
        guard var parts = URLComponents(string: address) else { return }
        if let user = parts.user {
            let login = Data("\(user):\(parts.password ?? "")".utf8).base64EncodedString()
            fields = ["Authorization": "Basic \(login)"]
        }
        for item in parts.percentEncodedQueryItems ?? [] { parameters[item.name] = item.value ?? "" }
        parts.user = nil
        parts.password = nil
        parts.query = nil
        parts.fragment = nil
        address = parts.string ?? address
    }

    var isEmpty: Bool { fields.isEmpty && parameters.isEmpty }

    /// Combines two sets of credentials. The values of `other` take precedence.
    func merging(_ other: ServiceKey) -> ServiceKey {
        var key = self
        key.fields.merge(other.fields) { $1 }
        key.parameters.merge(other.parameters) { $1 }
        return key
    }

    /// Adds the query parameters to a URL, replacing any of the same name.
    func authorising(_ address: String) -> String {
        guard !parameters.isEmpty, var parts = URLComponents(string: address) else { return address }
        let others = (parts.percentEncodedQueryItems ?? []).filter { parameters[$0.name] == nil }
        let keyItems = parameters.sorted { $0.key < $1.key }.map {
            URLQueryItem(name: $0.key, value: $0.value)
        }
        parts.percentEncodedQueryItems = others + keyItems
        return parts.string ?? address
    }

    private static func percentEncoded(_ text: String) -> String {
        let plain = CharacterSet(
            charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")
        return text.addingPercentEncoding(withAllowedCharacters: plain) ?? text
    }
}
