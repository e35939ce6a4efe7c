/// Describes a named access token in the requests and responses of `/tokens`.
public struct TokenReport: Codable, Equatable, Sendable {
    public var name: String
    /// `read`, `submit` or `admin`.
    public var role: String
    /// The secret. Only the response that creates the token contains it.
    public var token: String?
    /// Is true if it may submit Python functions, and otherwise absent.
    public var functions: Bool?

    package init(name: String, role: String, token: String? = nil, functions: Bool = false) {
        self.functions = functions ? true : nil
        self.name = name
        self.role = role
        self.token = token
    }
}

/// The tokens that are not revoked.
public struct TokensReport: Codable, Equatable, Sendable {
    public var tokens: [TokenReport]

    package init(tokens: [TokenReport]) { self.tokens = tokens }
}
