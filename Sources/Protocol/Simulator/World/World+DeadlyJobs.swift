import Cluster

// Models jobs that kill the process that plans or assembles them.

extension World {
    /// Returns whether a phase of a job kills its process. If that is a child, the node lives and gets
    /// `event`.
    func dies(in phase: JobPhase, ofJob number: Int, isolated: Bool, _ machine: Machine, _ event: JobEvent)
        -> Bool
    {
        let name = TaskName(job: number, task: 0)
        switch (taskFaults[name], phase) {
        case (.killsPlanning(let times), .planning) where times > 0:
            taskFaults[name] = .killsPlanning(times - 1)
        case (.killsAssembly(let times), .assembling) where times > 0:
            taskFaults[name] = .killsAssembly(times - 1)
        default: return false
        }
        scheduleWork(machine, after: .milliseconds(150)) { world, machine in
            if isolated {
                world.deliver(machine, .job(event))
            } else {
                world.end(machine, isCrash: false, back: .seconds(2))
            }
        }
        return true
    }
}
