import CGDAL
import Foundation
import Synchronization

/// The HTTP credentials of a node, and the hosts that may receive them (Access.md, Logins for archives).
///
/// GDAL would send the values of its variables to every server, including those that a VRT names. A node
/// therefore takes them out of GDAL's sight at its start, and supplies them for each permitted request.
package struct NodeCredentials: Codable, Sendable {
    private static let variableNames = [
        "GDAL_HTTP_BEARER", "GDAL_HTTP_USERPWD", "GDAL_HTTP_HEADERS", "GDAL_HTTP_HEADER_FILE",
        "GDAL_HTTP_COOKIE",
    ]
    private static let shared = Mutex<NodeCredentials?>(nil)

    private var variables: [String: String] = [:]
    /// The machines with their own login in the netrc file. It is nil unless the file has a `default` login.
    private var netrcMachines: Set<String>?
    package let configuredHosts: Set<String>
    package private(set) var jobHosts: Set<String> = []

    /// The credentials of this node, or nil in a process that acts for its own user, such as `arbutus run`.
    package static var current: NodeCredentials? { shared.withLock { $0 } }

    /// Reads the credentials of this process.
    package init(configuredHosts: Set<String>) {
        GDALRuntime.start()
        self.configuredHosts = configuredHosts
        func option(_ name: String) -> String? { CPLGetConfigOption(name, nil).map { String(cString: $0) } }
        func text(_ path: String) -> String {
            String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self).lowercased()
        }
        for name in Self.variableNames { variables[name] = option(name) }
        // Cookies with a domain and logins for a machine are bound to their hosts already.
        if let file = option("GDAL_HTTP_COOKIEFILE"),
            text(file).split(whereSeparator: \.isNewline).contains(where: {
                $0.hasPrefix("set-cookie:") && !$0.contains("domain=")
            })
        {
            variables["GDAL_HTTP_COOKIEFILE"] = file
        }
        let netrc = text(
            option("GDAL_HTTP_NETRC_FILE") ?? option("NETRC")
                ?? "\(option("HOME") ?? NSHomeDirectory())/.netrc")
        let tokens = netrc.split(whereSeparator: \.isNewline).flatMap {
            $0.split(whereSeparator: \.isWhitespace).prefix { !$0.hasPrefix("#") }
        }
        if let end = tokens.firstIndex(of: "default") {
            variables["GDAL_HTTP_NETRC"] = option("GDAL_HTTP_NETRC") ?? "YES"
            netrcMachines = Set(
                zip(tokens[..<end], tokens.dropFirst()).filter { $0.0 == "machine" }.map { String($0.1) })
        }
    }

    /// Hides the variables from GDAL and from child processes. Call it before other threads run.
    package func enforce() {
        GDALRuntime.start()
        for name in variables.keys {
            unsetenv(name)
            CPLSetConfigOption(name, name == "GDAL_HTTP_NETRC" ? "NO" : nil)
        }
        Self.shared.withLock { $0 = self }
    }

    /// Replaces the hosts that jobs have named.
    package static func setJobHosts(_ hosts: [String]) { shared.withLock { $0?.jobHosts = Set(hosts) } }

    /// Lets GDAL use the credentials below a path, such as the bucket for finished mosaics.
    package func grant(below path: String) {
        for (name, value) in variables { VSISetPathSpecificOption(path, name, value) }
    }

    /// The names of the variables that are set.
    package var names: [String] { variables.keys.sorted() }

    /// Returns whether the server of an address is listed. A host that is listed with HTTP may use HTTPS.
    func allows(_ address: String) -> Bool {
        guard let host = CredentialHost.of(address) else { return false }
        return [host, host.hasPrefix("https:") ? "http" + host.dropFirst(5) : host].contains {
            configuredHosts.contains($0) || jobHosts.contains($0)
        }
    }

    /// Returns the hidden variables that a request to this address may use.
    static func options(for address: String) -> [String: String] {
        guard let current, !current.variables.isEmpty else { return [:] }
        if current.allows(address) { return current.variables }
        guard let host = CredentialHost.of(address).flatMap({ URLComponents(string: $0)?.host }),
            current.netrcMachines?.contains(host) == true
        else { return [:] }
        return current.variables.filter { $0.key == "GDAL_HTTP_NETRC" }
    }

    /// Returns what to do if credentials are withheld from the server of this address.
    static func remedy(for address: String) -> String? {
        guard let current, !current.variables.isEmpty, !current.allows(address),
            let host = CredentialHost.of(address)
        else { return nil }
        return "if the server needs the credentials stored on the node, ask an admin to add \(host) to "
            + "work.credential_hosts"
    }
}
