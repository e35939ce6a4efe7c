import Foundation
import Fuzzing
import TestSupport
import Testing

/// Tests that jobs complete while node processes are killed, suspended and restarted.
@Suite(.tags(.system), .enabled(if: Program.isBuilt, Program.reason), .serialized)
struct KillTests {
    @Test(.timeLimit(.minutes(5))) func aJobSurvivesItsCoordinatorAndTheNodeKnowsItWhenItComesBack()
        async throws
    {
        let cluster = try LocalCluster(3, rows: 32)
        try cluster.hold(after: 1)
        try await cluster.startAll()
        let job = try await cluster.submit(1, to: cluster.nodes[1])
        try await eventually("the job runs", showing: cluster.logs) {
            await cluster.job(job, at: cluster.nodes[1])?.status == "running"
        }
        let view = try unwrap(await cluster.job(job, at: cluster.nodes[1]))
        let coordinator = try unwrap(await cluster.process(of: view.coordinator))
        coordinator.kill()
        let witness = try unwrap(cluster.nodes.first { $0 !== coordinator })
        try await eventually("another coordinates", showing: cluster.logs) {
            guard let now = await cluster.job(job, at: witness) else { return false }
            return now.coordinator != view.coordinator && now.status == "running"
        }
        try cluster.release()
        try await cluster.expectSuccess(1, job)
        try cluster.start(coordinator)
        try await eventually("the node that came back knows the job", showing: cluster.logs) {
            await cluster.job(job, at: coordinator)?.status == "successful"
        }
        for node in cluster.nodes { try await expectEqual(node.terminate(), 0, "\(node.name)") }
    }

    /// Each sheet (a part of a large mosaic) has its own coordinator, as does the parent job.
    @Test(.tags(.nightly), .timeLimit(.minutes(8))) func aMosaicInSheetsSurvivesTwoNodesAndHasNoSeam()
        async throws
    {
        let cluster = try LocalCluster(5)
        // Five nodes with nine tasks each cannot finish all 48 tasks.
        try cluster.hold(after: 9)
        try await cluster.startAll()
        let job = try await cluster.submit(3, to: cluster.nodes[0], sheets: 1024)
        let witness = cluster.nodes[0]
        try await eventually("some sheets are complete", showing: cluster.logs) {
            guard let now = await cluster.job(job, at: witness), let cause = now.cause,
                cause.code == "makingSheets"
            else { return false }
            expectTrue(cause.total == 12 && now.message == "\(cause.count ?? 0) of 12 sheets are complete")
            return cause.count ?? 0 > 0
        }
        for node in cluster.nodes[3...] { node.kill() }
        try cluster.release()
        try await eventually("the mosaic is complete", showing: cluster.logs) {
            await cluster.job(job, at: witness)?.status == "successful"
        }
        await expectEqual(cluster.jobs(at: witness), [job], "people see one job")
        try cluster.expectNoSeam(3, job, from: witness)
        let verified = try Program.run(["verify", job, "--node", witness.web])
        #expect(verified.contains("12 of 48 tasks recomputed: all equal"))
        try Program.run(["rm", job, "--node", witness.web])
        await expectEqual(cluster.jobs(at: witness), [])
    }

    /// Kills a random node every five seconds while jobs run one after the other.
    @Test(.tags(.nightly), .timeLimit(.minutes(600))) func noAcknowledgedJobIsLostToRandomKills() async throws
    {
        let cluster = try LocalCluster(Program.killNodes)
        try await cluster.startAll()
        let end = ContinuousClock.now + .seconds(Program.killMinutes * 60)
        let seed = Fuzzer.seed(otherwise: .random(in: 0...UInt64.max))
        print("random kills: ARBUTUS_FUZZ_SEED=\(seed)")
        let killer = Task {
            var generator = Fuzzer(seed: seed)
            while ContinuousClock.now < end {
                try await Task.sleep(for: .milliseconds(Int.random(in: 4500...5500, using: &generator)))
                guard let victim = cluster.nodes.filter(\.isRunning).randomElement(using: &generator) else {
                    continue
                }
                victim.kill()
                try await Task.sleep(for: .milliseconds(Int.random(in: 100...3000, using: &generator)))
                try cluster.start(victim)
            }
        }
        var generator = Fuzzer(seed: ~seed)
        var number = 10
        var finished = 0
        while ContinuousClock.now < end || finished == 0 {
            number += 1
            guard let job = try await submit(number, in: cluster, &generator) else { continue }
            try await cluster.expectSuccess(number, job)
            finished += 1
        }
        try await killer.value
    }

    /// Submits a job to a random node, and returns nil if that node was killed before it answered.
    private func submit(_ number: Int, in cluster: LocalCluster, _ generator: inout Fuzzer) async throws
        -> String?
    {
        guard let node = cluster.nodes.filter(\.isRunning).randomElement(using: &generator),
            await node.ask("/healthz", within: 2) != nil
        else { return nil }
        return try await cluster.offer(number, to: node)
    }

    /// A worker is suspended until others have taken over its tasks. Its late results must not change the
    /// output.
    @Test(.tags(.nightly), .timeLimit(.minutes(5))) func aSuspendedNodeRejoins() async throws {
        let cluster = try LocalCluster(3)
        try cluster.hold(after: 1)
        try await cluster.startAll()
        let job = try await cluster.submit(2, to: cluster.nodes[0])
        try await eventually("the job runs", showing: cluster.logs) {
            await cluster.job(job, at: cluster.nodes[0])?.status == "running"
        }
        cluster.nodes[2].signal(SIGSTOP)
        try cluster.release()
        try await eventually("the others have done its tasks", showing: cluster.logs) {
            await cluster.job(job, at: cluster.nodes[0])?.status == "successful"
        }
        cluster.nodes[2].signal(SIGCONT)
        try await cluster.expectSuccess(2, job)
        try await eventually("all see all again", showing: cluster.logs) {
            for node in cluster.nodes {
                let alive = await cluster.memberStates(at: node).values.filter { $0 == "alive" }
                if alive.count != 2 { return false }
            }
            return true
        }
    }
}
