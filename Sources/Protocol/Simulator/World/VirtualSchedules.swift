import Cluster

/// Does for simulated nodes what the runtime does for names: it reads clocks, stores records, searches and
/// submits.
final class VirtualSchedules {
    /// The true time at the start of a run, in seconds since 1970.
    private static let epoch = 1_800_000_000

    /// The way in which a machine's searches go wrong.
    enum SearchFault { case fails, hangs }

    /// By how many seconds the clocks of machines are wrong.
    var clockErrors: [Int: Int] = [:]
    var searchFaults: [Int: SearchFault] = [:]
    /// Is false once no further scenes appear. Until then, each due time finds new ones.
    var findsNewScenes = true
    /// The records on the disk of each machine.
    private(set) var disks: [Int: [String: NameRecord]] = [:]
    /// The jobs that were submitted for each due time.
    private(set) var submissions: [Int: Set<JobID>] = [:]

    static func trueTime(_ world: World) -> Int { epoch + Int(world.wallClock / 1_000_000_000) }

    func restore(_ machine: Machine, _ world: World) {
        reportClock(of: machine, world)
        let records = disks[machine.index, default: [:]].values.sorted { $0.name < $1.name }
        world.deliver(machine, .name(.restored(records)))
    }

    private func reportClock(of machine: Machine, _ world: World) {
        world.deliver(machine, .name(.clock(Self.trueTime(world) + clockErrors[machine.index, default: 0])))
        world.scheduleWork(machine, after: .seconds(10)) { self.reportClock(of: $1, $0) }
    }

    func perform(_ action: NameAction, of machine: Machine, _ world: World) {
        switch action {
        case .persist(let record):
            world.scheduleWork(machine, after: VirtualDisk.writeSpan) { world, machine in
                guard machine.canWrite(.journal) else { return }
                self.disks[machine.index, default: [:]][record.name] = record
                world.deliver(machine, .name(.persisted(name: record.name, digest: record.digest)))
            }
        case .check(let update):
            let fault = searchFaults[machine.index]
            guard fault != .hangs else { return }
            let inputs = findsNewScenes ? UInt64(truncatingIfNeeded: update.due) : 1
            world.scheduleWork(machine, after: .seconds(2)) {
                $0.deliver(
                    $1,
                    .name(
                        fault == nil
                            ? .checked(update, inputs: inputs) : .failed(update, reason: "no catalogue")))
            }
        case .submit(let update):
            if disks[machine.index]?[update.name]?.isRemoved == true {
                world.checks.fail(
                    "N3", "node \(machine.identity.id) updates a schedule that it has removed", world.time)
            }
            if let running = machine.node.status(ofName: update.name)?.running {
                world.checks.fail(
                    "N4", "node \(machine.identity.id) starts an update beside job \(running.id)", world.time)
            }
            world.scheduleWork(machine, after: .milliseconds(50)) { world, machine in
                self.submit(update.job, due: update.due, at: machine, world)
                world.scheduleWork(machine, after: .milliseconds(300)) {
                    $0.deliver($1, .name(.submitted(update)))
                }
            }
        case .answered: break
        }
    }

    /// Submits a job with the tasks of the run's first workload.
    func submit(_ job: JobID, due: Int, at machine: Machine, _ world: World) {
        submissions[due, default: []].insert(job)
        world.checks.observed.deletions.insert(job)
        let request = Workload.request(0, sheet: 0, as: job)
        machine.work.requests.insert(request)
        world.deliver(machine, .job(.submit(job, title: "update", request: request, owner: "")))
    }
}
