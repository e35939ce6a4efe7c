import HTTPTypes
import Sodium

/// The token of a node's HTTP API, and the cookie that stands for it where a page can send no header: event
/// streams, map tiles, downloads.
///
/// The cookie follows from the token, so that every node with this token takes it, also after a restart. Who
/// has the cookie alone can read, and cannot find out the token unless that is easily guessed.
struct WebToken: Sendable {
    static let cookieName = "arbutus-reader"

    private let text: String
    /// The cookie's value.
    let cookie: String

    init(_ text: String) {
        self.text = text
        let key = Blake2b.digest(Array(text.utf8), size: 64)
        let code = Blake2b.authenticationCode(key: key, Array("arbutus reader".utf8))
        let digits = Array("0123456789abcdef")
        cookie = String(code.prefix(32).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] })
    }

    /// Whether `Authorization: Bearer` shows the token.
    func isShown(in fields: HTTPFields) -> Bool {
        guard let given = fields[.authorization], given.lowercased().hasPrefix("bearer ") else {
            return false
        }
        return Self.isEqual(given.dropFirst(7), text)
    }

    /// Whether the cookie is there.
    func isRead(with fields: HTTPFields) -> Bool {
        (fields[.cookie] ?? "").split(separator: ";").contains { part in
            let pair = part.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
            return pair.count == 2 && pair[0] == Self.cookieName && Self.isEqual(pair[1], cookie)
        }
    }

    /// Takes as long for a wrong text as for the right one.
    private static func isEqual(_ given: Substring, _ text: String) -> Bool {
        let (a, b) = (Array(given.utf8), Array(text.utf8))
        guard a.count == b.count else { return false }
        return zip(a, b).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
