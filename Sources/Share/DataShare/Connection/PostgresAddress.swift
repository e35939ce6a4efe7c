import CPostgres
import Foundation

/// A validated libpq connection string: a URL, `host=… dbname=…`, `service=…` or a database name
/// (www.postgresql.org/docs/current/libpq-connect.html). Omitted values come from the `PG*` variables, the
/// service file and `.pgpass`.
public struct PostgresAddress: Equatable, Sendable {
    let text: String

    /// - Throws: `DatabaseError` if libpq cannot parse the text. The message omits the text, which may
    ///   contain a password.
    public init(_ text: String) throws(DatabaseError) {
        self.text = text
        let isURL = ["postgresql://", "postgres://"].contains(where: text.hasPrefix)
        guard isURL || text.contains("=") else { return }
        var parseError: UnsafeMutablePointer<CChar>?
        let options = PQconninfoParse(text, &parseError)
        defer {
            PQconninfoFree(options)
            PQfreemem(parseError)
        }
        guard options != nil, !(isURL && Self.hasUnescapedPassword(text)) else {
            throw DatabaseError(
                .address,
                "invalid database URL; use postgresql://USER@HOST:PORT/DATABASE or host=HOST dbname=DATABASE "
                    + "user=USER. In a URL, write the characters @ : / % of a password as %40 %3A %2F %25"
            )
        }
    }

    /// Whether a URL's password has an unescaped `@` or `/`. libpq would take the rest of the password for a
    /// host name, and print it in errors.
    private static func hasUnescapedPassword(_ text: String) -> Bool {
        let authorityAndPath = text.drop { $0 != "/" }.dropFirst(2).prefix { $0 != "?" }
        let parts = authorityAndPath.split(separator: "@", omittingEmptySubsequences: false)
        return parts.count > 2 || (parts.count == 2 && parts[0].contains("/"))
    }

    /// The default connection timeout in seconds.
    private static let timeout = "10"

    /// Returns the connection parameters; later ones override earlier ones.
    ///
    /// - Parameters:
    ///   - name: the application name that the server shows for the connection.
    ///   - certificates: the path of a CA bundle for verifying the server's certificate.
    func parameters(name: String, certificates: String? = nil) -> [(key: String, value: String)] {
        let environment = ProcessInfo.processInfo.environment
        var parameters: [(key: String, value: String)] = [
            ("fallback_application_name", name), ("client_encoding", "UTF8"),
            // TCP keepalives detect a dead server within a minute.
            ("keepalives_idle", "30"), ("keepalives_interval", "10"), ("keepalives_count", "3"),
            ("tcp_user_timeout", "30000"),
        ]
        if environment["PGCONNECT_TIMEOUT"] == nil { parameters.append(("connect_timeout", Self.timeout)) }
        if let certificates { parameters.append(("sslrootcert", certificates)) }
        return parameters + [("dbname", text)]
    }
}
