import Cluster
import Simulator

/// The simulated protocol benchmarks that `scripts/bench protocol` prints. A number in a name is the cluster
/// size, or after "loss" the packet loss in percent.
public enum FigureRow: String, CaseIterable, Sendable {
    case silentSmall = "silent-small"
    case silent1000 = "silent-1000"
    case silent1000Loss5 = "silent-1000-loss5"
    case silent1000Loss20 = "silent-1000-loss20"
    case killed64 = "killed-64"
    case killed1000 = "killed-1000"
    case falseDeaths1000 = "false-1000-loss20"
    case falseDeathsStarved = "false-starved"
    case falseDeathsSmall = "false-small"
    case gossip1000 = "gossip-1000"
    case merge64 = "merge-64"
    case merge1000 = "merge-1000"
    case coordinatorKilled = "coordinator-killed"
    case coordinatorSilent = "coordinator-silent"
    case reissuedSilent = "reissued-silent"
    case reissuedStopped = "reissued-stopped"
    case stuck
    case steal4 = "steal-4"
    case steal16 = "steal-16"
    case steal64 = "steal-64"
    case steal1000 = "steal-1000"
    case steal1000Split = "steal-1000-split"
    case stealLink16 = "steal-link-16"
    case small2 = "small-2"
    case small3 = "small-3"
    case slow64 = "slow-64"
    case starved20 = "starved-20"
    case speed1000 = "speed-1000"

    /// Runs the benchmark with one seed and returns the samples of each metric. Times are in seconds unless
    /// the metric's name says otherwise.
    ///
    /// - Parameters:
    ///   - stopwatch: runs some work and returns the real seconds that it took.
    ///   - violated: receives a message if a job violates an invariant.
    public func measure(
        seed: UInt64, stopwatch: (() -> Void) -> Double, violated: (String) -> Void = { _ in }
    ) -> [String: [Double]] {
        var chance = SeededGenerator(seed: seed ^ 0x726F_77)
        func detection(_ nodes: Int, _ loss: Double, _ kind: String) -> [String: [Double]] {
            let found = Figures.detection(nodes: nodes, loss: loss, kind: kind, seeds: seed..<seed + 1)
            return ["seconds": found.values]
        }
        func idle(_ nodes: Int, loss: Double, starved: Double, _ span: Span) -> [String: [Double]] {
            idleMetrics(
                Figures.idleCluster(
                    nodes: nodes, loss: loss, starved: starved, span: span, seed: seed, stopwatch: stopwatch))
        }
        switch self {
        case .silentSmall: return detection(2 + Int(seed % 6), 0, "crash")
        case .silent1000: return detection(1000, 0, "crash")
        case .silent1000Loss5: return detection(1000, 0.05, "crash")
        case .silent1000Loss20: return detection(1000, 0.2, "crash")
        case .killed64: return detection(2 + chance.below(63), 0, "kill")
        case .killed1000: return detection(1000, 0, "kill")
        case .falseDeaths1000: return idle(1000, loss: 0.2, starved: 0, .seconds(40))
        case .falseDeathsStarved: return idle(16, loss: 0, starved: 0.25, .seconds(1200))
        case .falseDeathsSmall:
            return idle(3 + Int(seed % 6), loss: 0, starved: 0, .seconds(3600 * 9))
        case .gossip1000, .speed1000: return idle(1000, loss: 0, starved: 0, .seconds(60))
        case .merge64:
            return ["seconds": Figures.merging(nodes: 2 + chance.below(63), seeds: seed..<seed + 1).values]
        case .merge1000: return ["seconds": Figures.merging(nodes: 1000, seeds: seed..<seed + 1).values]
        case .coordinatorKilled: return failoverMetrics(Figures.coordinatorFailover(.killed, seed: seed))
        case .coordinatorSilent: return failoverMetrics(Figures.coordinatorFailover(.silent, seed: seed))
        case .reissuedSilent: return ["seconds": [Figures.taskReissueSeconds(.silent, seed: seed)]]
        case .reissuedStopped: return ["seconds": [Figures.taskReissueSeconds(.stopped, seed: seed)]]
        case .stuck:
            let predicted = 0.5 + 4 * chance.unit()
            return ["secondsOver": [Figures.stuckTaskCopyDelay(predicted: predicted, seed: seed)]]
        case .starved20:
            let recovery = Figures.recovery(of: Figures.OverloadCase(), seed: seed)
            return [
                "quiet": [recovery.quiet], "starved": [recovery.starved],
                "takeOvers": [Double(recovery.takeOvers)],
            ]
        default: return stealingMetrics(seed, violated)
        }
    }

    private func idleMetrics(_ quiet: Figures.IdleMeasurement) -> [String: [Double]] {
        [
            "falseDeaths": [Double(quiet.falseDeaths)], "nodeHours": [quiet.nodeHours],
            "bytesPerSecond": [quiet.datagramRate + quiet.frameRate],
            "virtualSeconds": [quiet.span.seconds], "wallSeconds": [quiet.wallSeconds],
        ]
    }

    private func failoverMetrics(_ found: Figures.FailoverMeasurement) -> [String: [Double]] {
        [
            "seconds": [found.failoverSeconds], "recomputed": [Double(found.recomputed)],
            "durable": [Double(found.durable)],
        ]
    }

    private func stealingMetrics(_ seed: UInt64, _ violated: (String) -> Void) -> [String: [Double]] {
        let job = jobCase
        let outcome = Figures.job(job, seed: seed)
        if let found = outcome.violation {
            violated("seed \(seed): \(found.invariant) after \(found.at.seconds) s: \(found.what)")
        }
        return [
            "efficiency": [outcome.efficiency], "wholeEfficiency": [outcome.wholeEfficiency],
            "efficiencyBound": [outcome.efficiencyBound],
            "computing": [outcome.computing?.seconds ?? .infinity],
            "networkBound": [job.networkBound(outcome)], "duplicates": [outcome.duplicateShare],
            "rescues": [outcome.rescueShare], "waits": outcome.waits, "lost": [Double(outcome.lostTasks)],
        ]
    }

    /// The cluster and the job of a row about stealing.
    private var jobCase: Figures.JobCase {
        var job = Figures.JobCase()
        switch self {
        case .steal16: job.nodes = 16
        case .steal64: job.nodes = 64
        case .steal1000: job.nodes = 1000
        case .steal1000Split:
            job.nodes = 1000
            job.costs.splitAbove = 8
        case .stealLink16:
            job.nodes = 16
            job.cores = 2
            job.slots = 3
            job.link = .gigabits(1)
            job.inputsAt = 0
        case .small2, .small3:
            job.nodes = self == .small2 ? 2 : 3
            job.tasksPerNode = 12 / job.nodes
            job.costs.costlyShare = 0
        case .slow64:
            job.nodes = 64
            job.speeds = (0..<64).map { $0 % 16 == 7 ? 0.1 : 1 }
        default: break
        }
        return job
    }
}

extension Figures.JobCase {
    /// Returns a lower bound on the job's seconds. The limit is the cores, the provider's link for inputs,
    /// the coordinator's link for blobs, or the longest task.
    func networkBound(_ outcome: JobOutcome) -> Double {
        let computing = max(outcome.work / outcome.speed, outcome.longestTask.seconds)
        guard let link, inputsAt != nil, outcome.tasks > 0, outcome.work > 0 else { return computing }
        let seconds = outcome.work / Double(outcome.tasks)
        let localTaskRate = Double(min(cores, slots)) * (speeds.first ?? 1) / seconds
        let tasks = Double(outcome.tasks)
        // For tasks that the provider computes itself, it uploads the blob instead of the inputs.
        let saved = localTaskRate * max(0, Double(costs.inputBytes - costs.resultBytes))
        let inputs = tasks * Double(costs.inputBytes) / (link.up + saved)
        let blobs = tasks / (link.down / Double(costs.resultBytes) + localTaskRate)
        return max(computing, max(inputs, blobs))
    }
}
