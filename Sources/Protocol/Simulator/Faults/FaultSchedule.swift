import Cluster

/// The categories of faults that a simulation mixes. Each has its own random stream, so a failing run can be
/// shrunk by omitting one without changing the others. Add new cases last: the position selects the stream.
public enum ScheduleKind: String, CaseIterable, Sendable {
    /// Packets are lost, duplicated, reordered, replayed and delayed.
    case network
    /// A process is killed between two effects, such as a write and a send.
    case effectKills
    /// Silent crashes and killed processes, most of which come back.
    case crashes
    /// Nodes restart all at once, in turn or quickly, or shut down cleanly.
    case restarts
    /// A node gets a new key, moves to a new address, or is cloned.
    case identities
    /// A disk rolled back, torn writes, full disks.
    case disks
    /// Processes pause for 0.3–32 s, which can exceed every timeout.
    case stalls
    /// The network splits in halves, with a bridge node, in one direction, around one node, or repeatedly.
    case partitions
    /// UDP blocked with TCP open, and the reverse.
    case blocks
    /// Clocks that run 2 % fast or slow, that start up to two hours apart, machines that sleep.
    case clocks
    /// A key rotation while nodes come and go.
    case keys
    /// A hostile member sends invalid lengths and counters.
    case hostile
    /// A job's coordinator and the replica nodes of its record die in random order.
    case bearers
    /// Both nodes that store a task's result crash.
    case holders
    /// Slow nodes; tasks that hang, fail, crash, wait for input or give blobs that do not match.
    case tasks
    /// Each kind of message dropped or doubled in turn.
    case messages
    /// Mixed engines and versions.
    case engines
    /// Absurd messages about jobs, a flood of handshakes, forged records.
    case floods
    /// Users cancel, resume and resubmit jobs at awkward moments.
    case requests
    /// The nodes start in any order while jobs are submitted.
    case firstMinutes
    /// Users who delete jobs, while nodes are away and after.
    case deletions
    /// Operators who drain nodes, several at once, call that off, and remove dead members.
    case drains
    /// Every machine in turn is drained or dies, and an empty one replaces it.
    case replacements
    /// The jobs are split into sheets (sub-jobs).
    case sheets
    /// Two thirds of the machines are guests, which vanish all at once and come back empty.
    case guests
    /// Years pass, and replicas of mosaics become corrupt.
    case years
    /// The files of jobs are assembled in partitions, on several nodes.
    case homes
    /// Jobs kill the processes that plan or assemble them, and reads hang.
    case deadlyJobs
    /// Folders fail, hang, turn read-only or vanish while their nodes stay alive.
    case badDisks
    /// Users resume finished jobs while the nodes with their files are away, and these runs fail.
    case offlineResults
    /// Firewalls, NAT, cuts between two nodes, links that drop large packets, a slow link and a new address.
    case topology
    /// Jobs have stages, and read the results of other jobs.
    case needs
    /// A chain of schedules runs through faults of its own, which replace all others (`ScheduleRun`).
    case names
    /// Replicas are damaged without their nodes knowing, and others are then drained or trimmed.
    case hiddenDamage

    /// These kinds are drawn less often: a deleted job escapes the checks, and the others change the whole
    /// run.
    private static let rare: [ScheduleKind] = [
        .deletions, .drains, .replacements, .sheets, .guests, .years, .homes, .deadlyJobs, .badDisks,
        .offlineResults,
    ]

    /// These kinds change the setup of the run, which a list of faults cannot express.
    static let setupKinds: [ScheduleKind] = [
        .firstMinutes, .sheets, .guests, .homes, .topology, .needs, .names,
    ]

    /// Faults of this kind for `nodes` machines within `span`.
    func faults(nodes: Int, span: Span, jobs: [Workload], seed: UInt64) -> [ScheduledFault] {
        let position = UInt64(ScheduleKind.allCases.firstIndex(of: self) ?? 0)
        var generator = FaultGenerator(
            nodes: nodes, span: span, jobs: jobs, chance: SeededGenerator(seed: seed ^ (position + 1) << 56))
        switch self {
        case .network: generator.network()
        case .effectKills: generator.effectKills()
        case .crashes: generator.crashes()
        case .restarts: generator.restarts()
        case .identities: generator.identities()
        case .disks: generator.disks()
        case .stalls: generator.stalls()
        case .partitions: generator.partitions()
        case .blocks: generator.blocks()
        case .clocks: generator.clocks()
        case .keys: generator.keys()
        case .hostile:
            for _ in 0..<3 {
                generator.add(
                    generator.moment(), .hostile(generator.machine(), seed: generator.chance.next()))
            }
        case .bearers: generator.roleFailures()
        case .holders: generator.replicaFailures()
        case .tasks: generator.tasks()
        case .messages: generator.messages()
        case .engines: generator.engines()
        case .floods:
            for _ in 0..<2 {
                generator.add(
                    generator.moment(), .hostileJobs(generator.machine(), seed: generator.chance.next()))
                generator.add(generator.moment(), .flood(generator.machine(), seed: generator.chance.next()))
            }
        case .requests: generator.requests()
        case .firstMinutes: break  // `Simulation.runFaults` draws the start times.
        case .names: break
        case .deletions: generator.deletions()
        case .drains: generator.drains()
        case .replacements: generator.replacements()
        case .sheets, .homes, .needs: break  // `RunOptions.withScheduledSetup` changes the jobs.
        case .guests: generator.guests()
        case .years: generator.years()
        case .deadlyJobs: generator.deadlyJobs()
        case .badDisks: generator.badDisks()
        case .offlineResults: generator.offlineResults()
        case .topology: generator.topology()
        case .hiddenDamage: generator.hiddenDamage()
        }
        return generator.faults
    }

    /// Draws the kinds for a seed: at least one, and each common kind with a probability of one third.
    /// `topology` and the later kinds are never drawn, because they would give each seed another run.
    static func mixed(seed: UInt64) -> [ScheduleKind] {
        var chance = SeededGenerator(seed: seed ^ 0x6B69_6E64_73)
        let others = allCases.prefix { $0 != .topology }.filter { !rare.contains($0) }
        let drawn = others.filter { _ in chance.chance(0.34) }
        let kinds = drawn.isEmpty ? [others[chance.below(others.count)]] : drawn
        return kinds + rare.filter { chance.chance([.badDisks, .offlineResults].contains($0) ? 0.3 : 0.15) }
    }
}

/// Draws the faults of one kind.
struct FaultGenerator {
    let nodes: Int
    let span: Span
    let jobs: [Workload]
    var chance: SeededGenerator
    var faults: [ScheduledFault] = []

    init(nodes: Int, span: Span, jobs: [Workload], chance: SeededGenerator) {
        self.nodes = nodes
        self.span = span
        self.jobs = jobs
        self.chance = chance
    }

    mutating func add(_ at: Span, _ fault: Fault) { faults.append(ScheduledFault(at: at, fault)) }
    mutating func machine() -> Int { chance.below(nodes) }
    mutating func moment() -> Span { chance.span(from: .zero, to: span) }

    /// Draws a number of occurrences: at least one, and slowly more in larger clusters.
    mutating func count() -> Int { 1 + chance.below(2 + nodes / 8) }

    mutating func network() {
        var bad = NetworkConditions()
        bad.loss = [0, 0.01, 0.05, 0.1, 0.2, 0.3][chance.below(6)]
        bad.duplicates = chance.chance(0.5) ? 0.05 : 0
        bad.reordered = chance.chance(0.5) ? 0.1 : 0
        bad.replayed = chance.chance(0.5) ? 0.05 : 0
        bad.jitter = .milliseconds(1 + chance.below(20))
        add(chance.span(from: .zero, to: span * 0.3), .network(bad))
    }

    mutating func effectKills() {
        for _ in 0..<count() {
            let index = machine()
            let at = moment()
            add(at, .killAfterEffects(index, 1 + chance.below(40)))
            add(at + .seconds(1 + chance.below(10)), .start(index))
        }
    }

    mutating func crashes() {
        for _ in 0..<count() {
            let index = machine()
            let at = moment()
            add(at, chance.chance(0.5) ? .crash(index) : .kill(index))
            if chance.chance(0.7) { add(at + chance.span(from: .zero, to: .seconds(60)), .start(index)) }
        }
    }

    mutating func restarts() {
        let at = moment()
        switch chance.below(4) {
        case 0:
            for index in 0..<nodes { add(at, .kill(index)) }
            for index in 0..<nodes { add(at + chance.span(from: .zero, to: .seconds(20)), .start(index)) }
        case 1:
            for index in 0..<nodes {
                let turn = at + Span.seconds(3) * index
                add(turn, .farewell(index, .restarting))
                add(turn + .seconds(2), .start(index))
            }
        case 2:
            for _ in 0..<count() {
                let index = machine()
                let at = moment()
                add(at, .kill(index))
                add(at + .milliseconds(1 + chance.below(100)), .start(index))
            }
        default:
            let index = machine()
            add(at, .farewell(index, nodes > 2 && chance.chance(0.5) ? .left : .restarting))
            add(at + .seconds(5), .start(index))
        }
    }

    mutating func identities() {
        switch chance.below(3) {
        case 0: add(moment(), .newKey(machine()))
        case 1: add(moment(), .move(machine()))
        default: add(moment(), .clone(machine()))
        }
    }

    mutating func disks() {
        let index = machine()
        let at = chance.span(from: .zero, to: span * 0.5)
        add(at, .takeSnapshot(index))
        if chance.chance(0.7) {
            for _ in 0..<1 + chance.below(3) {
                add(at + chance.span(from: .seconds(1), to: span * 0.3), .kill(index))
                add(at + chance.span(from: .seconds(1), to: span * 0.3), .start(index))
            }
            add(at + span * 0.4, .rollBack(index))
        }
        if chance.chance(0.5) {
            let full = machine()
            let at = moment()
            add(at, .diskFull(full, true))
            add(at + .milliseconds(1), .kill(full))
            add(at + .milliseconds(2), .start(full))
            add(at + .seconds(10), .diskFull(full, false))
        }
    }

    mutating func stalls() {
        let stalledFraction = 0.05 + 0.2 * chance.unit()
        for index in 0..<nodes where nodes < 4 || chance.chance(stalledFraction) {
            for _ in 0..<1 + chance.below(6) {
                add(moment(), .stall(index, chance.span(from: .milliseconds(300), to: .seconds(32))))
            }
        }
    }

    mutating func partitions() {
        for _ in 0..<1 + chance.below(3) {
            let at = moment()
            let end = at + length()
            switch chance.below(5) {
            case 0, 1:
                var groups = (0..<nodes).map { _ in chance.below(2) }
                if chance.chance(0.3) { groups[machine()] = -1 }
                add(at, .partition(groups))
                add(end, .partition([]))
            case 2:
                let index = machine()
                add(at, .oneWay(index, mute: chance.chance(0.5), deaf: chance.chance(0.5)))
                add(end, .oneWay(index, mute: false, deaf: false))
            case 3:
                var groups = [Int](repeating: 0, count: nodes)
                groups[machine()] = 1
                add(at, .partition(groups))
                add(end, .partition([]))
            default:
                // The network splits and heals repeatedly, in halves or around one node.
                var groups = (0..<nodes).map { _ in chance.below(2) }
                if chance.chance(0.3) { groups = groups.indices.map { $0 == groups.count / 2 ? 1 : 0 } }
                for turn in 0..<5 {
                    add(at + .seconds(turn * 6), .partition(groups))
                    add(at + .seconds(turn * 6 + 3), .partition([]))
                }
            }
        }
    }

    /// Draws a duration from a second to two days on a logarithmic scale. The end of the run cuts it short.
    private mutating func length() -> Span {
        var length = Span.seconds(1 + chance.unit())
        while length < .seconds(2 * 24 * 3600), chance.chance(0.85) { length = length * 2 }
        return length
    }

    mutating func blocks() {
        for _ in 0..<count() {
            let index = machine()
            let at = moment()
            let udp = chance.chance(0.5)
            add(at, .block(index, udp: udp, tcp: !udp))
            add(at + chance.span(from: .seconds(1), to: .seconds(60)), .block(index, udp: false, tcp: false))
        }
    }

    mutating func keys() {
        let at = chance.span(from: .seconds(5), to: span * 0.5)
        let key = KeyID(bits: 2)
        add(at, .keys(machine(), .install(key, secret: [2])))
        if chance.chance(0.5) { add(at + .milliseconds(20), .keys(machine(), .use(key))) }
        for turn in 0..<6 { add(at + Span.seconds(8) * (turn + 1), .keys(machine(), .use(key))) }
        for turn in 0..<3 {
            add(at + .seconds(60 + turn * 10), .keys(machine(), .retire(Machine.firstKey, forced: false)))
        }
        guard nodes > 2, chance.chance(0.3) else { return }
        let denied = machine()
        add(at + .seconds(70), .deny(denied, by: (denied + 1) % nodes, KeyID(bits: 3)))
    }
}
