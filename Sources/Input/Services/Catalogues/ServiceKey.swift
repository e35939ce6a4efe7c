import Foundation
import Mosaic

/// How a service takes its token.
public enum TokenForm: Hashable, Sendable {
    /// `Authorization: Bearer TOKEN`
    case bearer
    /// A header field of this name.
    case field(String)
    /// A parameter of this name in each address.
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

/// What opens a service: sent to its own servers with each request, and to nobody else.
struct ServiceKey: Hashable, Sendable {
    /// Header fields.
    var fields: [String: String] = [:]
    /// Parameters of the address, as they are written there.
    var parameters: [String: String] = [:]

    /// It takes nothing.
    init() {}

    /// A token in the form that the service wants.
    init(_ token: String, as form: TokenForm) {
        switch form {
        case .bearer: fields = ["Authorization": "Bearer \(token)"]
        case .field(let name): fields = [name: token]
        case .parameter(let name): parameters = [name: Self.written(token)]
        }
    }

    /// Takes from an address what opens it: user and password, and its parameters.
    init(takenFrom address: inout String) {
        guard var parts = URLComponents(string: address) else { return }
        if let user = parts.user {
            let login = Data("\(user):\(parts.password ?? "")".utf8).base64EncodedString()
            fields = ["Authorization": "Basic \(login)"]
        }
        for item in parts.percentEncodedQueryItems ?? [] { parameters[item.name] = item.value ?? "" }
        (parts.user, parts.password, parts.query, parts.fragment) = (nil, nil, nil, nil)
        address = parts.string ?? address
    }

    /// Nothing at all.
    var isEmpty: Bool { fields.isEmpty && parameters.isEmpty }

    /// Both; what `other` has counts.
    func merging(_ other: ServiceKey) -> ServiceKey {
        var key = self
        key.fields.merge(other.fields) { $1 }
        key.parameters.merge(other.parameters) { $1 }
        return key
    }

    /// The address with the parameters, each once.
    func opening(_ address: String) -> String {
        guard !parameters.isEmpty, var parts = URLComponents(string: address) else { return address }
        let others = (parts.percentEncodedQueryItems ?? []).filter { parameters[$0.name] == nil }
        let own = parameters.sorted { $0.key < $1.key }.map { URLQueryItem(name: $0.key, value: $0.value) }
        parts.percentEncodedQueryItems = others + own
        return parts.string ?? address
    }

    private static func written(_ text: String) -> String {
        let plain = CharacterSet(
            charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")
        return text.addingPercentEncoding(withAllowedCharacters: plain) ?? text
    }
}
