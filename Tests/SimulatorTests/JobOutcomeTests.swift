import Cluster
import Figures
import Simulator
import TestSupport
import Testing

/// Tests the duration and efficiency of simulated jobs against values that can be computed by hand.
struct JobOutcomeTests {
    private func job(_ nodes: Int, _ tasksPerNode: Int, _ change: (inout Figures.JobCase) -> Void = { _ in })
        -> JobOutcome
    {
        var job = Figures.JobCase()
        (job.nodes, job.tasksPerNode) = (nodes, tasksPerNode)
        job.costs = .equal(seconds: 1)
        change(&job)
        return Figures.job(job, seed: 1)
    }

    /// Twelve tasks of a second on one core take twelve seconds.
    @Test func oneNodeComputesItsTasksOneByOne() {
        let outcome = job(1, 12)
        expectEqual(outcome.violation, nil)
        expectEqual(outcome.computing.map { abs($0.seconds - 12) < 0.01 }, true)
        expectEqual(outcome.work, 12)
        expectEqual(outcome.taskRuns, 12)
        expectEqual(outcome.lostTasks, 0)
        expectEqual(outcome.steals, 0)
    }

    @Test func equalTasksFillTwoNodesEvenly() {
        let outcome = job(2, 6)
        #expect(outcome.efficiency > 0.99)
        #expect(outcome.efficiency <= 1)
        expectEqual(outcome.duplicateShare, 0)
    }

    /// A node of half the speed does a third of the work: the job takes 12 / 1.5 = 8 s, or a task more.
    @Test func aSlowNodeDoesLess() {
        let outcome = job(2, 6) { $0.speeds = [1, 0.5] }
        expectEqual(outcome.computing.map { (8...10.1).contains($0.seconds) }, true)
        expectEqual(outcome.speed, 1.5)
    }

    /// A job of costly patches and wrong predictions still fills four nodes.
    @Test func stealingCompensatesForWrongPredictions() {
        let outcome = job(4, 64) { $0.costs = TaskCosts() }
        #expect(outcome.efficiency > 0.93)
        expectEqual(outcome.lostTasks, 0)
        #expect(outcome.duplicateShare <= 0.05)
    }

    /// One node provides inputs of 10 MB at 100 Mb/s. Its link and its core limit the job's speed, and its
    /// own tasks cause no transfer of inputs.
    @Test func theProvidersLinkLimitsTheSpeed() {
        let outcome = job(4, 8) {
            $0.link = .gigabits(0.1)
            ($0.slots, $0.inputsAt) = (2, 0)
        }
        expectEqual(outcome.lostTasks, 0)
        // The provider computes one of the 32 tasks per second, and 12.5 MB/s feed another 1.25 per second.
        expectEqual(outcome.computing.map { $0.seconds > 32 / 2.25 }, true)
        #expect(outcome.sent[0] < 32 * 10e6 + 32 * 4.5e6)
        #expect(outcome.received.reduce(0, +) > 0)
    }

    @Test func aFigureIsTheSameForTheSameSeed() {
        func stoppedWatch(_ work: () -> Void) -> Double {
            work()
            return 0
        }
        let first = FigureRow.reissuedSilent.measure(seed: 3, stopwatch: stoppedWatch)
        expectEqual(first, FigureRow.reissuedSilent.measure(seed: 3, stopwatch: stoppedWatch))
        expectEqual(first["seconds"].map { $0[0] <= 4 }, true)
    }

    @Test func nothingDurableIsComputedAgainWhenACoordinatorDies() {
        let found = Figures.coordinatorFailover(.killed, seed: 1)
        #expect(found.failoverSeconds < 2.5)
        #expect(found.durable > 0)
        expectEqual(found.recomputed, 0)
    }
}
