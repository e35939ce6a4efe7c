import Cluster
import Foundation
import TestSupport
import Testing
import Threads

@testable import arbutus

/// Tests the settings of the team's database, and the choice of the nodes that serve it.
struct ShareTests {
    private func settings(_ yaml: String, environment: [String: String] = [:]) throws -> ShareSettings? {
        var table = SettingsTable(known: NodeSettings.validValues)
        try table.merge(yaml: yaml, from: "node.yaml")
        try table.merge(environment: environment)
        return try ShareSettings(table, catalogues: ["earthdaily", "mine"])
    }

    private func errorMessage(_ yaml: String, environment: [String: String] = [:]) -> String {
        do { return "taken: \(try settings(yaml, environment: environment) != nil)" } catch {
            return "\(error)"
        }
    }

    @Test func anAddressIsEnough() throws {
        let share = try unwrap(try settings("share: { postgres: 'host=db dbname=team' }"))
        expectEqual(share.url, nil)
        expectEqual(share.largestArea, 250_000)
        expectEqual(share.overlayCatalogue, "earthdaily")
        try expectEqual(settings("share: { url: 'http://a' }"), nil)
    }

    /// Host lists and passwords may contain commas.
    @Test func theVariableIsNotSplitAtCommas() throws {
        let text = "postgresql://ann:a,b@db1,db2/team"
        let share = try settings("", environment: ["ARBUTUS_SHARE_POSTGRES": text])
        try expectEqual(share, settings("share: { postgres: '\(text)' }"))
    }

    @Test func errorsOmitThePassword() {
        let wrong = errorMessage("share: { postgres: 'host=db password=a hidden word' }")
        #expect(wrong.hasPrefix("share.postgres: invalid database URL"))
        #expect(!wrong.contains("hidden"))
        #expect(errorMessage("share: { postgres: a, url: 'ftp://x' }").hasPrefix("share.url: \"ftp://x\""))
        #expect(
            errorMessage("share: { postgres: a, largest_area: -1 }").hasPrefix("share.largest_area: \"-1\""))
        #expect(
            errorMessage("share: { postgres: a, overlay_catalogue: x }").hasPrefix("share.overlay_catalogue"))
    }

    @Test func theFirstTwoNodesServe() async {
        let nodes = (1...5).map { NodeID(short: $0) }
        func serving(_ ids: Set<UInt64>, without others: Set<UInt64> = []) async -> [UInt64] {
            var ours: [UInt64] = []
            for node in nodes where !others.contains(node.short) {
                var turn = ShareElection(localID: node, clock: .system)
                let shouldServe = await turn.shouldServe(among: nodes) { id in
                    others.contains(id.short) ? nil : ids.contains(id.short)
                }
                if shouldServe { ours.append(node.short) }
            }
            return ours
        }
        await expectEqual(serving([1, 2, 3, 4, 5]), [1, 2])
        // A node that cannot reach the database lets the next one serve.
        await expectEqual(serving([1, 3, 4, 5]), [1, 2, 3])
        await expectEqual(serving([3, 4, 5], without: [1, 2]), [3, 4])
    }
}
