import ArgumentParser
import Cluster
import Engine
import Foundation
import Logging
import NodeRuntime
import NodeState
import Platform
import Services
import Threads
import Web

/// `arbutus view` starts a temporary local node that shows an output folder on a map in the browser.
struct ViewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "view",
        abstract: "Opens a finished result on a map in the browser.",
        discussion: """
            The command prints a URL and serves the result there until you press Ctrl-C. Only you can open \
            the URL, and only from this machine. The folder is not changed. If you start jobs from the \
            page, download their results before you stop the command.
            """)

    @Argument(help: "Output folder of arbutus run or fetch.", completion: .directory)
    var folder: String

    @Option(help: ArgumentHelp("Port on 127.0.0.1 (default: a free one).", valueName: "n"))
    var port: UInt16?

    @Flag(help: "Also read remote scenes, to show true colour and the time series of pixels.")
    var online = false

    @Flag(help: "Print the URL without opening a browser.")
    var noBrowser = false

    mutating func run() throws {
        let result = try ResultFolder(folder)
        let data = try TemporaryData()
        defer { data.remove() }
        var table = SettingsTable(known: NodeSettings.validValues)
        for (key, value) in [
            "node.data": data.path, "cluster.listen": "127.0.0.1:0", "web.listen": "127.0.0.1:\(port ?? 0)",
        ] {
            try table.set(key, [value], from: "arbutus view")
        }
        let settings = try NodeSettings(table, hostName: "view", home: data.path)
        let log = LogfmtHandler.queue(node: settings.name)
        defer { log.flush() }
        let logger = Logger(label: settings.name) {
            LogfmtHandler(node: $0, level: .critical, write: log.add)
        }
        // A random cluster key keeps other nodes from joining.
        var setup = try NodeCommand.setup(
            settings, logger, secret: (0..<32).map { _ in .random(in: 0...255) })
        setup.isTemporary = true
        let (node, job) = try ClusterNode.viewing(result, planned: try plan(of: result, setup), setup)
        var server = WebServer(
            node, host: "127.0.0.1", port: Int(port ?? 0), access: AccessRules(isOwnUserOnly: true),
            logger: logger)
        server.viewedJob = "\(job)"
        let runner = NodeRunner(node: node, server: server, settings: settings, logger: logger)
        let stop = DispatchSemaphore(value: 0)
        try withExtendedLifetime(StopSignals(StopSignal(), hangUp: nil) { stop.signal() }) {
            _ = try runner.run(until: stop) { [page = result.hasTables ? "job" : "map", noBrowser] port in
                let url = "http://127.0.0.1:\(port)/#/\(page)/\(job)"
                Terminal.write(url + "\n", to: .standardOutput)
                Terminal.say("arbutus: open this URL in a browser; Ctrl-C stops")
                if !noBrowser { Self.browse(url) }
            }
        }
    }

    private func plan(of result: ResultFolder, _ setup: NodeSetup) throws -> JobContent {
        let fingerprint = try EngineFingerprint().text
        do {
            guard online || result.hasTables || !result.isFromServers else {
                throw RuntimeError("the scenes are on remote servers; add --online to read them")
            }
            return try result.replanned(signer: setup.signer, fingerprint: fingerprint)
        } catch {
            guard !result.hasTables else {
                throw RuntimeError("showing a table needs its scenes and its polygons or points: \(error)")
            }
            Terminal.say(
                "arbutus: pixels are shown without their time series: " + Terminal.userMessage("\(error)"))
            return try result.withoutScenes(fingerprint: fingerprint)
        }
    }

    private static func browse(_ url: String) {
        let environment = ProcessInfo.processInfo.environment
        guard isatty(STDOUT_FILENO) == 1, (environment["DISPLAY"] ?? environment["WAYLAND_DISPLAY"]) != nil
        else { return }
        // If xdg-open is missing, the user can still open the printed URL.
        _ = try? Process.run(URL(filePath: "/usr/bin/xdg-open"), arguments: [url])
    }
}
