import CPostgres
import Foundation

/// Where a database is and who asks: a URL, `host=… dbname=…`, `service=…` or a database's plain name, as
/// libpq takes them (www.postgresql.org/docs/current/libpq-connect.html). What it leaves open comes from the
/// `PG*` variables, the service file and `.pgpass`.
public struct PostgresAddress: Equatable, Sendable {
    let text: String

    /// - Throws: `DatabaseError` for a text that libpq cannot take apart. The sentence does not repeat it,
    ///   for it may hold a password.
    public init(_ text: String) throws(DatabaseError) {
        self.text = text
        let isURL = ["postgresql://", "postgres://"].contains(where: text.hasPrefix)
        guard isURL || text.contains("=") else { return }
        var complaint: UnsafeMutablePointer<CChar>?
        let options = PQconninfoParse(text, &complaint)
        defer {
            PQconninfoFree(options)
            PQfreemem(complaint)
        }
        guard options != nil, !(isURL && Self.isCutInPassword(text)) else {
            throw DatabaseError(
                .address,
                "invalid address of the database; use postgresql://USER@HOST:PORT/DATABASE or "
                    + "host=HOST dbname=DATABASE user=USER. In a URL, write the characters @ : / % of "
                    + "a password as %40 %3A %2F %25")
        }
    }

    /// Whether a URL has an `@` or a `/` in its password as it stands: libpq takes the rest of it for a host,
    /// and says its name.
    private static func isCutInPassword(_ text: String) -> Bool {
        let place = text.drop { $0 != "/" }.dropFirst(2).prefix { $0 != "?" }
        let parts = place.split(separator: "@", omittingEmptySubsequences: false)
        return parts.count > 2 || (parts.count == 2 && parts[0].contains("/"))
    }

    /// What a connection without an answer is given up after, where the address does not say it; in seconds.
    private static let timeout = "10"

    /// Connection parameters, the later ones before the earlier.
    ///
    /// - Parameters:
    ///   - name: what the server's list of connections shows.
    ///   - certificates: a file with the authorities that sign servers' certificates.
    func parameters(name: String, certificates: String? = nil) -> [(key: String, value: String)] {
        let environment = ProcessInfo.processInfo.environment
        var parameters: [(key: String, value: String)] = [
            ("fallback_application_name", name), ("client_encoding", "UTF8"),
            // A server that went away without a word is noticed in a minute.
            ("keepalives_idle", "30"), ("keepalives_interval", "10"), ("keepalives_count", "3"),
            ("tcp_user_timeout", "30000"),
        ]
        if environment["PGCONNECT_TIMEOUT"] == nil { parameters.append(("connect_timeout", Self.timeout)) }
        if let certificates { parameters.append(("sslrootcert", certificates)) }
        return parameters + [("dbname", text)]
    }
}
