import Cluster
import Simulator

/// Provides the simulations that should expose deliberately injected bugs in the job protocol.
extension FaultScenarios {
    static func jobRuns(for fault: DeliberateFault) -> [Simulation.Options]? {
        switch fault {
        case .termUsedBeforeDisk, .acknowledgedOnOneDisk, .digestLostInMerge,
            .assembledWithHoles:
            return [job(fault, nodes: 3, tasks: 24)]
        case .pullsUnbounded: return [job(fault, nodes: 24, tasks: 240)]
        case .idleNeverAsks:
            // Node 4 is down while the tasks are distributed.
            return [job(fault, nodes: 5, tasks: 60, of: 6, [(2, .crash(4)), (15, .start(4))])]
        case .nobodyTakesOver, .doneForgottenAtTakeOver:
            return [job(fault, nodes: 3, tasks: 60, [(9, .crash(0)), (40, .start(0))])]
        case .claimNeverExpires, .releasedTasksLost:
            return [job(fault, nodes: 4, tasks: 80, [(8, .crash(2)), (9, .crash(3))])]
        case .outputsNeverCopiedAgain:
            var options = job(fault, nodes: 4, tasks: 12, [(20, .crash(0))])
            options.faultSpan = .seconds(60)
            return [options]
        case .lostBlobsIgnored:
            return [job(fault, nodes: 5, tasks: 80, [(9, .crash(0)), (9, .crash(1))])]
        case .keepersNeverReplaced:
            // In one of the runs, the survivor has no replica of the job's record.
            return (1...3).map { survivor in
                let victims = (1...5).filter { $0 != survivor }
                let crashes = victims.enumerated().map { (Double(16 + 12 * $0), Fault.crash($1)) }
                var options = job(fault, nodes: 6, tasks: 500, crashes)
                options.faultSpan = .seconds(90)
                options.convergenceSpan = .seconds(300)
                return options
            }
        case .termsByCounter: return twoSuccessors(fault)
        case .loserStaysCoordinator:
            return mixedJobs(fault, kinds: [.partitions], tasksANode: 130)
        case .manifestOrderIgnored: return mixedJobs(fault, kinds: [.partitions])
        case .booksNeverCompared: return mixedJobs(fault, kinds: [.partitions, .restarts])
        case .lowerTermObeyed: return mixedJobs(fault, kinds: [.network, .stalls, .partitions])
        case .lateGrantAccepted: return lateGrants(fault)
        case .forgeryAccepted: return [job(fault, nodes: 5, tasks: 0, [(15, .flood(1, seed: 3))])]
        case .mismatchAccepted:
            let rots = (0..<24).map { (0.0, Fault.taskFault(job: 0, task: $0, .corruptsBlob(1))) }
            return [job(fault, nodes: 3, tasks: 24, rots)]
        case .oldHeartbeatObeyed:
            return mixedJobs(fault, kinds: [.network]).map { options in
                var options = options
                options.extra = [ScheduledFault(at: .zero, .messageFault(.heartbeat, .doubled))]
                return options
            }
        case .cancelNamesNoRun:
            // Node 2 asks while it is cut off; run 2 begins before its request arrives.
            let asks: [(Double, Fault)] = [
                (8.9, .partition([0, 0, 1])), (9, .ask(job: 0, 2, .cancel)), (9.4, .ask(job: 0, 1, .cancel)),
                (10, .ask(job: 0, 1, .resume)), (11, .partition([])),
            ]
            return [job(fault, nodes: 3, tasks: 120, asks)]
        case .deletedJobsReturn:
            // Node 2 is away when the job is deleted.
            let events: [(Double, Fault)] = [(30, .crash(2)), (45, .delete(job: 0, 1)), (50, .start(2))]
            return [job(fault, nodes: 3, tasks: 12, events)]
        case .missingLinkUnnamed: return [jobBehindACut(fault)]
        case .speculationUncapped, .tooManyCopies:
            return [16, 24, 40, 64].flatMap { tasks in
                [0.2, 0.1, 0.05].map { slow in
                    var options = job(fault, nodes: 8, tasks: tasks)
                    options.speeds = [1, 1, 1, 1, slow, slow, slow, slow]
                    return options
                }
            }
        default: return mosaicRuns(for: fault)
        }
    }

    /// Returns the runs for faults that lose finished mosaics, such as those around sheets and leaving nodes.
    private static func mosaicRuns(for fault: DeliberateFault) -> [Simulation.Options]? {
        switch fault {
        case .contentsNeverCopied:
            var options = job(fault, nodes: 3, tasks: 6, [(15, .replace(1)), (30, .replace(2))])
            options.jobSpan = .seconds(30)
            return [options]
        case .oldJobsForgotten: return [job(fault, nodes: 3, tasks: 6, [(20, .days(400))])]
        case .completeWithoutReplica: return [job(fault, nodes: 3, tasks: 6, [])]
        case .damagedCopiesCount:
            var options = job(fault, nodes: 3, tasks: 6, [(20, .damage(job: 0, 0))])
            options.faultSpan = .seconds(60)
            return [options]
        case .guestsTakeRoles:
            var options = job(fault, nodes: 3, tasks: 6)
            options.hosts = 1
            return [options]
        case .leaversCountOnLeavers:
            return [job(fault, nodes: 4, tasks: 6, (0..<4).map { (20, .drain($0, isReplaced: false)) })]
        case .sheetGapsIgnored, .sheetsOutliveDeletion:
            let event: (Double, Fault) =
                fault == .sheetGapsIgnored
                ? (0, .taskFault(job: 0, task: 5, .isPoison)) : (40, .delete(job: 0, 1))
            var options = job(fault, nodes: 3, tasks: 13, [event])
            (options.jobs[0].sheets, options.jobSpan) = (4, .seconds(30))
            return [options]
        default: return resultRuns(for: fault)
        }
    }

    /// Returns the runs for faults that hide finished results, or miscount their replicas.
    private static func resultRuns(for fault: DeliberateFault) -> [Simulation.Options]? {
        switch fault {
        case .badDisksCount:
            return [job(fault, nodes: 2, tasks: 6, [(15, .diskFault(1, .mosaics, .missing))])]
        case .requirementsIgnored:
            var options = job(fault, nodes: 3, tasks: 200)
            (options.jobs[0].python, options.pythons) = (7, [0: 7])
            return [options]
        case .uncheckedCopiesCount:
            return (0..<2).map {
                job(
                    fault, nodes: 2, tasks: 6,
                    [(20, .hiddenDamage(job: 0, pick: $0)), (21, .drain(0, isReplaced: false))])
            }
        case .trimmedUnconfirmed:
            // A replica node loses its files while it is cut off, and the others still list it when it is
            // back.
            return (1...6).map { seed in
                let events: [(Double, Fault)] = [
                    (15, .partition([1, 0, 0])), (16, .damage(job: 0, 0)),
                    (55, .messageFault(.bookHeaders, .dropped)), (60, .partition([])),
                ]
                var options = job(fault, nodes: 3, tasks: 6, events)
                (options.seed, options.faultSpan) = (UInt64(seed), .seconds(120))
                return options
            }
        case .resultsNeverReturn:
            let poison = (0..<6).map { (15.0, Fault.taskFault(job: 0, task: $0, .isPoison)) }
            let resumes = (0..<3).map { (25.0, Fault.ask(job: 0, $0, .resume)) }
            var options = job(
                fault, nodes: 3, tasks: 6,
                [(15, .hideResult(job: 0, pick: 0, back: .seconds(40)))] + poison + resumes)
            options.jobSpan = .seconds(120)
            return [options]
        case .surplusCopiesStay:
            var options = job(fault, nodes: 3, tasks: 6, [(15, .crash(0)), (50, .start(0))])
            options.jobSpan = .seconds(120)
            return [options]
        default: return nil
        }
    }

    /// Only machine 2 has the job's Python environment, and it is cut off from the only regular node.
    static func jobBehindACut(_ fault: DeliberateFault?) -> Simulation.Options {
        var options = job(fault, nodes: 3, tasks: 4, [(2, .topology(.path(0, 2, .cut)))])
        options.hosts = 1
        options.jobs[0].python = 7
        options.pythons = [2: 7]
        return options
    }

    /// The coordinator dies and its replica nodes cannot reach each other, so both take term 2. At least one
    /// of the two splits separates them. The job outlasts the partition by far.
    private static func twoSuccessors(_ fault: DeliberateFault) -> [Simulation.Options] {
        [[0, 0, 0, 1, 1], [0, 0, 1, 0, 1]].map { groups in
            var options = job(
                fault, nodes: 5, tasks: 500, of: 3,
                [(9, .partition(groups)), (9, .crash(0)), (25, .partition([]))])
            options.jobSpan = .seconds(900)
            return options
        }
    }

    /// A dead node's tasks become free while the latency is 1.2 s, so their grants arrive over 2 s after the
    /// request. Random runs follow as a fallback.
    private static func lateGrants(_ fault: DeliberateFault) -> [Simulation.Options] {
        var slow = NetworkConditions()
        slow.latency = .milliseconds(1200)
        let narrow = [7.0, 8, 9].map { death in
            job(
                fault, nodes: 3, tasks: 60,
                [(death, .crash(2)), (12, .network(slow)), (20, .network(NetworkConditions()))])
        }
        return narrow + mixedJobs(fault, kinds: [.network])
    }

    /// Returns a run in which machine 0 gets a job after five seconds. Each task takes `seconds`.
    static func needRuns(for fault: DeliberateFault) -> [Simulation.Options] {
        guard fault == .resultsAwaitedForEver else {
            var options = job(fault, nodes: 3, tasks: 3, of: 30, [(8, .ask(job: 0, 1, .cancel))])
            options.jobs[0].stages = 1
            return [options]
        }
        var options = job(fault, nodes: 3, tasks: 24)
        options.jobs.append(Workload(at: .seconds(6), machine: 1, costs: [1]))
        options.jobs[1].inputs = [0]
        options.jobSpan = .seconds(30)
        return [options]
    }

    private static func job(
        _ fault: DeliberateFault?, nodes: Int, tasks: Int, of seconds: Double = 1,
        _ extra: [(Double, Fault)] = []
    ) -> Simulation.Options {
        var options = Simulation.Options()
        options.fault = fault
        options.nodes = nodes
        options.faultSpan = .seconds(60)
        options.convergenceSpan = .seconds(90)
        options.joinSpan = .milliseconds(100)
        options.jobs = [Workload(at: .seconds(5), machine: 0, costs: Array(repeating: seconds, count: tasks))]
        options.extra = extra.map { ScheduledFault(at: .seconds($0.0), $0.1) }
        return options
    }

    private static func mixedJobs(
        _ fault: DeliberateFault, kinds: [ScheduleKind], tasksANode: Int = 30
    ) -> [Simulation.Options] {
        mixed(fault, kinds: kinds).map { options in
            var options = options
            options.faultSpan = .seconds(60)
            options.joinSpan = .milliseconds(100)
            options.jobs = [
                Workload(
                    at: .seconds(5), machine: 0,
                    costs: Array(repeating: 1.5, count: tasksANode * options.nodes))
            ]
            return options
        }
    }
}
