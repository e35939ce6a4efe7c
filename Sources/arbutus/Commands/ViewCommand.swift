import ArgumentParser
import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import NodeRuntime
import Services
import Web

struct ViewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "view",
        abstract: "Opens a finished result on a map in the browser.",
        discussion: """
            Prints the URL, and serves it until Ctrl-C. Only you can open it, from this machine. The folder \
            is not changed; download the results of jobs that you start there before you stop.
            """)

    @Argument(help: "Output folder of arbutus run or fetch.", completion: .directory)
    var folder: String

    @Option(help: ArgumentHelp("Port on 127.0.0.1 (default: a free one).", valueName: "n"))
    var port: UInt16?

    @Flag(help: "Also read scenes that lie on servers, for true colour and the history of pixels.")
    var online = false

    @Flag(help: "Only print the URL; start no browser.")
    var noBrowser = false

    mutating func run() throws {
        let result = try ResultFolder(folder)
        let data = try TemporaryData()
        defer { data.remove() }
        var table = SettingsTable(known: NodeSettings.known)
        for (key, value) in [
            "node.data": data.path, "cluster.listen": "127.0.0.1:0", "web.listen": "127.0.0.1:\(port ?? 0)",
        ] {
            try table.set(key, [value], from: "arbutus view")
        }
        let settings = try NodeSettings(table, hostName: "view", home: data.path)
        let log = LogLines.queue(node: settings.name)
        defer { log.flush() }
        let logger = Logger(label: settings.name) { LogLines(node: $0, level: .critical, write: log.add) }
        // With a key that nobody has, no other node joins.
        var setup = try NodeCommand.setup(
            settings, logger, secret: (0..<32).map { _ in .random(in: 0...255) })
        setup.isTemporary = true
        let (node, job) = try ClusterNode.viewing(result, planned: try plan(of: result, setup), setup)
        let server = WebServer(
            node, host: "127.0.0.1", port: Int(port ?? 0), access: AccessRules(isOwnUserOnly: true),
            logger: logger)
        var life = NodeLife(node: node, server: server, settings: settings, logger: logger)
        life.listening = { [page = result.hasTables ? "job" : "map", noBrowser] port in
            let url = "http://127.0.0.1:\(port)/#/\(page)/\(job)"
            Terminal.write(url + "\n", to: .standardOutput)
            Terminal.say("arbutus: open this URL in a browser; Ctrl-C stops")
            if !noBrowser { Self.browse(url) }
        }
        let stop = DispatchSemaphore(value: 0)
        try withExtendedLifetime(StopSignals(StopSignal(), hangUp: nil) { stop.signal() }) {
            _ = try life.run(until: stop)
        }
    }

    private func plan(of result: ResultFolder, _ setup: ClusterNode.Setup) throws -> JobContent {
        let fingerprint = try EngineFingerprint().text
        do {
            guard online || result.hasTables || !result.isFromServers else {
                throw RuntimeError("the scenes lie on servers; add --online")
            }
            return try result.replanned(signer: setup.signer, fingerprint: fingerprint)
        } catch {
            guard !result.hasTables else {
                throw RuntimeError("tables are shown with their scenes and fields: \(error)")
            }
            Terminal.say("arbutus: pixels are shown without their history: " + Terminal.sentence("\(error)"))
            return try result.withoutScenes(fingerprint: fingerprint)
        }
    }

    private static func browse(_ url: String) {
        let environment = ProcessInfo.processInfo.environment
        guard isatty(STDOUT_FILENO) == 1, (environment["DISPLAY"] ?? environment["WAYLAND_DISPLAY"]) != nil
        else { return }
        // The URL is printed for whoever has no such program.
        _ = try? Process.run(URL(filePath: "/usr/bin/xdg-open"), arguments: [url])
    }
}
