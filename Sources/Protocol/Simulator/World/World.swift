import Cluster

/// The simulated machines, network and clock. The nodes run the production `Cluster` code, and this class
/// performs their I/O in place of the real runtime, deterministically from one seed.
final class World {
    /// A connection attempt in progress.
    struct Dial {
        let from: Int
        let generation: Int
        let target: DialTarget
        let to: Int
        let began: Int64
    }

    var time: Int64 = 0
    /// The nanoseconds that passed while all machines were off.
    var skipped: Int64 = 0
    var queue = EventQueue()
    var network: VirtualNetwork
    var machines: [Machine] = []
    /// The key pair of each node.
    var identities: [NodeID: Machine.Identity] = [:]
    var packets = Slots<Packet>()
    var inputs = Slots<Input>()
    var dials = Slots<Dial>()
    var links: [Link] = []
    var workEvents = Slots<(World) -> Void>()
    /// The kinds of messages that are currently dropped or duplicated.
    var messageFaults: [MessageKind: MessageFault] = [:]
    /// The faults injected into tasks.
    var taskFaults: [TaskName: TaskFault] = [:]
    var deferredRequests: [JobID: [DeferredRequest]] = [:]
    /// Users' requests that no node has answered yet, by their number.
    var requests = UserRequests()
    /// Whether a fault has forged records, so that signatures must be verified.
    var areRecordsForged = false
    var plans: [Digest: JobPlan] = [:]
    /// The job that each plan was made for.
    var jobsByPlan: [Digest: JobID] = [:]
    /// The jobs whose scenes have other pixels now, with the same sizes and times.
    var changedSources: Set<JobID> = []
    var bulk: BulkTraffic
    var meter = JobMeter()
    /// Is set in the runs that have a schedule.
    var schedules: VirtualSchedules?
    var generator: SeededGenerator
    let configuration: Configuration
    /// See `RunOptions.testsConnections`.
    let testsConnections: Bool
    /// Counts the attempts to get a bulk link.
    var bulkAttemptCount = 0
    var checks: Checks
    var schedule: [ScheduledFault] = []
    /// A hash of all events of the simulation. Two runs of one seed must end with the same value.
    var trace: UInt64 = 0
    var events = 0
    var steps = 0
    /// Processes that handle an input now, and tasks that compute.
    var busy = 0
    private var effectBuffer: [Effect] = []

    init(options: RunOptions) {
        configuration = options.effectiveConfiguration
        testsConnections = options.testsConnections
        generator = SeededGenerator(seed: options.seed)
        network = VirtualNetwork(
            conditions: options.network, machines: options.nodes,
            generator: SeededGenerator(seed: options.seed ^ 0x6E65_7477_6F72_6B))
        checks = Checks(options: options)
        bulk = BulkTraffic(capacity: options.link)
        for index in 0..<options.nodes { addMachine(index) }
    }

    /// The maximum number of inputs that wait for a process, as in `NodeLoop`.
    static let maxWaiting = 65_536

    func addMachine(_ index: Int) {
        let identity = makeIdentity()
        let keys = KeyTable(first: Machine.firstKey, secret: [1])
        let node = makeNode(identity, StartID(bits: 0), Persisted(epoch: 0, peers: [], keys: keys), index)
        let machine = Machine(index: index, identity: identity, keys: keys, node: node)
        machine.clockOffset = Int64(generator.below(1_000_000_000_000))
        machine.isGuest = checks.options.hosts.map { index >= $0 } ?? false
        let options = checks.options
        let speed = checks.options.speed(of: index)
        let upkeep = (options.dataCosts?.upkeep(nodes: options.nodes) ?? 0) / Double(options.cores)
        machine.secondsPerCost = 1 / max(speed / 2, speed - upkeep)
        machines.append(machine)
        bulk.ports.append(BulkTraffic.Port())
        if network.ports.count < machines.count { network.ports.append(VirtualNetwork.Port()) }
    }

    func makeIdentity() -> Machine.Identity {
        let identity = Machine.Identity(
            number: identities.count, id: NodeID(short: generator.next()), secret: generator.next())
        identities[identity.id] = identity
        checks.recordIdentity(identity)
        return identity
    }

    private func makeNode(
        _ identity: Machine.Identity, _ start: StartID, _ persisted: Persisted, _ index: Int
    ) -> Node {
        let seeds = (0..<checks.options.seeds).map(Machine.address(of:))
        // Without a configured address, a node takes the one that its peers observe.
        let address = testsConnections && index > 0 ? Address("") : Machine.address(of: index)
        return Node(
            Membership.Identity(
                id: identity.id, start: start, address: address,
                engine: checks.options.jobs.isEmpty && !testsConnections ? nil : engine(of: index)),
            persisted: persisted, seeds: seeds, configuration: configuration,
            generator: SeededGenerator(seed: generator.next()))
    }

    // MARK: The loop

    /// Runs until true time `end`, or until a check fails.
    func run(until end: Int64) {
        while queue.nextTime <= end, checks.violation == nil, let event = queue.pop() {
            time = event.time
            events += 1
            handle(event)
        }
        if checks.violation == nil { time = max(time, end) }
    }

    private func handle(_ event: Event) {
        let (a, b) = (Int(event.a), Int(event.b))
        switch event.kind {
        case .timer: timerFired(machines[a], generation: b)
        case .datagram: arrived(packets.take(a))
        case .pump: pump(a, direction: b)
        case .dial: dialArrived(dials.take(a))
        case .work: workEvents.take(b)(self)
        case .input:
            let input = inputs.take(b >> 8)
            if machines[a].generation & 0xFF == b & 0xFF {
                deliver(machines[a], completeWrite(input, on: machines[a]))
            }
        case .wake: wake(machines[a])
        case .free: finishInput(machines[a], generation: b)
        case .fault: inject(schedule[a].fault)
        case .sweep: sweep()
        }
    }

    /// Schedules an input for a machine's current process. The event holds the input's slot and, in its low
    /// byte, the process's generation, so that a later process does not get the input.
    func scheduleInput(_ input: Input, on machine: Machine, at moment: Int64) {
        queue.push(.input, at: moment, machine.index, inputs.put(input) << 8 | machine.generation & 0xFF)
    }

    func deliver(_ machine: Machine, _ input: Input) {
        guard machine.isRunning else { return }
        if time < machine.stalledUntil || machine.turn.isBusy {
            if machine.backlog.count < World.maxWaiting { machine.backlog.append(input) }
            return
        }
        step(machine, input)
        scheduleTimer(machine)
    }

    func step(_ machine: Machine, _ input: Input) {
        var effects = effectBuffer
        effectBuffer = []
        steps += 1
        addToTrace(machine.index, input)
        let snapshot = checks.snapshot(input, machine, self)
        machine.node.step(input, at: machine.localTime(time), into: &effects)
        for position in effects.indices {
            perform(effects[position], of: machine)
            guard let left = machine.killAfterEffects else { continue }
            machine.killAfterEffects = left - 1
            if left <= 1, machine.isRunning { kill(machine) }
            if !machine.isRunning { break }
        }
        spend(on: input, effects.count, machine)
        effects.removeAll(keepingCapacity: true)
        effectBuffer = effects
        let tally = machine.node.workTally
        if tally.grants != machine.recordedGrants {
            machine.recordedGrants = tally.grants
            meter.granted(tally)
        }
        checks.checkAfterStep(machine, self)
        if let snapshot { checks.compare(snapshot, machine, self) }
    }

    private func timerFired(_ machine: Machine, generation: Int) {
        guard machine.generation == generation, machine.isRunning else { return }
        if machine.timerDueAt <= time { machine.timerDueAt = .max }
        guard time >= machine.stalledUntil, !machine.turn.isBusy else { return }
        if let due = machine.node.nextDeadline, due <= machine.localTime(time) { step(machine, .timer) }
        scheduleTimer(machine)
    }

    /// Schedules a timer event for the node's deadline. An earlier pending event suffices, because it finds
    /// nothing to do and schedules the next.
    func scheduleTimer(_ machine: Machine) {
        guard machine.isRunning, !machine.turn.isBusy, let deadline = machine.node.nextDeadline else {
            return
        }
        let due = max(machine.trueTime(deadline), time)
        guard due < machine.timerDueAt else { return }
        machine.timerDueAt = due
        queue.push(.timer, at: due, machine.index, machine.generation)
    }

    /// Ends whatever keeps a machine's process from running.
    func wakeUp(_ machine: Machine) {
        guard machine.stalledUntil > time else { return }
        machine.stalledUntil = time
        queue.push(.wake, at: time, machine.index)
    }

    private func wake(_ machine: Machine) {
        guard machine.isRunning, time >= machine.stalledUntil else { return }
        if checks.options.stepCosts != nil { return nextTurn(machine) }
        let waiting = machine.backlog
        machine.backlog = []
        for input in waiting where machine.isRunning { step(machine, input) }
        guard machine.isRunning else { return }
        if let due = machine.node.nextDeadline, due <= machine.localTime(time) { step(machine, .timer) }
        scheduleTimer(machine)
    }

    private func addToTrace(_ machine: Int, _ input: Input) {
        let code: UInt64 =
            switch input {
            case .start: 1
            case .datagram(let datagram, _):
                2 &+ datagram.sender.short &+ UInt64(datagram.encodedSize)
            case .frame(let frame, let peer, _): 3 &+ peer.short &+ UInt64(frame.encodedSize)
            case .linkUp(let peer, _, _, _): 4 &+ peer.short
            case .linkLost(let peer, _): 5 &+ peer.short
            case .dialFailed, .bulkDialFailed: 6
            case .bulkLinkAccepted: 16
            case .addressTested: 17
            case .signed(let record): 7 &+ record.version.bits
            case .persisted: 8
            case .persistFailed: 9
            case .keys: 10
            case .job: 13
            case .permit: 23
            case .name: 24
            case .crashesNoted: 25
            case .remove: 14
            case .seedsFound: 15
            case .shutDown: 11
            case .timer: 12
            }
        trace = (trace ^ UInt64(bitPattern: time) ^ UInt64(machine) << 48 ^ code) &* 0x9E37_79B9_7F4A_7C15
        trace ^= trace >> 29
        checks.recordInput(time, machine, input)
    }

    private func sweep() {
        if machines.contains(where: { $0.isRunning && $0.hasUnnoticedDiskChange }) {
            checks.observed.lastDisturbance = time
        }
        checks.sweep(self)
        queue.push(.sweep, at: time + 1_000_000_000, 0)
    }

    // MARK: Effects

    private func perform(_ effect: Effect, of machine: Machine) {
        switch effect {
        case .sendDatagram(let datagram, let address): send(datagram, from: machine, to: address)
        case .sendFrame(let frame, let peer): send(frame, from: machine, to: peer)
        case .dial(let target): dial(target, from: machine)
        case .closeLink(let peer): closeLink(of: machine, to: peer)
        case .sign(let claim):
            let record = machine.sign(claim)
            checks.checkSigned(record, by: machine, self)
            step(machine, .signed(record))
        case .persist(let fact, let ticket): persist(fact, ticket, machine)
        case .publish(let change): checks.checkPublished(change, by: machine, self)
        case .useKeys(let keys):
            checks.checkKeyChange(keys, by: machine, self)
            machine.keys = keys
            checks.recordBans(keys.denied, self)
        case .job(let action): perform(action, of: machine)
        case .name(let action): schedules?.perform(action, of: machine, self)
        case .testAddress(let address, let peer): test(address, of: peer, from: machine)
        case .dialBack(let peer, let address): dialBack(peer, at: address, from: machine)
        case .rateLink(let peer): rateLink(to: peer, from: machine)
        case .lookUp, .keysRefused, .ready, .refusedOutdated, .dropped, .permit: break
        case .exit(let reason): exited(machine, reason)
        }
    }

    private func persist(_ fact: DurableFact, _ ticket: UInt64, _ machine: Machine) {
        if ticket == 0 {
            _ = machine.disk.write(fact)
            return
        }
        machine.pendingWrites[ticket] = fact
        scheduleInput(.persisted(ticket), on: machine, at: time + VirtualDisk.writeSpan.nanoseconds)
    }

    /// Applies a write when its completion is delivered. After an earlier kill, the old value stays.
    private func completeWrite(_ input: Input, on machine: Machine) -> Input {
        guard case .persisted(let ticket) = input,
            let fact = machine.pendingWrites.removeValue(forKey: ticket)
        else {
            return input
        }
        return machine.disk.write(fact) ? input : .persistFailed(ticket)
    }

    private func exited(_ machine: Machine, _ reason: ExitReason) {
        checks.recordExit(machine, reason)
        endProcess(machine, quietly: false)
    }

    // MARK: Processes

    /// Starts a process on a machine whose host is up.
    func startProcess(_ machine: Machine) {
        guard machine.hostIsUp, !machine.isRunning, !checks.retiredMachines.contains(machine.index) else {
            return
        }
        machine.generation += 1
        machine.clockOffset += machine.clockJump
        machine.clockJump = 0
        machine.start = StartID(bits: generator.next())
        machine.keys = machine.disk.keys
        machine.noticedDiskFaults = [:]
        machine.node = makeNode(machine.identity, machine.start, machine.disk.content, machine.index)
        machine.isRunning = true
        machine.isLeaving = false
        machine.stalledUntil = 0
        machine.backlog = []
        machine.turn = Turn(slowdown: machine.turn.slowdown)
        machine.timerDueAt = .max
        machine.killAfterEffects = nil
        machine.pendingWrites = [:]
        machine.executor = VirtualExecutor(cores: checks.options.cores)
        machine.recordedGrants = 0
        checks.recordProcessStart(machine, time)
        checks.diskCameUp(machine)
        deliver(machine, .start)
        restoreJobs(machine)
        schedules?.restore(machine, self)
        for folder in DiskFolder.allCases where machine.diskFaults[folder] != nil {
            noticeDiskFault(in: folder, of: machine)
        }
    }

    /// Kills the process. Its host, if up, resets its links.
    func kill(_ machine: Machine) { endProcess(machine, quietly: !machine.hostIsUp) }

    /// Takes the host down without resetting its links.
    func crash(_ machine: Machine) {
        machine.hostIsUp = false
        endProcess(machine, quietly: true)
    }

    private func endProcess(_ machine: Machine, quietly: Bool) {
        guard machine.isRunning else { return }
        endTurn(machine)
        busy -= machine.executor.computing
        machine.isRunning = false
        checks.recordProcessEnd(machine, time)
        checks.diskWentDown(machine, self)
        for link in machine.links.values.sorted() where !quietly { breakLink(link) }
        machine.links = [:]
    }
}
