import Foundation

/// Why there is no connection, in words that help: libpq's and the server's own, and what to do.
enum ConnectionFailure {
    /// What the messages of libpq and of servers have in common for each reason, and the remedy. The first
    /// that fits counts.
    private static let remedies: [(words: [String], remedy: String)] = [
        (
            ["could not translate host name", "could not resolve"],
            "check the host name in share.postgres"
        ),
        (
            ["Connection refused", "No such file or directory"],
            "start the server, or check host and port in share.postgres; PostgreSQL accepts "
                + "connections from other machines only with listen_addresses"
        ),
        (
            ["timeout expired", "Connection timed out", "No route to host", "Network is unreachable"],
            "check host and port in share.postgres, and the firewalls between the machines"
        ),
        (
            ["Invalid Username specified", "username should be in"],
            "use the login shown on the server's Connect page in Azure: NAME on current "
                + "servers, NAME@SERVER on older ones"
        ),
        (
            ["no password supplied"],
            "add the password to share.postgres, or to the node's .pgpass file with mode 0600: "
                + "HOST:PORT:DATABASE:USER:PASSWORD"
        ),
        (
            ["authentication failed"],
            "check user and password in share.postgres or .pgpass"
        ),
        (
            ["no encryption", "SSL off"],
            "the server requires an encrypted connection; add sslmode=require"
        ),
        (
            ["no pg_hba.conf entry"],
            "allow this machine in the server's pg_hba.conf, or in the firewall rules of a hosted server"
        ),
        (
            ["does not support SSL"],
            "enable TLS on the server, or use sslmode=prefer in a network that you trust"
        ),
        (
            ["certificate", "SSL error"],
            "use the host name from the server's certificate, and set sslrootcert=FILE to the "
                + "certificate of its authority"
        ),
        (
            ["database \"", "no such database"],
            "create it with createdb, or check dbname in share.postgres"
        ),
        (
            ["role \"", "no such user"],
            "create the role with createuser, or check user in share.postgres"
        ),
        (
            ["too many clients", "remaining connection slots", "too many connections"],
            "the server has no free connections; close some, raise max_connections, or use PgBouncer"
        ),
        (["starting up", "shutting down", "recovery mode"], "wait for the server to start"),
        (
            ["service file", "definition of service"],
            "check service in share.postgres and ~/.pg_service.conf"
        ),
    ]

    /// - Parameters:
    ///   - message: libpq's, which may have a line for each host that was tried.
    ///   - user: who asked; nil: not known.
    static func sentence(_ message: String, user: String?) -> String {
        let lines = message.split(whereSeparator: \.isNewline).map { $0.drop { $0 == " " || $0 == "\t" } }
        let told = lines.filter { !$0.isEmpty }.joined(separator: " ")
        let reason = told.isEmpty ? "libpq gives no reason" : told.replacing("FATAL:  ", with: "")
        let fitting = remedies.first { remedy in remedy.words.contains { reason.contains($0) } }
        var remedy = fitting?.remedy ?? "check share.postgres"
        if let user, user.contains("@"), reason.contains("authentication failed") {
            let name = user.prefix { $0 != "@" }
            remedy =
                "current Azure servers take the login \(name) without the server's name; then "
                + "check the password"
        }
        return "cannot connect to the database: \(reason); \(remedy)"
    }
}
