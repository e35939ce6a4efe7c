import Cluster
import HTTPTypes
import Sodium

/// A bearer token of the HTTP API, and the read-only cookie that replaces it where a page cannot set headers:
/// event streams, map tiles and downloads.
///
/// The cookie is a keyed hash of the token, so every node with this token accepts it, even after a restart.
/// The token cannot be recovered from the cookie unless it is easy to guess.
struct WebToken: Sendable {
    static let cookieName = "arbutus-reader"
    /// The name of the token in `web.token_file`.
    static let adminName = "admin"

    /// The cookie's value.
    let cookie: String

    init(_ text: String) {
        let key = Blake2b.digest(Array(text.utf8), size: 64)
        let code = Blake2b.authenticationCode(key: key, Array("arbutus reader".utf8))
        let digits = Array("0123456789abcdef")
        cookie = String(code.prefix(32).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] })
    }

    /// Reads the token from the `Authorization: Bearer` header.
    init?(bearerIn fields: HTTPFields) {
        guard let given = fields[.authorization], given.lowercased().hasPrefix("bearer ") else { return nil }
        self.init(String(given.dropFirst(7)))
    }

    /// Returns the hash that nodes store for a named token. It reveals neither the token nor its cookie.
    static func hash(ofCookie cookie: String) -> Digest {
        let bytes = Blake2b.digest(Array(cookie.utf8), size: 32)
        let words = (0..<4).map { bytes[(8 * $0)...].prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } }
        return Digest(words[0], words[1], words[2], words[3])
    }

    /// Describes the token of `web.token_file`. The key table has it only once it is revoked.
    func asAdmin(isRevoked: Bool = false) -> NamedToken {
        NamedToken(
            hash: Self.hash(ofCookie: cookie), name: Self.adminName, role: .admin, isRevoked: isRevoked)
    }

    /// The values of our cookies; a browser may have one for each path.
    static func cookies(in fields: HTTPFields) -> [String] {
        let all = (fields[.cookie] ?? "").split(separator: ";").compactMap { part in
            let pair = part.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
            return pair.count == 2 && pair[0] == cookieName ? String(pair[1]) : nil
        }
        return Array(all.prefix(4))
    }

    /// Returns whether the `Authorization: Bearer` header carries this token.
    func matchesBearer(in fields: HTTPFields) -> Bool {
        WebToken(bearerIn: fields).map { Self.isEqual($0.cookie, cookie) } ?? false
    }

    /// Whether the request carries this token's cookie.
    func matchesCookie(with fields: HTTPFields) -> Bool {
        Self.cookies(in: fields).contains { Self.isEqual($0, cookie) }
    }

    /// Compares in constant time.
    private static func isEqual(_ given: String, _ text: String) -> Bool {
        let (a, b) = (Array(given.utf8), Array(text.utf8))
        guard a.count == b.count else { return false }
        return zip(a, b).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
