import Cluster

// Simulates how planning states its needs: first the results that a job reads, and then each of its stages.

extension World {
    /// Returns the event with which an attempt to plan ends early, or nil if it has all that it needs.
    func needs(
        of id: JobID, _ run: RunID, _ job: Workload, _ engine: Digest, met: [JobHeader]?, _ machine: Machine
    ) -> JobEvent? {
        guard let header = machine.node.jobs?.jobTable[id], header.origin == nil else { return nil }
        guard met != nil || header.inputs.isEmpty else {
            return .planNeeds(id, run, header.inputs.map(PlanNeed.result))
        }
        if let early = met?.first(where: \.isLive) {
            checks.fail("L15", "job \(id) is planned before job \(early.id) has ended", time)
        }
        let measured = met?.first?.origin?.number ?? 0
        guard measured > 0 || met?.count(where: \.isComplete) ?? 0 == header.inputs.count else {
            return .planFailed(id, run, reason: "an input is unknown or not complete")
        }
        guard measured < job.stages else { return nil }
        let origin = ChildOrigin(
            parent: id, number: measured + 1, key: .stage(engine.words.1, UInt64(measured)), run: run)
        let stage = PlannedStage(
            origin, request: request(ofStage: origin, header), taskCount: 3, last: job.stages)
        return .planNeeds(id, run, [.stage(stage)])
    }

    func prepare(stage origin: ChildOrigin, as id: JobID, _ machine: Machine) {
        scheduleWork(machine, after: .milliseconds(20)) { world, machine in
            guard machine.canWrite(.journal), let parent = machine.node.jobs?.jobTable[origin.parent] else {
                return
            }
            let request = world.request(ofStage: origin, parent)
            machine.work.requests.insert(request)
            world.deliver(machine, .job(.childPrepared(id, origin, title: "stage", request: request)))
        }
    }

    private func request(ofStage origin: ChildOrigin, _ parent: JobHeader) -> Digest {
        Workload.request(
            Workload.number(of: parent.request), sheet: Workload.stageMark + origin.number, as: parent.id)
    }
}
