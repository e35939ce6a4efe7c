import Cluster
import Foundation
import TestSupport
import Testing

@testable import Simulator

/// Replays the simulations in `kept-runs.txt`, each of which once exposed a bug, as regression tests.
struct KeptRunTests {
    private struct Run: CustomTestStringConvertible {
        let options: RunOptions

        var testDescription: String { "seed \(options.seed)" }
    }

    private static func runs(nodes: some RangeExpression<Int> = 1...) throws -> [Run] {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "kept-runs.txt")
        let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
        return try lines.filter { !$0.hasPrefix("#") }
            .map { Run(options: try RunOptions(command: String($0))) }
            .filter { nodes.contains($0.options.nodes) }
    }

    @Test(arguments: try runs(nodes: ...16)) private func smallRegressionRunsPass(_ run: Run) {
        expectEqual(Simulation.run(run.options).violation, nil)
    }

    @Test(.tags(.nightly), arguments: try runs(nodes: 17...))
    private func largeRegressionRunsPass(_ run: Run) {
        expectEqual(Simulation.run(run.options).violation, nil)
    }

    @Test func regressionRunsListAllFaultsExplicitly() throws {
        let runs = try Self.runs()
        #expect(runs.count >= 76)
        for run in runs {
            #expect(run.options.faultNames.allSatisfy { $0.source == "extra" }, "\(run.testDescription)")
        }
    }

    /// A command derives its jobs from its seed. If this test fails, the recorded runs no longer get their
    /// original jobs.
    @Test func aSeedKeepsItsJobs() {
        var digest: UInt64 = 0
        for job in (0..<200).flatMap({ RunOptions.mixed(seed: $0).jobs }) {
            let costs = job.tasks.map(\.seconds.bitPattern)
            for word in [UInt64(job.at.nanoseconds), UInt64(job.machine)] + costs {
                digest = SeededGenerator.scramble(digest ^ word)
            }
        }
        expectEqual(digest, 14_184_750_860_047_948_534)
    }
}
