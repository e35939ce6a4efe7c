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
    /// When the last search that hangs on each machine times out. It outlasts its fault, but not a restart.
    private(set) var hangsUntil: [Int: Int] = [:]
    /// Is false once no further scenes appear. Until then, each due time finds new ones.
    var findsNewScenes = true
    /// How likely a search is to miss an old scene, and a job to read another file than its check.
    var flakiness = 0.0
    /// The number of old scenes that were deleted for good.
    var deletedScenes = 0
    /// The names that each schedule reads. Those that read none search the catalogue.
    var reads: [String: [String]] = [:]
    /// The digest of the snapshot that each job has read, and the number of scenes that it lacks.
    private(set) var made: [JobID: (inputs: UInt64, missing: Int)] = [:]
    /// The digests that the checks of each name have found, by due time.
    private(set) var snapshots: [String: [Int: Set<UInt64>]] = [:]
    private var chance: SeededGenerator
    /// The records on the disk of each machine.
    private(set) var disks: [Int: [String: NameRecord]] = [:]
    /// The jobs that were submitted for each due time of the schedule that searches.
    private(set) var submissions: [Int: Set<JobID>] = [:]
    /// Those of them that a node with a wrong clock has submitted.
    private(set) var mistimed: Set<JobID> = []

    init(seed: UInt64) { chance = SeededGenerator(seed: seed) }

    static func trueTime(_ world: World) -> Int { epoch + Int(world.wallClock / 1_000_000_000) }

    func restore(_ machine: Machine, _ world: World) {
        reportClock(of: machine, world)
        hangsUntil[machine.index] = nil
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
                if let request = record.schedule?.request {
                    let inputs = NameInputs(request: request, names: self.reads[record.name] ?? [])
                    world.deliver(machine, .name(.reads(name: record.name, inputs)))
                }
                world.deliver(machine, .name(.persisted(name: record.name, digest: record.digest)))
            }
        case .check(let update):
            let lacksInput = update.inputs.count < reads[update.name]?.count ?? 0
            let fault = lacksInput ? .fails : searchFaults[machine.index]
            guard fault != .hangs else {
                hangsUntil[machine.index] = Self.trueTime(world) + 600
                world.scheduleWork(machine, after: .seconds(2)) {
                    $0.deliver($1, .name(.checkWaits(update, reason: "waiting for the catalogue")))
                }
                return world.scheduleWork(machine, after: .seconds(600)) {
                    $0.deliver($1, .name(.failed(update, reason: "the catalogue does not answer")))
                }
            }
            world.scheduleWork(machine, after: .seconds(2)) { world, machine in
                let event: NameEvent =
                    fault == nil
                    ? .checked(update, self.check(update)) : .failed(update, reason: "no catalogue")
                world.deliver(machine, .name(event))
            }
        case .submit(let update, let request):
            if disks[machine.index]?[update.name]?.isRemoved == true {
                world.checks.fail(
                    "N3", "node \(machine.identity.id) updates a schedule that it has removed", world.time)
            }
            if let running = machine.node.status(ofName: update.name)?.running {
                world.checks.fail(
                    "N4", "node \(machine.identity.id) starts an update beside job \(running.id)", world.time)
            }
            // A check takes a few seconds, and an update serves the last due time.
            let delay = Self.trueTime(world) - update.due
            let isMistimed = delay < -5 || delay > update.schedule.interval + 60
            world.scheduleWork(machine, after: .milliseconds(50)) { world, machine in
                if update.inputs.isEmpty { self.submissions[update.due, default: []].insert(update.job) }
                if isMistimed, update.inputs.isEmpty { self.mistimed.insert(update.job) }
                let isOther = self.chance.chance(self.flakiness)
                let inputs = request.dropFirst().reduce(0) { $0 << 8 | UInt64($1) } &+ (isOther ? 1 : 0)
                self.made[update.job] = self.made[update.job] ?? (inputs, Int(request[0]))
                self.submit(update.job, reading: update.inputs.values.sorted(), at: machine, world)
                world.scheduleWork(machine, after: .milliseconds(300)) {
                    $0.deliver($1, .name(.submitted(update)))
                }
            }
        // A cancelled check may still deliver its outcome, as it can on a real node.
        case .answered, .cancel: break
        }
    }

    private func check(_ update: ScheduledUpdate) -> CheckResult {
        let searches = update.inputs.isEmpty
        let missing = searches ? deletedScenes + (chance.chance(flakiness) ? 1 : 0) : 0
        let words =
            searches
            ? [findsNewScenes ? UInt64(truncatingIfNeeded: update.due) : 1, UInt64(missing)]
            : update.inputs.values.sorted().map(\.low)
        let inputs = words.reduce(0x736E_6170) { SeededGenerator.scramble($0 ^ $1) }
        snapshots[update.name, default: [:]][update.due, default: []].insert(inputs)
        let bytes = (0..<8).reversed().map { UInt8(truncatingIfNeeded: inputs >> (8 * UInt64($0))) }
        var result = CheckResult(inputs: inputs, request: [UInt8(missing)] + bytes)
        guard let current = update.current.flatMap({ made[$0.id] }) else { return result }
        result.isStale = current.inputs != inputs
        result.gone = (min(current.missing, missing)..<missing).map { UInt64($0 + 1) }
        if !result.gone.isEmpty { result.warning = "scenes are gone" }
        return result
    }

    /// Submits a job with the tasks of the run's first workload.
    func submit(_ job: JobID, reading inputs: [JobID], at machine: Machine, _ world: World) {
        world.checks.observed.deletions.insert(job)
        let request = Workload.request(0, sheet: 0, as: job)
        machine.work.requests.insert(request)
        world.deliver(
            machine, .job(.submit(job, title: "update", request: request, owner: "", inputs: inputs)))
    }
}
