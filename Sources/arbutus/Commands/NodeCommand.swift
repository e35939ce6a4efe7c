import ArgumentParser
import Cluster
import Files
import Foundation
import HTTP
import Logging
import NodeRuntime
import Platform
import Services
import Threads
import Web

/// `arbutus node` reads the settings and runs a cluster node with its HTTP API and web UI.
struct NodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node",
        abstract: "Runs a cluster node with its HTTP API and web UI.",
        discussion: """
            Options override ARBUTUS_* environment variables (ARBUTUS_CLUSTER_LISTEN sets cluster.listen), \
            which override the settings file. Without a cluster key, the node listens on loopback only. To \
            stop the node, press Ctrl-C or send SIGTERM; other nodes continue its jobs.

            Settings: \(NodeSettings.keys).
            """)

    @Option(help: ArgumentHelp("Settings file in YAML.", valueName: "file"), completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("Name of the node.", valueName: "name"))
    var name: String?

    @Option(
        help: ArgumentHelp(
            "Folder for the journal, the node's identity and finished tasks.", valueName: "dir"),
        completion: .directory)
    var data: String?

    @Option(
        help: ArgumentHelp(
            """
            Address and port for other nodes, TCP and UDP; port 0 selects a free port (default with a key \
            file: [::]:7480, for IPv4 and IPv6).
            """,
            valueName: "host:port")
    )
    var listen: String?

    @Option(help: ArgumentHelp("Address at which other nodes reach this one.", valueName: "host:port"))
    var advertise: String?

    @Option(
        name: .customLong("seed"),
        help: ArgumentHelp("Address of a node in the cluster to join; repeatable.", valueName: "host:port"))
    var seeds: [String] = []

    @Option(
        help: ArgumentHelp("File with the cluster key (create one with: arbutus key new).", valueName: "file")
    )
    var keyFile: String?

    @Option(help: ArgumentHelp("Address and port of the HTTP API and web UI.", valueName: "host:port"))
    var web: String?

    @Option(
        help: ArgumentHelp(
            "Address at which browsers reach this node's web UI, such as vm1:8480.",
            valueName: "host:port|url"))
    var webAdvertise: String?

    @Option(
        help: ArgumentHelp(
            """
            File with the token that HTTP clients need to make changes; required when --web is not a \
            loopback address.
            """,
            valueName: "file"), completion: .file())
    var webTokenFile: String?

    @Flag(help: "Require a token for reading, too.")
    var webPrivate = false

    @Option(
        help: ArgumentHelp("Serve HTTPS with this certificate (PEM).", valueName: "file"), completion: .file()
    )
    var tlsCertificateFile: String?

    @Option(
        help: ArgumentHelp("Private key of the HTTPS certificate (PEM).", valueName: "file"),
        completion: .file())
    var tlsKeyFile: String?

    @Option(
        name: .customLong("scene-root"),
        help: ArgumentHelp(
            "Folder of scenes that other nodes may read (absolute path); repeatable.", valueName: "dir"),
        completion: .directory)
    var sceneRoots: [String] = []

    @Option(
        help: ArgumentHelp(
            "Run users' Python functions with this interpreter, in a sandbox (default: none).",
            valueName: "path"),
        completion: .file())
    var python: String?

    @Option(
        help: ArgumentHelp(
            "Folder or object storage for finished mosaics, such as s3://bucket/mosaics.",
            valueName: "dir|url"))
    var outputs: String?

    @Option(help: ArgumentHelp("Number of tasks to run at a time.", valueName: "n"))
    var slots: String?

    @Option(
        help: ArgumentHelp("Memory limit, as a size or a percentage, such as 8GB or 60%.", valueName: "size"))
    var memory: String?

    @Option(
        help: ArgumentHelp(
            "Lowest level to log: trace, debug, info (default), notice, warning, error, critical.",
            valueName: "level"), completion: .list(LogfmtHandler.levels))
    var logLevel: String?

    @Flag(
        help: ArgumentHelp(
            "Join as a guest: a node that only computes tasks and may disappear at any time.",
            discussion: "By default, a guest uses free ports and a temporary data folder."))
    var guest = false

    @Option(
        help: ArgumentHelp(
            "For guests: leave the cluster after this much idle time, such as 5m.", valueName: "time"))
    var leaveWhenIdle: String?

    @Flag(name: .shortAndLong, help: "Same as --log-level debug.")
    var verbose = false

    @Flag(
        help: ArgumentHelp(
            """
            Check the settings, files, addresses and the connections to and from the seeds, report all \
            problems, and exit without starting the node.
            """,
            discussion: "Exit codes: 0 the node can start, 2 it cannot."))
    var check = false

    mutating func run() throws {
        if check { return try runCheck() }
        var table = try table()
        let temporary = try Self.temporaryData(in: &table)
        defer { temporary?.remove() }
        let settings = try Self.settings(table)
        MemoryBudget.shared.setLimit(settings.memory)
        if let seconds = settings.retrySeconds { RetryPolicy.configure(seconds: seconds) }
        NodeCredentials(configuredHosts: settings.credentialHosts).enforce()
        let level = settings.logLevel
        let log = LogfmtHandler.queue(node: settings.name)
        defer { log.flush() }
        let logger = Logger(label: settings.name) { LogfmtHandler(node: $0, level: level, write: log.add) }
        HostOutages.shared.observe { logger.warning("\($0)") }
        let advice = SettingsAdvice.warnings(table, from: config, Self.environment)
        for text in advice + SettingsAdvice.ipVersionWarnings(settings) { logger.warning("\(text)") }
        let token = try Self.token(settings)
        var setup = try Self.setup(settings, logger, secret: try Self.secret(settings))
        setup.isTemporary = temporary != nil
        if let temporary, MemoryFolders.contains(temporary.path) {
            logger.warning("the files in \(temporary.path) are in memory; set TMPDIR to a folder on a disk")
        }
        setup.python = try settings.pythonSetup(config: config)
        let cancellation = StopSignal()
        let stop = DispatchSemaphore(value: 0)
        // To a service SIGHUP means "reload", and its supervisor would not restart it after a clean end.
        let hangUp: @Sendable () -> Void = {
            logger.notice("ignoring SIGHUP; to apply new settings, restart the node")
        }
        let signals = StopSignals(cancellation, hangUp: isatty(STDERR_FILENO) == 1 ? nil : hangUp) {
            stop.signal()
        }
        try withExtendedLifetime(signals) {
            // Creating the node writes its identity key, so that comes after all settings are validated.
            while try makeRunner(settings, setup, token: token).run(until: stop) {}
        }
    }

    /// Gives a guest a temporary data folder if none is set. The default is in the home folder, which all
    /// hosts of a batch system share.
    private static func temporaryData(in table: inout SettingsTable) throws -> TemporaryData? {
        guard table.list("node.guest")?.first?.lowercased() == "true", table.values["node.data"] == nil else {
            return nil
        }
        let data = try TemporaryData()
        try table.set("node.data", [data.path], from: "--guest")
        return data
    }

    /// Creates a node and its web server without starting them.
    private func makeRunner(
        _ settings: NodeSettings, _ setup: NodeSetup, token: String?
    ) throws -> NodeRunner {
        let tls = try Self.tls(settings, setup.clock, setup.logger)
        let node = try ClusterNode(setup)
        let logger = setup.logger
        // Silence the web framework's start and stop messages, because the node logs the relevant ones.
        var webLogger = logger
        webLogger.logLevel = settings.logLevel <= .debug ? settings.logLevel : .critical
        var server = WebServer(
            node, host: settings.web.host, port: Int(settings.web.port),
            access: AccessRules(
                token: token, names: settings.names, origins: settings.origins,
                isPrivate: settings.isPrivate, isOwnUserOnly: settings.isOwnUserOnly),
            parts: settings.isGuest ? [] : ShareExtension.routes, logger: webLogger)
        if let path = settings.tokenFile {
            server.access.adminToken.follow(path, logger: logger) {
                try SecretFile.text(path, called: "token")
            }
        }
        (server.tls, server.advertised) = (tls, settings.webAdvertise)
        return NodeRunner(node: node, server: server, settings: settings, logger: logger)
    }

    private func runCheck() throws {
        var check = NodeCheck()
        var temporary: TemporaryData?
        defer { temporary?.remove() }
        let settings = check.settings(
            of: {
                var table = try table($0)
                temporary = try Self.temporaryData(in: &table)
                return table
            }, { try Self.settings($0) })
        if let settings {
            if let table = check.attempt({ try table { _ in } }) {
                check.warn(SettingsAdvice.warnings(table, from: config, Self.environment))
            }
            check.warn(SettingsAdvice.ipVersionWarnings(settings))
            _ = check.attempt { try Self.token(settings) }
            _ = check.attempt { try settings.pythonSetup(config: config) }
            let secret = check.attempt { try Self.secret(settings) }
            let logger = Logger(label: settings.name) { _ in SwiftLogNoOpLogHandler() }
            check.warn(check.attempt { try Self.tls(settings, .system, logger)?.warnings ?? [] } ?? [])
            // An invalid key file is already reported, so a dummy key of the right length will do.
            let setup = check.attempt {
                try Self.setup(settings, logger, secret: secret ?? Array(repeating: 0, count: 32))
            }
            if let setup { check.record(setup.preflight(web: Address("\(settings.web)"))) }
            if let setup, secret != nil { check.record(setup.checkSeeds()) }
        }
        try check.report()
    }

    private static let environment = ProcessInfo.processInfo.environment

    /// Reads the token that HTTP writes require. Only a node on loopback may have none.
    private static func token(_ settings: NodeSettings) throws -> String? {
        let token = try settings.tokenFile.map { try SecretFile.text($0, called: "token") }
        guard token != nil || settings.web.isLoopback else {
            throw SettingsError(
                "web.listen: \(settings.web) would let everybody on the network submit jobs; "
                    + "set web.token_file (--web-token-file), or listen on 127.0.0.1")
        }
        return token
    }

    private static func tls(_ settings: NodeSettings, _ clock: NodeClock, _ logger: Logger) throws
        -> TLSFiles?
    {
        let paths = settings.tlsFiles
        do {
            return paths.isEmpty
                ? nil
                : try TLSFiles(
                    certificate: paths[0], key: paths[1], hosts: settings.webHosts, clock: clock,
                    logger: logger)
        } catch { throw SettingsError("\(error)") }
    }

    /// Reads the cluster key. Nodes without a key file share a fixed key, and can only reach each other on
    /// the same machine.
    private static func secret(_ settings: NodeSettings) throws -> [UInt8] {
        try settings.keyFile.map { try SecretFile.key($0) } ?? Array("this machine only".utf8)
    }

    private static func settings(_ table: SettingsTable) throws -> NodeSettings {
        let home = environment["HOME"] ?? FileManager.default.homeDirectoryForCurrentUser.path
        return try NodeSettings(table, hostName: ProcessInfo.processInfo.hostName, home: home)
    }

    /// Merges the settings file, environment variables and options, in rising order of precedence.
    func table(_ onError: SettingsTable.ErrorHandler = { throw $0 }) throws -> SettingsTable {
        var table = SettingsTable(known: NodeSettings.validValues)
        if let config { try table.merge(yaml: SettingsFile.text(config), from: config, onError) }
        do { try table.merge(environment: Self.environment) } catch { try onError(error) }
        let flags: [(String, String?, String)] = [
            ("node.name", name, "--name"), ("node.data", data, "--data"),
            ("cluster.listen", listen, "--listen"), ("cluster.advertise", advertise, "--advertise"),
            ("cluster.key_file", keyFile, "--key-file"), ("web.listen", web, "--web"),
            ("web.advertise", webAdvertise, "--web-advertise"),
            ("web.token_file", webTokenFile, "--web-token-file"),
            ("web.private", webPrivate ? "true" : nil, "--web-private"),
            ("web.tls.certificate_file", tlsCertificateFile, "--tls-certificate-file"),
            ("web.tls.key_file", tlsKeyFile, "--tls-key-file"),
            ("work.slots", slots, "--slots"), ("work.memory", memory, "--memory"),
            ("work.python", python, "--python"),
            ("outputs.store", outputs, "--outputs"), ("node.guest", guest ? "true" : nil, "--guest"),
            ("node.leave_when_idle", leaveWhenIdle, "--leave-when-idle"),
            ("log.level", logLevel ?? (verbose ? "debug" : nil), "--log-level"),
        ]
        for (key, text, flag) in flags { if let text { try table.set(key, [text], from: flag) } }
        if !seeds.isEmpty { try table.set("cluster.seeds", seeds, from: "--seed") }
        if !sceneRoots.isEmpty { try table.set("work.scene_roots", sceneRoots, from: "--scene-root") }
        return table
    }

    static func setup(
        _ settings: NodeSettings, _ logger: Logger, secret: [UInt8]
    ) throws -> NodeSetup {
        var setup = NodeSetup(
            name: settings.name, data: settings.data, listen: Address("\(settings.listen)"),
            seeds: settings.seeds.map { Address("\($0)") }, secret: secret,
            limits: MachineLimits(threads: settings.slots, memory: settings.memory),
            outputs: settings.outputs, logger: logger)
        setup.sceneRoots = settings.sceneRoots
        // Whoever joins the cluster can do all that its HTTP API offers, and without a key anybody can.
        setup.isOwnUserOnly = settings.isOwnUserOnly && settings.keyFile == nil
        setup.store = settings.store
        setup.isGuest = settings.isGuest
        if !settings.isGuest { settings.share.configure(&setup) }
        setup.keepJobs = settings.keepJobs
        settings.services.applyConnectionLimits(environment: Self.environment)
        setup.clusterConnections = settings.services.clusterConnections(environment: Self.environment)
        let search = SceneSearch(settings.services, environment: Self.environment)
        setup.search = search.blockingSearch
        setup.signer = ServiceSigner(FileSignatures(search))
        setup.catalogues = ServiceCatalogues(search)
        setup.advertise = settings.advertise.map { Address("\($0)") }
        setup.webAdvertise = settings.webAdvertise
        return setup
    }
}
