import Engine
import Foundation
import Logging
import Mosaic
import NodeRuntime
import Raster
import Services
import Web

/// An address to listen at or to be reached at.
struct HostPort: Equatable, CustomStringConvertible {
    var host: String
    var port: UInt16

    init(host: String, port: UInt16) { (self.host, self.port) = (host, port) }

    /// `vm1:7480`, `0.0.0.0:7480`, `[::1]:7480`; nil for anything else.
    ///
    /// - Parameter lowest: 0 where the system may choose a port.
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
        // A node tells its address in 255 bytes, port and all.
        guard !host.isEmpty, host.utf8.count <= 247, allowed else { return nil }
        self.init(host: host, port: port)
    }

    var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// It stands for every address of the machine.
    var isAny: Bool { ["0.0.0.0", "::"].contains(host) }

    /// Only processes of this machine reach it.
    var isLoopback: Bool { HostName(host)?.isLoopback ?? false }
}

/// How a node is set up: `arbutus node` (Settings.md).
struct NodeSettings: Equatable {
    /// For people; the key file is what makes a node itself.
    var name: String
    /// The folder of journal, key and blob store.
    var data: String
    /// It only renders, and may vanish at any time.
    var isGuest: Bool
    /// Seconds without work after which a guest leaves; nil: it stays.
    var leaveWhenIdle: Double?
    /// TCP and UDP of the cluster.
    var listen: HostPort
    /// The address that others are told; nil: the one that they see.
    var advertise: HostPort?
    var seeds: [HostPort]
    /// The cluster key; nil: a key for this machine alone, and no listening beyond loopback.
    var keyFile: String?
    var web: HostPort
    /// Where browsers reach this node's pages, as a URL; nil: where `web` says.
    var webAdvertise: String?
    /// What writes over HTTP must show; nil: writes are allowed from loopback only.
    var tokenFile: String?
    /// The paths of certificate and key; empty: plain HTTP.
    var tlsFiles: [String]
    /// Sites whose pages may ask this node (CORS): `https://host`, or `*`.
    var origins: [String]
    /// Hosts that this node answers as, besides loopback ones.
    var names: [HostName]
    private var writtenNames: [String]
    /// Reading over HTTP needs the token, too.
    var isPrivate: Bool
    /// Other users of this machine are refused, root excepted.
    var isOwnUserOnly: Bool
    /// Tasks at a time.
    var slots: Int
    /// Bytes.
    var memory: Int
    /// Folders whose files other nodes may read.
    var sceneRoots: [String]
    /// The servers that get the HTTP credentials of the node, besides those that jobs of admins name.
    var credentialHosts: Set<String>
    /// The folder of finished mosaics.
    var outputs: String
    /// Where they are copied besides; nil: nowhere.
    var store: StoreSettings?
    /// Seconds after which finished jobs are deleted; nil: never.
    var keepJobs: Double?
    /// Catalogues that jobs may search.
    var services: ServiceList
    /// What people share beside mosaics.
    var share: ShareExtension
    /// What is logged.
    var logLevel: Logger.Level

    /// Every key and what it takes.
    static let known = ShareExtension.known.merging(OutputSettings.known) { $1 }.merging([
        "node.name": "a name of up to 64 letters, digits, dots, dashes and underscores",
        "node.data": "the path of a folder",
        "node.guest": "true (the node only renders, and may vanish at any time) or false",
        "node.leave_when_idle": "a time such as 90s, 5m or 2h",
        "cluster.listen": "an address with its port, such as 0.0.0.0:7480",
        "cluster.advertise": "the address and port at which other nodes reach this one, such as vm1:7480",
        "cluster.seeds": "a list of addresses with ports, such as [\"vm1:7480\", \"vm2:7480\"]",
        "cluster.key_file": "the path of a file made with arbutus key new",
        "web.listen": "an address with its port, such as 127.0.0.1:8480",
        "web.advertise":
            "an address by which browsers reach this node, such as vm1:8480 or https://vm1.example.org",
        "web.token_file": "the path of a file with a token",
        "web.tls.certificate_file": "the path of the node's certificate in PEM",
        "web.tls.key_file": "the path of its private key in PEM",
        "web.names":
            "a list of host names at which clients reach this node, without ports, such as "
            + "[\"arbutus.example.org\"]",
        "web.users": "own (the user who started the node, and root) or all (of this machine)",
        "web.private": "true (reading needs the token, too) or false",
        "web.origins": "a list of sites such as [\"https://maps.example.org\"], or [\"*\"] for all",
        "work.slots": "auto, or a number of tasks from 1 to 1024",
        "work.memory": "a size such as 8GB, or a share of the memory such as 60%",
        "work.scene_roots": "a list of folders with absolute paths",
        "work.credential_hosts": "a list of servers without paths, such as [\"https://archive.example.org\"]",
        "log.level": LogLines.levels.joined(separator: ", "),
    ]) { first, _ in first }

    /// The keys alone, for `--help`.
    static let keys = known.keys.sorted().joined(separator: ", ") + ", and catalogues in sources"

    /// - Parameters:
    ///   - cores: of this machine, for `slots: auto`.
    ///   - installed: bytes of memory.
    ///   - user: who runs the node.
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    init(
        _ table: SettingsTable, hostName: String, home: String,
        cores: Int = MachineSize.cores, installed: Int = MemorySize.installed(), user: UInt32 = geteuid()
    ) throws {
        var table = table
        table.home = home
        name = try table.text("node.name") ?? Self.plainName(hostName)
        guard Self.isName(name) else { throw table.wrong("node.name", name) }
        data = try table.path("node.data") ?? home + "/.local/share/arbutus"
        isGuest = try Self.isGuest(table)
        leaveWhenIdle = try Self.idleTime(table, isGuest: isGuest)
        keyFile = try table.path("cluster.key_file")
        let open = keyFile == nil ? "127.0.0.1" : "0.0.0.0"
        listen =
            try Self.address("cluster.listen", table, lowest: 0)
            ?? HostPort(host: open, port: isGuest ? 0 : 7480)
        guard keyFile != nil || listen.isLoopback else {
            throw table.wrong(
                "cluster.listen", "\(listen)",
                because:
                    "because without cluster.key_file a node listens on loopback only (create a "
                    + "key with arbutus key new)"
            )
        }
        advertise = try Self.advertised(table, listen: listen)
        seeds = try (table.list("cluster.seeds") ?? []).map { text in
            guard let seed = HostPort(text) else { throw table.wrong("cluster.seeds", text) }
            return seed
        }
        web =
            try Self.address("web.listen", table, lowest: 0)
            ?? HostPort(host: "127.0.0.1", port: isGuest ? 0 : 8480)
        tlsFiles = try Self.tlsFiles(table)
        webAdvertise = try Self.pages(table, usualScheme: tlsFiles.isEmpty ? "http" : "https")
        tokenFile = try table.path("web.token_file")
        origins = try (table.list("web.origins") ?? []).map { text in
            guard text == "*" || text.wholeMatch(of: /https?:\/\/[^\/\s]+/) != nil else {
                throw table.wrong("web.origins", text)
            }
            return text
        }
        writtenNames = table.list("web.names") ?? []
        names = try writtenNames.map { text in
            guard let name = HostName(text) else { throw table.wrong("web.names", text) }
            return name
        }
        isPrivate = try Self.isPrivate(table, hasToken: tokenFile != nil)
        isOwnUserOnly = try Self.isOwnUserOnly(table, user: user, hasToken: tokenFile != nil)
        slots = try Self.slots(table, cores)
        memory = try Self.memory(table, installed)
        sceneRoots = try (table.list("work.scene_roots") ?? []).map { text in
            let path = try table.path(text, "work.scene_roots")
            guard path.hasPrefix("/"), !path.split(separator: "/").contains("..") else {
                throw table.wrong("work.scene_roots", text)
            }
            return path
        }
        (outputs, store) = try OutputSettings.read(table, data: data)
        keepJobs = try JobSettings.keep(table)
        (services, credentialHosts) = (table.services.list, try Self.credentialHosts(table))
        share = try ShareExtension(table, catalogues: services.services.map(\.name))
        let level = try table.text("log.level") ?? "info"
        guard let known = Logger.Level(rawValue: level.lowercased()) else {
            throw table.wrong("log.level", level)
        }
        logLevel = known
    }

    private static func address(
        _ key: String, _ table: SettingsTable, lowest: UInt16 = 1
    ) throws -> HostPort? {
        guard let text = try table.text(key) else { return nil }
        guard let address = HostPort(text, lowest: lowest) else { throw table.wrong(key, text) }
        return address
    }

    /// Port 0 stands for the one that the node listens at.
    private static func advertised(_ table: SettingsTable, listen: HostPort) throws -> HostPort? {
        let address = try address("cluster.advertise", table, lowest: listen.port == 0 ? 0 : 1)
        guard let address, listen.port == 0, address.port != 0 else { return address }
        throw table.wrong(
            "cluster.advertise", "\(address)",
            because:
                "because the node listens at a free port (write \(address.host):0, or set cluster.listen)")
    }

    private static func credentialHosts(_ table: SettingsTable) throws -> Set<String> {
        let listed = try (table.list("work.credential_hosts") ?? []).map { text in
            guard let host = CredentialHost.ofSetting(text),
                text.split(separator: "/").count == (text.contains("://") ? 2 : 1)
            else { throw table.wrong("work.credential_hosts", text) }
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
        let specific = [web, advertise, listen].compactMap(\.self).first { !$0.isAny }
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
        guard let isGuest = Bool(text.lowercased()) else { throw table.wrong("node.guest", text) }
        return isGuest
    }

    private static func idleTime(_ table: SettingsTable, isGuest: Bool) throws -> Double? {
        let (key, units): (String, [Character: Double]) = (
            "node.leave_when_idle", ["s": 1, "m": 60, "h": 3600]
        )
        guard let text = try table.text(key) else { return nil }
        guard let unit = text.last.flatMap({ units[$0] }), let count = UInt16(text.dropLast()), count > 0
        else {
            throw table.wrong(key, text)
        }
        guard isGuest else {
            throw SettingsError(
                "\(key) is for guests, because other nodes keep jobs and mosaics; add --guest (node.guest)",
                key: key)
        }
        return Double(count) * unit
    }

    /// `vm1:8480`, `http://vm1:8480` or `https://vm1.example.org` as a URL without a slash at its end.
    private static func pages(_ table: SettingsTable, usualScheme: String) throws -> String? {
        let key = "web.advertise"
        guard let text = try table.text(key) else { return nil }
        let parts = text.split(separator: "://", maxSplits: 1, omittingEmptySubsequences: false)
        let scheme = parts.count == 2 ? parts[0].lowercased() : usualScheme
        let place = parts[parts.count - 1].prefix { $0 != "/" || parts.count == 1 }
        let path = BasePath.parse(String(parts[parts.count - 1].dropFirst(place.count)))
        let port = scheme == "https" ? 443 : 80
        let whole = HostPort(String(place)) ?? (parts.count == 2 ? HostPort("\(place):\(port)") : nil)
        guard ["http", "https"].contains(scheme), let whole, let path else { throw table.wrong(key, text) }
        guard !whole.isAny else {
            throw table.wrong(key, text, because: "for no browser can open \(whole.host)")
        }
        return "\(scheme)://\(place)\(path)"
    }

    private static func isPrivate(_ table: SettingsTable, hasToken: Bool) throws -> Bool {
        switch try table.text("web.private")?.lowercased() {
        case nil, "false": return false
        case "true" where hasToken: return true
        case "true":
            throw table.wrong(
                "web.private", "true", because: "because without web.token_file there is no token to ask for")
        case let text?: throw table.wrong("web.private", text)
        }
    }

    private static func isOwnUserOnly(_ table: SettingsTable, user: UInt32, hasToken: Bool) throws -> Bool {
        switch try table.text("web.users")?.lowercased() {
        // Accounts from 1 to 999 are those of services, which are there for all (login.defs, SYS_UID_MAX).
        case nil: return !hasToken && !(1...999).contains(user)
        case "all": return false
        case "own" where !hasToken: return true
        case "own":
            throw table.wrong(
                "web.users", "own", because: "because with web.token_file the token decides who may ask")
        case let text?: throw table.wrong("web.users", text)
        }
    }

    private static func slots(_ table: SettingsTable, _ cores: Int) throws -> Int {
        guard let text = try table.text("work.slots"), text != "auto" else { return cores }
        guard let slots = Int(text), (1...1024).contains(slots) else { throw table.wrong("work.slots", text) }
        return slots
    }

    private static func memory(_ table: SettingsTable, _ installed: Int) throws -> Int {
        let text = try table.text("work.memory") ?? "60%"
        do {
            let bytes = try MemorySize.bytes(text, of: installed)
            guard (MemorySize.least...installed).contains(bytes) else {
                throw table.wrong(
                    "work.memory", text,
                    because:
                        "because it is \(Quantity.bytes(bytes)); this machine allows "
                        + "\(Quantity.bytes(MemorySize.least)) to \(Quantity.bytes(installed))")
            }
            return bytes
        } catch is RequestError {
            throw table.wrong("work.memory", text)
        }
    }

    private static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
    }

    /// A host's name without what a node's name may not have.
    private static func plainName(_ host: String) -> String {
        let kept = host.filter { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
        return kept.isEmpty ? "node" : String(kept.prefix(64))
    }
}
