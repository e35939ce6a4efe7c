import Basics
import Files
import Foundation
import HTTP
import Logging
import NodeRuntime
import Platform
import Services
import Web

/// A host and port in a node's settings, such as the address that it listens on or advertises.
struct HostPort: Equatable, CustomStringConvertible {
    var host: String
    var port: UInt16

    init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    /// Parses `vm1:7480`, `0.0.0.0:7480` or `[::1]:7480`, and returns nil for any other form.
    ///
    /// - Parameter lowest: the lowest valid port. Pass 0 if the operating system may choose one.
    init?(_ text: String, lowest: UInt16 = 1) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]),
            port >= lowest
        else { return nil }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = String(host.dropFirst().dropLast())
            guard host.contains(":") else { return nil }
        } else if host.contains(":") {
            return nil
        }
        let allowed = host.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:%".contains($0)) }
        // The protocol limits an address to 255 bytes, including the port.
        guard !host.isEmpty, host.utf8.count <= 247, allowed else { return nil }
        self.init(host: host, port: port)
    }

    var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Whether the host is the wildcard address, which stands for all interfaces.
    var isWildcard: Bool { ["0.0.0.0", "::"].contains(host) }

    /// Whether the host is written as an IPv4 address.
    var isIPv4: Bool { host.allSatisfy { $0.isNumber || $0 == "." } }

    /// Whether the host is written as an IPv6 address.
    var isIPv6: Bool { host.contains(":") }

    var isLoopback: Bool { HostName(host)?.isLoopback ?? false }
}

/// The validated settings of `arbutus node` (Settings.md).
struct NodeSettings: Equatable {
    /// The display name. A node's identity comes from its key instead.
    var name: String
    /// How long to wait for a server that fails, or nil for the default.
    var retrySeconds: Double?
    /// The folder for the node's journal, identity key and blob store.
    var data: String
    /// A guest only renders, and may vanish at any time.
    var isGuest: Bool
    /// Seconds without work after which a guest leaves; nil: it stays.
    var leaveWhenIdle: Double?
    /// The TCP and UDP address for cluster traffic.
    var listen: HostPort
    /// The address announced to other nodes. If nil, they use the source address that they see.
    var advertise: HostPort?
    var seeds: [HostPort]
    /// The file with the cluster key. Without one, the node uses a fixed key and listens on loopback only.
    var keyFile: String?
    var web: HostPort
    /// The URL at which browsers reach this node. If nil, it follows from `web`.
    var webAdvertise: String?
    /// The file with the token that HTTP writes require. Without one, only loopback clients may write.
    var tokenFile: String?
    /// The paths of certificate and key; empty: plain HTTP.
    var tlsFiles: [String]
    /// The origins whose pages may send requests to this node (CORS): `https://host`, or `*`.
    var origins: [String]
    /// The host names that this node accepts in HTTP requests, besides loopback names.
    var names: [HostName]
    /// `names` as they are spelled in the settings.
    private var writtenNames: [String]
    /// Reading over HTTP needs the token, too.
    var isPrivate: Bool
    /// Other users of this machine are refused, root excepted.
    var isOwnUserOnly: Bool
    /// The number of tasks that run at a time.
    var slots: Int
    /// The memory limit in bytes.
    var memory: Int
    /// Folders whose files other nodes may read.
    var sceneRoots: [String]
    /// The interpreter for users' functions, or nil if the node runs none.
    var python: String?
    /// The servers that get the HTTP credentials of the node, besides those that jobs of admins name.
    var credentialHosts: Set<String>
    /// The folder of finished mosaics.
    var outputs: String
    /// The object storage to which finished mosaics are also copied, if any.
    var store: StoreSettings?
    /// Seconds after which finished jobs are deleted; nil: never.
    var keepJobs: Double?
    /// Catalogues that jobs may search.
    var services: ServiceList
    /// The settings of the data share.
    var share: ShareExtension
    var logLevel: Logger.Level
    /// The values of all settings as they were given, apart from the interpreter.
    let texts: [String]

    /// Maps every key to a description of its valid values.
    static let validValues = ShareExtension.validValues.merging(SettingsTable.nodeKeys) { $1 }

    /// The keys alone, for `--help`.
    static let keys = validValues.keys.sorted().joined(separator: ", ") + ", and catalogues in sources"

    /// - Parameters:
    ///   - cores: the machine's number of cores, for `slots: auto`.
    ///   - installed: the machine's memory in bytes.
    ///   - user: the id of the user who runs the node.
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    init(
        _ table: SettingsTable, hostName: String, home: String,
        cores: Int = MachineSize.cores, installed: Int = MemorySize.installed(), user: UInt32 = geteuid()
    ) throws {
        var table = table
        table.home = home
        texts = Self.texts(table)
        name = try table.text("node.name") ?? Self.plainName(hostName)
        guard Self.isName(name) else { throw table.invalidValue("node.name", name) }
        data = try table.path("node.data") ?? home + "/.local/share/arbutus"
        isGuest = try Self.isGuest(table)
        leaveWhenIdle = try Self.idleTime(table, isGuest: isGuest)
        keyFile = try table.path("cluster.key_file")
        let defaultHost = keyFile == nil ? "127.0.0.1" : "::"
        listen =
            try Self.address("cluster.listen", table, lowest: 0)
            ?? HostPort(host: defaultHost, port: isGuest ? 0 : 7480)
        guard keyFile != nil || listen.isLoopback else {
            throw table.invalidValue(
                "cluster.listen", "\(listen)",
                because:
                    "because without cluster.key_file a node listens on loopback only (create a "
                    + "key with arbutus key new)"
            )
        }
        advertise = try Self.advertised(table, listen: listen)
        seeds = try (table.list("cluster.seeds") ?? []).map { text in
            guard let seed = HostPort(text) else { throw table.invalidValue("cluster.seeds", text) }
            return seed
        }
        web =
            try Self.address("web.listen", table, lowest: 0)
            ?? HostPort(host: "127.0.0.1", port: isGuest ? 0 : 8480)
        tlsFiles = try Self.tlsFiles(table)
        webAdvertise = try Self.advertisedURL(table, defaultScheme: tlsFiles.isEmpty ? "http" : "https")
        tokenFile = try table.path("web.token_file")
        origins = try (table.list("web.origins") ?? []).map { text in
            guard text == "*" || text.wholeMatch(of: /https?:\/\/[^\/\s]+/) != nil else {
                throw table.invalidValue("web.origins", text)
            }
            return text
        }
        writtenNames = table.list("web.names") ?? []
        names = try writtenNames.map { text in
            guard let name = HostName(text) else { throw table.invalidValue("web.names", text) }
            return name
        }
        isPrivate = try Self.isPrivate(table, hasToken: tokenFile != nil)
        isOwnUserOnly = try Self.isOwnUserOnly(table, user: user, hasToken: tokenFile != nil)
        slots = try Self.slots(table, cores)
        memory = try Self.memory(table, installed)
        sceneRoots = try (table.list("work.scene_roots") ?? []).map { text in
            let path = try table.path(text, "work.scene_roots")
            guard path.hasPrefix("/"), !path.split(separator: "/").contains("..") else {
                throw table.invalidValue("work.scene_roots", text)
            }
            return path
        }
        python = try table.path("work.python")
        (outputs, store) = try OutputSettings.read(table, data: data)
        (keepJobs, retrySeconds) = try (JobSettings.keep(table), Self.retrySeconds(table))
        services = table.services.list
        credentialHosts = try Self.credentialHosts(table)
        share = try ShareExtension(table, catalogues: services.services.map(\.name))
        let level = try table.text("log.level") ?? "info"
        guard let known = Logger.Level(rawValue: level.lowercased()) else {
            throw table.invalidValue("log.level", level)
        }
        logLevel = known
    }

    /// Returns the texts in the order of their keys, so that equal settings compare as equal.
    private static func texts(_ table: SettingsTable) -> [String] {
        let values = table.values.filter { $0.key != "work.python" }.sorted { $0.key < $1.key }
        return values.flatMap(\.value.texts) + table.services.texts
    }

    private static func address(
        _ key: String, _ table: SettingsTable, lowest: UInt16 = 1
    ) throws -> HostPort? {
        guard let text = try table.text(key) else { return nil }
        guard let address = HostPort(text, lowest: lowest) else { throw table.invalidValue(key, text) }
        return address
    }

    /// Parses `cluster.advertise`, in which port 0 means the port that the node listens on.
    private static func advertised(_ table: SettingsTable, listen: HostPort) throws -> HostPort? {
        let address = try address("cluster.advertise", table, lowest: listen.port == 0 ? 0 : 1)
        guard let address, listen.port == 0, address.port != 0 else { return address }
        throw table.invalidValue(
            "cluster.advertise", "\(address)",
            because:
                "because the node listens on a port that is chosen at startup (write \(address.host):0, or "
                + "set cluster.listen)"
        )
    }

    private static func retrySeconds(_ table: SettingsTable) throws -> Double? {
        guard let text = try table.text("work.retry_seconds") else { return nil }
        guard let seconds = RetryPolicy.parse(text) else {
            throw table.invalidValue("work.retry_seconds", text)
        }
        return seconds
    }

    private static func credentialHosts(_ table: SettingsTable) throws -> Set<String> {
        let listed = try (table.list("work.credential_hosts") ?? []).map { text in
            guard let host = CredentialHost.ofSetting(text),
                text.split(separator: "/").count == (text.contains("://") ? 2 : 1)
            else { throw table.invalidValue("work.credential_hosts", text) }
            return host
        }
        func servers(_ services: [SceneService]) -> Set<String> {
            Set(
                services.flatMap { [$0.url, $0.files].compactMap(\.self) + $0.tokenHosts }.compactMap(
                    CredentialHost.ofSetting))
        }
        return servers(table.services.list.services).subtracting(servers(SceneService.builtIn)).union(listed)
    }

    /// The names by which clients reach the HTTP API, and for which a certificate must be valid.
    var webHosts: [String] {
        let specific = [web, advertise, listen].compactMap(\.self).first { !$0.isWildcard }
        let host = webAdvertise.flatMap { URLComponents(string: $0)?.host } ?? specific?.host
        return [host].compactMap(\.self) + writtenNames
    }

    private static func tlsFiles(_ table: SettingsTable) throws -> [String] {
        let keys = ["web.tls.certificate_file", "web.tls.key_file"]
        let paths = try keys.compactMap { try table.path($0) }
        guard paths.count != 1 else {
            throw SettingsError("HTTPS needs both \(keys[0]) and \(keys[1]); set the other one")
        }
        return paths
    }

    private static func isGuest(_ table: SettingsTable) throws -> Bool {
        guard let text = try table.text("node.guest") else { return false }
        guard let isGuest = Bool(text.lowercased()) else { throw table.invalidValue("node.guest", text) }
        return isGuest
    }

    private static func idleTime(_ table: SettingsTable, isGuest: Bool) throws -> Double? {
        let (key, units): (String, [Character: Double]) = (
            "node.leave_when_idle", ["s": 1, "m": 60, "h": 3600]
        )
        guard let text = try table.text(key) else { return nil }
        guard let unit = text.last.flatMap({ units[$0] }), let count = UInt16(text.dropLast()), count > 0
        else {
            throw table.invalidValue(key, text)
        }
        guard isGuest else {
            throw SettingsError(
                """
                \(key) applies only to guests, because regular nodes store jobs and mosaics; add \
                --guest (node.guest)
                """,
                key: key)
        }
        return Double(count) * unit
    }

    /// Normalises `vm1:8480`, `http://vm1:8480` or `https://vm1.example.org` to a URL without a trailing
    /// slash.
    private static func advertisedURL(_ table: SettingsTable, defaultScheme: String) throws -> String? {
        let key = "web.advertise"
        guard let text = try table.text(key) else { return nil }
        let parts = text.split(separator: "://", maxSplits: 1, omittingEmptySubsequences: false)
        let scheme = parts.count == 2 ? parts[0].lowercased() : defaultScheme
        let authority = parts[parts.count - 1].prefix { $0 != "/" || parts.count == 1 }
        let path = BasePath.parse(String(parts[parts.count - 1].dropFirst(authority.count)))
        let port = scheme == "https" ? 443 : 80
        let hostPort =
            HostPort(String(authority)) ?? (parts.count == 2 ? HostPort("\(authority):\(port)") : nil)
        guard ["http", "https"].contains(scheme), let hostPort, let path else {
            throw table.invalidValue(key, text)
        }
        guard !hostPort.isWildcard else {
            throw table.invalidValue(key, text, because: "because browsers cannot open \(hostPort.host)")
        }
        return "\(scheme)://\(authority)\(path)"
    }

    private static func isPrivate(_ table: SettingsTable, hasToken: Bool) throws -> Bool {
        switch try table.text("web.private")?.lowercased() {
        case nil, "false": return false
        case "true" where hasToken: return true
        case "true":
            throw table.invalidValue(
                "web.private", "true",
                because: "because this setting needs a token, and web.token_file is not set")
        case let text?: throw table.invalidValue("web.private", text)
        }
    }

    private static func isOwnUserOnly(_ table: SettingsTable, user: UInt32, hasToken: Bool) throws -> Bool {
        switch try table.text("web.users")?.lowercased() {
        // User ids 1 to 999 are service accounts, which serve all users (login.defs, SYS_UID_MAX).
        case nil: return !hasToken && !(1...999).contains(user)
        case "all": return false
        case "own" where !hasToken: return true
        case "own":
            throw table.invalidValue(
                "web.users", "own",
                because: "because web.token_file is set, so the token decides who has access")
        case let text?: throw table.invalidValue("web.users", text)
        }
    }

    private static func slots(_ table: SettingsTable, _ cores: Int) throws -> Int {
        guard let text = try table.text("work.slots"), text != "auto" else { return cores }
        guard let slots = Int(text), (1...1024).contains(slots) else {
            throw table.invalidValue("work.slots", text)
        }
        return slots
    }

    private static func memory(_ table: SettingsTable, _ installed: Int) throws -> Int {
        let text = try table.text("work.memory") ?? "60%"
        do {
            let bytes = try MemorySize.bytes(text, of: installed)
            guard (MemorySize.minimumBytes...installed).contains(bytes) else {
                throw table.invalidValue(
                    "work.memory", text,
                    because:
                        "because it amounts to \(Quantity.bytes(bytes)); this machine allows "
                        + "\(Quantity.bytes(MemorySize.minimumBytes)) to \(Quantity.bytes(installed))")
            }
            return bytes
        } catch is RequestError {
            throw table.invalidValue("work.memory", text)
        }
    }

    private static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
    }

    /// Derives a node name from a host name by dropping invalid characters.
    private static func plainName(_ host: String) -> String {
        let kept = host.filter { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
        return kept.isEmpty ? "node" : String(kept.prefix(64))
    }
}
