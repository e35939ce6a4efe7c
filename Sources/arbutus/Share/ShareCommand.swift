import ArgumentParser
import DataShare
import Foundation
import Services

/// `arbutus share` groups the commands of the data share: the entries that users add to the map, and the
/// team's PostgreSQL database.
struct ShareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "share",
        abstract: "Lists, adds and exports map entries, and tests the connection to the team's database.",
        subcommands: [
            ShareListCommand.self, SharePutCommand.self, ShareGetCommand.self, ShareStatusCommand.self,
        ])
}

struct ShareStatusCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Tests the connection to the database and lists its open requests.",
        discussion: """
            The command connects to the database in share.postgres, which it reads from --config or \
            ARBUTUS_SHARE_POSTGRES, and changes nothing. If a check fails, it exits with 1 and explains the \
            remedy on stderr.
            """)

    @Option(help: ArgumentHelp("Settings file of a node, in YAML.", valueName: "file"), completion: .file())
    var config: String?

    @Flag(help: "Write the result as JSON to stdout.")
    var json = false

    func run() throws {
        var table = SettingsTable(known: ShareExtension.validValues.merging(SettingsTable.nodeKeys) { $1 })
        if let config { try table.merge(yaml: SettingsFile.text(config), from: config) }
        try table.merge(environment: ProcessInfo.processInfo.environment)
        guard let share = try ShareSettings(table, catalogues: table.services.list.services.map(\.name))
        else {
            throw SettingsError(
                "share.postgres is not set; use --config with a node's settings, or set "
                    + "ARBUTUS_SHARE_POSTGRES to \(ShareSettings.validValues["share.postgres"] ?? "a URL")"
            )
        }
        let status = try ShareStatus.read(share.address)
        try Terminal.print(json ? JSONText.of(status) : Self.text(status))
        if !status.problems.isEmpty {
            for problem in status.problems { Terminal.say("arbutus: \(problem)") }
            throw ExitCode(ExitStatus.failed)
        }
    }

    static func text(_ status: ShareStatus) -> String {
        let order = ["waiting", "running", "complete", "partial", "failed", "cancelled"]
        let counts = order.compactMap { state in status.requests[state].map { "\($0) \(state)" } }
        var rows = [
            ("Database", "\(status.location), as \(status.user)"),
            ("Server", status.server + (status.isEncrypted ? ", encrypted" : ", not encrypted")),
            ("Nodes", status.nodes.isEmpty ? "none" : status.nodes.joined(separator: ", ")),
            ("Requests", counts.isEmpty ? "none" : counts.joined(separator: ", ")),
        ]
        if let waiting = status.overlaysWaiting { rows.append(("overlays", "\(waiting) waiting")) }
        return rows.map { $0.0.padding(toLength: 10, withPad: " ", startingAt: 0) + $0.1 }.joined(
            separator: "\n")
    }
}
