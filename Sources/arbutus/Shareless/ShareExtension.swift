import ArgumentParser
import Logging
import NodeRuntime
import Web

/// An empty stub that replaces `Share/ShareExtension.swift` in builds without the data share
/// (`ARBUTUS_SHARE=no`).
struct ShareExtension: Equatable {
    static let commands: [any ParsableCommand.Type] = []
    static let validValues: [String: String] = [:]
    static let routes: [any WebExtension] = []

    init(_ table: SettingsTable, catalogues: [String]) throws {}

    func configure(_ setup: inout NodeSetup) {}

    func serve(_ node: ClusterNode, named name: String, _ logger: Logger) async {}
}
