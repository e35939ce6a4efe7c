import ArgumentParser
import Basics
import Logging
import NodeRuntime
import ShareNode
import ShareWeb
import Web

/// Adds the commands, settings and routes of the optional data share (map entries and a team's database) to
/// the program. A build with `ARBUTUS_SHARE=no` replaces this folder with the stub in `Shareless`.
struct ShareExtension: Equatable {
    static let commands: [any ParsableCommand.Type] = [ShareCommand.self]

    /// Maps the data share's setting keys to descriptions of their valid values.
    static let validValues = ShareSettings.validValues.merging([
        "entries.largest_file": "a size such as 2GB",
        "entries.room": "a size such as 50GB",
    ]) { first, _ in first }

    /// The data share's HTTP routes and pages.
    static let routes: [any WebExtension] = [ShareRoutes()]

    /// The settings of the team's database, if one is configured.
    private let database: ShareSettings?
    private let catalogues: [String]
    /// How large photos and overlays on the map may be.
    private let limits: ClusterEntries.Limits

    /// - Parameter catalogues: the names of the catalogues that jobs may search.
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    init(_ table: SettingsTable, catalogues: [String]) throws {
        limits = try Self.limits(table)
        self.catalogues = catalogues
        database = try ShareSettings(table, catalogues: catalogues)
    }

    /// Configures a node to store map entries.
    func configure(_ setup: inout NodeSetup) {
        setup.makeExtension = { [limits] in try ClusterEntries($0, limits: limits) }
    }

    /// Serves the team's database while it is this node's turn, until the task is cancelled.
    func serve(_ node: ClusterNode, named name: String, _ logger: Logger) async {
        guard let database else { return }
        await ShareSupervisor(
            node: node, nodeName: name, catalogues: catalogues, share: database, logger: logger
        )
        .run()
    }

    private static func limits(_ table: SettingsTable) throws -> ClusterEntries.Limits {
        var limits = ClusterEntries.Limits()
        let keys: [(String, WritableKeyPath<ClusterEntries.Limits, Int>)] = [
            ("entries.largest_file", \.file), ("entries.room", \.all),
        ]
        for (key, keyPath) in keys {
            guard let text = try table.text(key) else { continue }
            do { limits[keyPath: keyPath] = try MemorySize.bytes(text, of: 0) } catch is RequestError {
                throw table.invalidValue(key, text)
            }
            guard limits[keyPath: keyPath] > 0 else { throw table.invalidValue(key, text) }
        }
        return limits
    }
}
