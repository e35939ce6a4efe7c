import Foundation

/// Turns the connection errors of libpq and PostgreSQL into messages that include a remedy.
enum ConnectionFailure {
    /// Maps fragments of error messages to remedies. The first match wins.
    private static let remedies: [(fragments: [String], remedy: String)] = [
        (
            ["could not translate host name", "could not resolve"],
            "check the host name in share.postgres"
        ),
        (
            ["Connection refused", "No such file or directory"],
            "start the server, or check host and port in share.postgres; PostgreSQL accepts connections "
                + "from other machines only if its listen_addresses setting allows them"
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
                + "CA certificate"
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
    ///   - message: libpq's error message, which may have a line for each host that was tried.
    ///   - user: the database role that tried to connect, or nil if it is unknown.
    static func sentence(_ message: String, user: String?) -> String {
        let lines = message.split(whereSeparator: \.isNewline).map { $0.drop { $0 == " " || $0 == "\t" } }
        let joined = lines.filter { !$0.isEmpty }.joined(separator: " ")
        let reason = joined.isEmpty ? "libpq gives no reason" : joined.replacing("FATAL:  ", with: "")
        let match = remedies.first { remedy in remedy.fragments.contains { reason.contains($0) } }
        var remedy = match?.remedy ?? "check share.postgres"
        if let user, user.contains("@"), reason.contains("authentication failed") {
            let name = user.prefix { $0 != "@" }
            remedy =
                "current Azure servers take the login \(name) without the server's name; then "
                + "check the password"
        }
        return "cannot connect to the database: \(reason); \(remedy)"
    }
}
