import Cluster
import TestSupport
import Testing

@testable import Simulator

/// Tests mosaics in sheets on so many nodes that each node takes part in only a few of the sheets.
struct LargeClusterTests {
    private func scenario(nodes: Int, seed: UInt64) -> Scenario {
        Scenario(.sheets, seed: seed) { options in
            options.nodes = nodes
            options.jobs = [
                Workload(at: .seconds(20), machine: 0, costs: Array(repeating: 4, count: 12 * nodes + 1))
            ]
            options.jobs[0].sheets = 3 * nodes
        }
    }

    @Test func sheetsCauseNoGossip() throws {
        let run = scenario(nodes: 32, seed: 1)
        func datagramRate(until isReached: () -> Bool) throws -> Double {
            let (began, before) = (run.world.time, run.world.machines.map(\.datagramBytes).reduce(0, +))
            try run.run(until: isReached)
            return Double(run.world.machines.map(\.datagramBytes).reduce(0, +) - before)
                / Double(run.world.time - began)
        }
        try run.run { run.world.time > 12_000_000_000 }
        let idle = try datagramRate { run.world.time > 19_000_000_000 }
        try run.run { !run.children.isEmpty }
        let busy = try datagramRate { run.children.count > 80 }
        #expect(busy < 2 * idle)
    }

    @Test func aCalmClusterSendsFewerProbesThanASmallOne() throws {
        func bytesPerNode(_ nodes: Int) throws -> Int {
            let run = scenario(nodes: nodes, seed: 1)
            try run.run { run.world.time > 12_000_000_000 }
            let before = run.world.machines.map(\.datagramBytes).reduce(0, +)
            try run.run { run.world.time > 19_500_000_000 }
            return Int(run.world.machines.map(\.datagramBytes).reduce(0, +) - before) / nodes
        }
        try expectTrue(4 * bytesPerNode(32) < 3 * bytesPerNode(16))
    }

    @Test func staggeredStartsStillReachNearlyAllNodes() throws {
        let run = scenario(nodes: 24, seed: 1)
        try run.run { run.children.count > 60 }
        #expect(Set(run.children.map(\.term.node)).count > 20)
        try run.runToCompletion()
    }

    @Test(arguments: 1...3) func allNodesKnowAllSheetsAfterTheRelayHasDied(seed: Int) throws {
        let run = scenario(nodes: 20, seed: UInt64(seed))
        try run.run { run.children.count > 15 * seed }
        let finished = Set(run.children.map(\.id))
        run.world.inject(.kill(try unwrap(run.coordinator).index))
        try run.runToCompletion()
        try run.run {
            run.jobTables.allSatisfy { table in
                let sheets = table.children(of: run.id).filter(\.isComplete)
                return Set(sheets.map(\.origin?.number)).count == 60
                    && finished.isSubset(of: sheets.map(\.id))
            }
        }
    }
}
