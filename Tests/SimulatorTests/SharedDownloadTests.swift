import Cluster
import TestSupport
import Testing

@testable import Figures
@testable import Simulator

/// Tests jobs on eight nodes in which each four tasks of half a second download the same source block.
struct SharedDownloadTests {
    private let blockBytes = 2_000_000

    private func outcome(blocks: Int, speeds: [Double] = [1]) -> JobOutcome {
        var job = Figures.JobCase()
        job.nodes = 8
        job.speeds = speeds
        var options = job.options(seed: 1)
        var workload = Workload(at: .seconds(3), machine: 0, costs: Array(repeating: 0.5, count: 4 * blocks))
        workload.downloads = (0..<blocks).map {
            SharedBlocks.Part(tasks: TaskSet(4 * $0, 4 * $0 + 4), bytes: blockBytes)
        }
        options.jobs = [workload]
        let outcome = Simulation.runJob(options, limit: job.limit)
        expectEqual(outcome.violation, nil)
        return outcome
    }

    @Test(arguments: [16, 64]) func fewBlocksAreNeededOnTwoNodes(blocks: Int) throws {
        let outcome = outcome(blocks: blocks)
        #expect(outcome.downloadedBytes * 10 <= blocks * blockBytes * 11)
        #expect(try unwrap(outcome.computing).seconds < Double(blocks / 8) * 2 + 1)
    }

    @Test func fourBlocksKeepEightNodesBusy() throws {
        #expect(try unwrap(outcome(blocks: 4).computing).seconds < 1.9)
    }

    /// The slow node would need 100 s for the four tasks of its first block.
    @Test func aSlowNodeLosesItsTasks() throws {
        let outcome = outcome(blocks: 64, speeds: [1, 1, 1, 0.02, 1, 1, 1, 1])
        #expect(try unwrap(outcome.computing).seconds < 30)
        #expect(outcome.downloadedBytes * 10 <= 64 * blockBytes * 12)
    }
}
