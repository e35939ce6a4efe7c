import Cluster

// Checks that no wait is silent, and that jobs end while faults of the topology last (L14 and L3 in
// Invariants.md). Jobs wait for each other's slots and for their sheets, so the progress of any job counts
// for all.

extension Checks {
    /// The nanoseconds without progress after which a job must have a reason.
    private static let silenceLimit: Int64 = 30_000_000_000
    /// The nanoseconds without progress after which a job must not wait for what its coordinator can do.
    private static let stallLimit: Int64 = 60_000_000_000
    /// A task that was started more often is being computed in a loop, which is no progress.
    private static let usefulRuns = 5

    /// Returns whether all is well with the running machines, apart from faults of the topology.
    func hasOnlyTopologyFaults(_ world: World) -> Bool {
        isConnectedApartFromTopology(world, loss: 0.05) && world.messageFaults.isEmpty
            && world.taskFaults.isEmpty && bannedNodes.isEmpty
            && world.machines.allSatisfy {
                !$0.isRunning || DiskFolder.allCases.allSatisfy($0.canWrite) && !$0.node.isDraining
            }
    }

    /// Records that a job makes progress until a time, which may be in the future.
    func recordProgress(until time: Int64) { observed.lastProgress = max(observed.lastProgress, time) }

    /// Checks L14 and L3 for the jobs that users have submitted.
    func checkProgress(_ world: World) {
        guard world.testsConnections else { return }
        let running = world.machines.filter(\.isRunning)
        if noteMilestones(running) || isComputing(running, world) || !hasOnlyTopologyFaults(world) {
            recordProgress(until: world.time)
        }
        let stalled = world.time - max(observed.lastProgress, observed.lastDisturbance)
        guard stalled > Self.silenceLimit else { return }
        for (number, job) in options.jobs.enumerated() {
            let id = Workload.id(number)
            guard let header = newestHeader(of: id, running), header.isLive else { continue }
            let children = observed.children.compactMap { newestHeader(of: $0, running) }
            let family = [header] + children.filter { $0.isLive && $0.origin?.parent == id }
            func what() -> String {
                "job \(id) at node \(header.term.node) has made no progress for \(stalled / 1_000_000_000) s"
            }
            if !family.contains(where: { hasReason($0, running) }) {
                fail("L14", "\(what()) and has no reason" + describeCoordinators(of: id, world), world.time)
            }
            guard stalled > Self.stallLimit, job.python == nil, job.inputsAt == nil, job.memory == 0,
                let blocked = family.first(where: { $0.reason.blocksWork && canWorkAlone($0, running) })
            else { continue }
            fail("L3", "\(what()), although its coordinator can do it: \(blocked.reason)", world.time)
        }
    }

    /// Records the states of the jobs at their coordinators, and returns whether any is new.
    private func noteMilestones(_ running: [Machine]) -> Bool {
        let before = observed.milestones.count
        for machine in running {
            for (id, coordinator) in machine.node.jobs?.coordinators ?? [:] {
                let header = coordinator.header
                let blobs = header.termState.plan.flatMap { machine.work.blobs[$0]?.count } ?? 0
                observed.milestones.insert(
                    JobObserver.Milestone(
                        job: id, run: header.state.run, phase: header.termState.phase,
                        counts: [coordinator.done?.done.count ?? 0, blobs, completedAt.count]))
            }
        }
        return observed.milestones.count > before
    }

    private func isComputing(_ running: [Machine], _ world: World) -> Bool {
        running.contains { machine in
            machine.executor.executions.keys.contains { world.meter.tasks[$0]?.runs ?? 0 <= Self.usefulRuns }
        }
    }

    private func newestHeader(of id: JobID, _ running: [Machine]) -> JobHeader? {
        let headers = running.compactMap { $0.node.jobs?.jobTable[id] }
        return headers.max { one, other in
            one.state == other.state ? other.termState.isNewer(than: one.termState) : one.state < other.state
        }
    }

    private func hasReason(_ header: JobHeader, _ running: [Machine]) -> Bool {
        switch header.termState.phase {
        case .waitingForRoom, .waitingForEngine, .waitingForPlan: true
        // A real node says that it waits for the request, which the simulated planning does not.
        case .planning:
            header.reason.blocksWork || coordinator(of: header, running)?.work.has(header.request) == false
        case .accepted, .running, .waitingForInput, .assembling, .ended: header.reason.blocksWork
        }
    }

    /// Returns whether the coordinator of a job is a regular node that has the plan.
    private func canWorkAlone(_ header: JobHeader, _ running: [Machine]) -> Bool {
        guard let machine = coordinator(of: header, running), let plan = header.termState.plan else {
            return false
        }
        return !machine.isGuest && machine.work.has(plan)
    }

    private func coordinator(of header: JobHeader, _ running: [Machine]) -> Machine? {
        running.first { $0.identity.id == header.term.node }
    }
}
