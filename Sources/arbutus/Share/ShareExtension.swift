import ArgumentParser
import Logging
import Mosaic
import NodeRuntime
import ShareNode
import ShareWeb
import Web

/// What the data share adds to the program, which is also built without it: `ARBUTUS_SHARE=no` puts the file
/// of this name in `Shareless` in the place of this folder.
struct ShareExtension: Equatable {
    static let commands: [any ParsableCommand.Type] = [ShareCommand.self]

    /// Its keys of a node's settings, and what each takes.
    static let known = ShareSettings.known.merging([
        "entries.largest_file": "a size such as 2GB",
        "entries.room": "a size such as 50GB",
    ]) { first, _ in first }

    /// Its routes and pages.
    static let routes: [any WebExtension] = [ShareRoutes()]

    /// The team's database; nil: none.
    private let database: ShareSettings?
    /// How large photos and overlays on the map may be.
    private let limits: ClusterEntries.Limits

    /// - Parameter catalogues: names of those that jobs may search.
    /// - Throws: `SettingsError` with the key, the value, and what is allowed.
    init(_ table: SettingsTable, catalogues: [String]) throws {
        limits = try Self.limits(table)
        database = try ShareSettings(table, catalogues: catalogues)
    }

    /// Has a node keep what people add to the map.
    func join(_ setup: inout ClusterNode.Setup) {
        setup.part = { [limits] in try ClusterEntries($0, limits: limits) }
    }

    /// Serves the team's database while it is this node's turn, until the task is cancelled.
    func serve(_ node: ClusterNode, _ settings: NodeSettings, _ logger: Logger) async {
        guard let database else { return }
        await ShareDuty(node: node, settings: settings, share: database, logger: logger).run()
    }

    private static func limits(_ table: SettingsTable) throws -> ClusterEntries.Limits {
        var limits = ClusterEntries.Limits()
        let keys: [(String, WritableKeyPath<ClusterEntries.Limits, Int>)] = [
            ("entries.largest_file", \.file), ("entries.room", \.all),
        ]
        for (key, place) in keys {
            guard let text = try table.text(key) else { continue }
            do { limits[keyPath: place] = try MemorySize.bytes(text, of: 0) } catch is RequestError {
                throw table.wrong(key, text)
            }
            guard limits[keyPath: place] > 0 else { throw table.wrong(key, text) }
        }
        return limits
    }
}
