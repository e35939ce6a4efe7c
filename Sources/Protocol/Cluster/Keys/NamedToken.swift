/// A person's token for the HTTP API, as all nodes know it (LinksAndKeys.md, Keys).
public struct NamedToken: Equatable, Sendable {
    /// Each role includes those before it.
    public enum Role: UInt32, CaseIterable, Comparable, Sendable {
        case read = 1
        case submit, admin

        public static func < (a: Role, b: Role) -> Bool { a.rawValue < b.rawValue }
    }

    /// The maximum number of tokens that can be issued, including revoked ones.
    public static let maxCount = 2000
    /// The limit after merging, since both sides of a network partition may have issued tokens.
    public static let maxKnown = 2 * maxCount

    /// The token's hash, which identifies it but cannot be used to authenticate.
    public let hash: Digest
    public let name: String
    public let role: Role
    /// Whether it may submit jobs that run Python functions. No role includes this permission.
    public internal(set) var runsFunctions: Bool
    /// A revoked token stays in the table, so that no node can bring it back.
    public internal(set) var isRevoked: Bool

    public init(hash: Digest, name: String, role: Role, isRevoked: Bool = false, runsFunctions: Bool = false)
    {
        self.runsFunctions = runsFunctions
        self.hash = hash
        self.name = name
        self.role = role
        self.isRevoked = isRevoked
    }

    /// A valid name has up to 64 ASCII letters, digits and `._@-`, with a letter or digit first.
    public static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count) && text.first?.isPunctuation == false
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._@-".contains($0)) }
    }
}

extension KeyTable {
    mutating func unite(tokens others: [NamedToken]) {
        guard !others.isEmpty else { return }
        let all = Dictionary((tokens + others).map { ($0.hash, $0) }) { known, other in
            // Releases up to 0.5.0 stored a token without its permission for functions.
            var token = other.isRevoked ? other : known
            token.runsFunctions = known.runsFunctions || other.runsFunctions
            return token
        }
        tokens = Array(all.values.sorted { $0.hash.words < $1.hash.words }.prefix(NamedToken.maxKnown))
    }

    mutating func issue(_ token: NamedToken) throws(KeyRefusal) {
        guard !tokens.contains(where: { $0.name == token.name && !$0.isRevoked }) else {
            throw .tokenExists(token.name)
        }
        guard tokens.count < NamedToken.maxCount || token.isRevoked else { throw .tooManyTokens }
        unite(tokens: [token])
    }

    mutating func revoke(_ name: String) throws(KeyRefusal) {
        guard tokens.contains(where: { $0.name == name }) else { throw .unknownToken(name) }
        for index in tokens.indices where tokens[index].name == name { tokens[index].isRevoked = true }
    }
}
