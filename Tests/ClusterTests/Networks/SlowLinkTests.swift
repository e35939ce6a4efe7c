import TestSupport
import Testing

@testable import Cluster

private let slowLink = LinkMeasure(roundTrip: .milliseconds(40), bytesPerSecond: 1e6)

/// Tests when a coordinator measures its links, and which of them count as slow.
struct LinkRatesTests {
    private var rates = LinkRates()
    private let fastLink = LinkMeasure(roundTrip: .milliseconds(1), bytesPerSecond: LinkRates.fastEnough)

    /// Returns those of the times at which a measurement of the link to node 2 begins.
    private mutating func measurements(at seconds: [Double]) -> [Double] {
        seconds.filter { rates.beginMeasuring(node(2), now: at($0)) }
    }

    @Test mutating func aLinkCountsAsSlowOnlyDuringItsFirstMeasurement() {
        expectEqual(measurements(at: [0, 1]), [0])
        expectEqual(rates.slow[node(2)]?.bytesPerSecond, 0)
        rates.measured(node(2), fastLink, now: at(1))
        expectEqual(measurements(at: [300, 301]), [301])
        #expect(rates.slow.isEmpty)
    }

    @Test mutating func aSlowLinkIsMeasuredAgainSoonAndAFailureKeepsItsRate() {
        expectEqual(measurements(at: [0]), [0])
        rates.measured(node(2), slowLink, now: at(1))
        expectEqual(measurements(at: [30, 31]), [31])
        rates.measured(node(2), nil, now: at(32))
        expectEqual(rates.slow, [node(2): slowLink])
        expectEqual(measurements(at: [61, 62]), [62])
        rates.measured(node(2), fastLink, now: at(63))
        #expect(rates.slow.isEmpty)
    }

    @Test mutating func aFailedFirstMeasurementDoesNotKeepANodeFromWork() {
        expectEqual(measurements(at: [0]), [0])
        rates.measured(node(2), nil, now: at(1))
        #expect(rates.slow.isEmpty)
    }

    @Test mutating func aForgottenNodeIsMeasuredAnew() {
        expectEqual(measurements(at: [0]), [0])
        rates.keep { _ in false }
        rates.measured(node(2), slowLink, now: at(1))
        #expect(rates.slow.isEmpty)
        expectEqual(measurements(at: [2]), [2])
    }
}

/// Tests which tasks go to the nodes 2 and 3, which are behind a link of 40 ms and 1 MB/s.
struct SlowWorkersTests {
    /// The state of node 1, which coordinates eight tasks of one second each.
    private struct Job {
        let plan: JobPlan
        var workers: SlowWorkers
        var claims = Claims(open: TaskSet(0, 8), count: 8)
        var view = PeerView(me: node(1), peers: (1...3).map { Peer(id: node($0), start: 1) })

        init(resultBytes: Int, isMeasured: Bool = true) {
            let task = PlannedTask(key: digest(1), cost: 1, resultBytes: resultBytes)
            plan = JobPlan(digest: digest(2), fingerprint: engine, tasks: Array(repeating: task, count: 8))
            workers = SlowWorkers(of: plan)
            for id in [node(2), node(3)] {
                _ = view.linkRates.beginMeasuring(id, now: .zero)
                if isMeasured { view.linkRates.measured(id, slowLink, now: .zero) }
            }
        }

        mutating func ask(as number: UInt64 = 2, idleSlots: Int = 1, after seconds: Double = 0) -> TaskSet {
            workers.tasks(
                for: node(number), AskForWork(request: 1, start: 1, idleSlots: idleSlots), among: plan.all,
                slowNodes: [node(2), node(3)], claims, CostModel(), view, now: at(seconds))
        }
    }

    private let last = TaskSet(7, 8)

    @Test func aSlowNodeGetsOneTaskForEachIdleSlot() {
        var job = Job(resultBytes: 1000)
        let answers = [job.ask(idleSlots: 0), job.ask(), job.ask(idleSlots: 2)]
        expectEqual(answers, [TaskSet(), last, TaskSet(6, 8)])
    }

    @Test func aNodeGetsNothingBeforeItsLinkIsMeasured() {
        var job = Job(resultBytes: 1000, isMeasured: false)
        let tasks = job.ask()
        #expect(tasks.isEmpty)
    }

    @Test func theSlowNodesShareOneLink() {
        var job = Job(resultBytes: 300_000)
        let answers = [job.ask(as: 2), job.ask(as: 3)]
        expectEqual(answers, [last, TaskSet()])
    }

    @Test func largeResultsPayOnlyWhileTasksTakeLong() {
        var job = Job(resultBytes: 2_000_000)
        var answers = [job.ask(), job.ask(after: 4), job.ask(after: 5)]
        job.workers.noteProgress()
        answers.append(job.ask(after: 6))
        expectEqual(answers, [TaskSet(), TaskSet(), last, TaskSet()])
    }

    @Test func resultsThatCompressWellPay() {
        var job = Job(resultBytes: 2_000_000)
        job.workers.noteResult(of: TaskID(0), bytes: 20_000)
        let tasks = job.ask()
        expectEqual(tasks, last)
    }

    @Test func withoutFreeTasksEachSlowNodeGetsAnotherOneFromTheEndOfAQueue() {
        var job = Job(resultBytes: 1000)
        let beat = Heartbeat(
            start: 1, sequence: 1, claimedTasks: job.plan.all,
            running: [RunningTask(task: TaskID(0), progress: 0, isCopy: false)])
        _ = job.claims.handleHeartbeat(beat, from: node(1), of: job.plan, now: .zero)
        let first = job.ask(as: 2)
        job.claims.promise(first, to: node(2), now: .zero)
        let second = job.ask(as: 3)
        expectTrue(first == last && second == TaskSet(6, 7))
    }
}
