import ArgumentParser
import Logging
import NodeRuntime
import Web

/// The program without the data share: `ShareExtension` of the folder `Share` with nothing in it.
struct ShareExtension: Equatable {
    static let commands: [any ParsableCommand.Type] = []
    static let known: [String: String] = [:]
    static let routes: [any WebExtension] = []

    init(_ table: SettingsTable, catalogues: [String]) throws {}

    func join(_ setup: inout ClusterNode.Setup) {}

    func serve(_ node: ClusterNode, _ settings: NodeSettings, _ logger: Logger) async {}
}
