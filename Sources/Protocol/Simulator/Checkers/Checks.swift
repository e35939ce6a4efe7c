public import Cluster

/// A violation of one of the protocol's invariants, which Invariants.md lists.
public struct Violation: Equatable, Sendable {
    /// The invariant's label: "S1" and up for safety, "L1" and up for liveness.
    public let invariant: String
    public let what: String
    /// The virtual time since the start of the run.
    public let at: Span
}

/// Checks the protocol's invariants (Invariants.md) during a simulation. Each event is checked on the node
/// that it changed, and a sweep each virtual second checks whole tables.
final class Checks {
    /// The membership status that one node last published about another.
    struct PublishedStatus {
        var version = Version(epoch: 0, incarnation: 0)
        var status = MemberStatus.left
        var isKnown = false
    }

    /// Tracks the detection of a node's failure: `remaining` nodes still consider it alive.
    struct FailureDetection {
        let subject: Int
        let since: Int64
        let kind: String
        var remaining: Int
        var knownToAll: Int64?
    }

    /// One input to a node, logged for the failure report.
    struct LoggedInput {
        let time: Int64
        let machine: Int
        let input: Input
    }

    let options: RunOptions
    var violation: Violation?
    var identities: [NodeID: Machine.Identity] = [:]
    /// Each machine's view of each member, indexed by machine and then by identity.
    var publishedStatuses: [[PublishedStatus]] = []
    /// The highest version that each identity has signed.
    var highestSigned: [Version] = []
    /// The process start that used each epoch of each identity.
    var epochs: [Int: [UInt32: StartID]] = [:]
    /// The identities that were cloned or rolled back, so that two processes may share an epoch.
    var disturbedIdentities: Set<Int> = []
    /// The distinct decisions so far about which cluster key is in use.
    var usesSeen: [KeyTable.Use] = []
    /// For each key, the first node to retire it and the members it knew then, without those that had left.
    var knownAtRetirement: [KeyID: Set<NodeID>] = [:]
    /// The machine that runs each identity (nil if it is down or leaving), and the ID of that process.
    var runningAt: [Int?] = []
    var startOf: [StartID] = []
    /// When a process last ended.
    var lastDeath: Int64 = 0
    var failureDetections: [FailureDetection] = []
    /// The position in `failureDetections` of each identity's latest failure.
    var detectionIndex: [Int: Int] = [:]
    var falseDeaths = 0
    private var falselyDead: Set<UInt64> = []
    /// The machines whose process must not run any more: it was moved or banned, left, or yielded to a clone.
    var retiredMachines: Set<Int> = []
    /// Nodes that an operator banned.
    var bannedNodes: Set<NodeID> = []
    /// Identities that an operator removed from the cluster.
    var removedIdentities: Set<Int> = []
    /// The only digest that each task key may have (S6).
    var digestsByTaskKey: [Digest: Digest] = [:]
    /// The highest state of each job that each machine's process published (S7).
    var jobStates: [Int: [JobID: RunState]] = [:]
    /// The number of replicas with which each job was acknowledged.
    var acknowledgedReplicas: [JobID: Int] = [:]
    /// The number of task starts, and the time when each job was first seen complete.
    var taskRuns = 0
    var completedAt: [JobID: Int64] = [:]
    var observed = JobObserver()
    private var inputLog: [LoggedInput] = []
    private var oldestInput = 0
    private var beforeReplay = (probes: 0, health: 0)
    private var lastTimer = (time: Int64.min, machine: 0, count: 0)
    var sweeps = 0

    init(options: RunOptions) { self.options = options }

    func fail(_ invariant: String, _ what: String, _ time: Int64) {
        guard violation == nil else { return }
        violation = Violation(invariant: invariant, what: what, at: Span(nanoseconds: time))
    }

    // MARK: What happens to machines

    func recordIdentity(_ identity: Machine.Identity) {
        identities[identity.id] = identity
        highestSigned.append(Version(epoch: 0, incarnation: 0))
        runningAt.append(nil)
        startOf.append(StartID(bits: 0))
    }

    func recordMachine(_ machine: Machine) {
        while publishedStatuses.count <= machine.index { publishedStatuses.append([]) }
    }

    func recordProcessStart(_ machine: Machine, _ time: Int64) {
        recordMachine(machine)
        observed.lastDisturbance = time
        jobStates[machine.index] = [:]
        observed.restarted(machine.index)
        let identity = machine.identity.number
        publishedStatuses[machine.index] = Array(repeating: PublishedStatus(), count: highestSigned.count)
        if let detection = detectionIndex.removeValue(forKey: identity) {
            failureDetections[detection].remaining = 0
        }
        if runningAt[identity] == nil {
            runningAt[identity] = machine.index
            startOf[identity] = machine.start
        }
    }

    func recordProcessEnd(_ machine: Machine, _ time: Int64) {
        lastDeath = time
        let identity = machine.identity.number
        endTaskRuns(machine, time)
        observed.lastDisturbance = time
        for position in failureDetections.indices where failureDetections[position].remaining > 0 {
            if publishedStatus(machine.index, failureDetections[position].subject).status.isPresent {
                countDetection(position, time)
            }
        }
        if machine.index < publishedStatuses.count { publishedStatuses[machine.index] = [] }
        guard runningAt[identity] == machine.index else { return }
        runningAt[identity] = nil
        trackDetection(identity, machine.hostIsUp ? "kill" : "crash", time)
    }

    private func trackDetection(_ identity: Int, _ kind: String, _ time: Int64) {
        let unawareNodes = publishedStatuses.indices.count {
            publishedStatus($0, identity).status.isPresent
        }
        detectionIndex[identity] = failureDetections.count
        failureDetections.append(
            FailureDetection(subject: identity, since: time, kind: kind, remaining: unawareNodes))
    }

    func recordFarewell(_ machine: Machine, _ farewell: Farewell) {
        if farewell == .left {
            retiredMachines.insert(machine.index)
            removedIdentities.insert(machine.identity.number)
        }
        if runningAt[machine.identity.number] == machine.index { runningAt[machine.identity.number] = nil }
    }

    func recordExit(_ machine: Machine, _ reason: ExitReason) {
        if reason != .farewellSaid { retiredMachines.insert(machine.index) }
    }

    func recordCloneOrRollback(_ identity: Machine.Identity) { disturbedIdentities.insert(identity.number) }
    func recordRemoval(_ identity: Machine.Identity) { removedIdentities.insert(identity.number) }
    func recordMove(_ machine: Machine) { retiredMachines.insert(machine.index) }

    func faultInjected(_ fault: Fault, _ time: Int64) { observed.lastDisturbance = time }

    func publishedStatus(_ machine: Int, _ identity: Int) -> PublishedStatus {
        guard machine < publishedStatuses.count, identity < publishedStatuses[machine].count else {
            return PublishedStatus()
        }
        return publishedStatuses[machine][identity]
    }

    // MARK: Views

    /// Checks S1, S2 and S3 on a membership change, and records detection times and false deaths.
    func checkPublished(_ change: MemberChange, by machine: Machine, _ world: World) {
        guard let subject = identities[change.id]?.number else {
            return fail(
                "S2", "node \(machine.identity.id) knows a member \(change.id) that nobody is", world.time)
        }
        if publishedStatuses[machine.index].count <= subject {
            let missing = highestSigned.count - publishedStatuses[machine.index].count
            publishedStatuses[machine.index] += Array(repeating: PublishedStatus(), count: missing)
        }
        let before = publishedStatuses[machine.index][subject]
        publishedStatuses[machine.index][subject] = PublishedStatus(
            version: change.version, status: change.status, isKnown: true)
        if options.checks {
            checkChange(change, subject, before, machine, world)
        }
        if before.isKnown && before.status.isPresent != change.status.isPresent
            || !before.isKnown && change.status.isPresent
        {
            updateDetection(subject, present: change.status.isPresent, world.time)
        }
        if change.status == .dead { countFalseDeath(change, subject, world) }
    }

    private func checkChange(
        _ change: MemberChange, _ subject: Int, _ before: PublishedStatus, _ machine: Machine, _ world: World
    ) {
        func who() -> String { "node \(machine.identity.id) about \(change.id)" }
        if before.isKnown, change.version < before.version {
            fail("S1", "\(who()): \(before.version) fell to \(change.version)", world.time)
        }
        if before.isKnown, !before.status.isPresent, change.status.isPresent,
            change.version <= before.version
        {
            fail(
                "S3", "\(who()): \(before.status) \(before.version) came back at \(change.version)",
                world.time)
        }
        if change.status == .left, !removedIdentities.contains(subject), !bannedNodes.contains(change.id) {
            fail("S2", "\(who()): believes that it left, which it never said", world.time)
        }
        if change.status.isPresent, machine.node.membership.keys.table.isDenied(change.id) {
            fail("S12", "\(who()): takes in a node that it denied", world.time)
        }
        guard let row = machine.node.membership.table[change.id] else {
            return fail("S2", "\(who()): published without a row", world.time)
        }
        checkRecord(row, by: machine, world.time)
        if row.id == machine.identity.id { fail("S2", "\(who()): holds itself as a member", world.time) }
    }

    /// S2: the record was signed by its subject, at a version that the subject has reached.
    func checkRecord(_ row: Member, by machine: Machine, _ time: Int64) {
        func who() -> String { "node \(machine.identity.id) about \(row.id)" }
        guard let identity = identities[row.id] else { return fail("S2", "\(who()): unknown subject", time) }
        if row.record.sealed != Machine.seal(row.record.claim, secret: identity.secret) {
            fail("S2", "\(who()): holds a record \(row.record.version) that its subject never signed", time)
        }
        if row.record.version > highestSigned[identity.number] {
            fail("S2", "\(who()): holds a record above the highest that was signed", time)
        }
    }

    private func updateDetection(_ subject: Int, present: Bool, _ time: Int64) {
        guard let detection = detectionIndex[subject] else { return }
        if present { failureDetections[detection].remaining += 1 } else { countDetection(detection, time) }
    }

    private func countDetection(_ detection: Int, _ time: Int64) {
        failureDetections[detection].remaining -= 1
        if failureDetections[detection].remaining == 0, failureDetections[detection].knownToAll == nil {
            failureDetections[detection].knownToAll = time
        }
    }

    /// Counts a false death: the process that was declared dead still runs, and was never stalled or cut off.
    private func countFalseDeath(_ change: MemberChange, _ subject: Int, _ world: World) {
        guard let index = runningAt[subject], startOf[subject] == change.start else { return }
        guard !world.machines[index].wasDisturbed else { return }
        let key = SeededGenerator.scramble(change.id.short ^ SeededGenerator.scramble(change.version.bits))
        if falselyDead.insert(key).inserted { falseDeaths += 1 }
    }

    // MARK: Signing

    /// S1: an epoch belongs to one start; it is on disk before it is signed.
    func checkSigned(_ record: AliveRecord, by machine: Machine, _ world: World) {
        let identity = machine.identity.number
        highestSigned[identity] = max(highestSigned[identity], record.version)
        guard options.checks else { return }
        if machine.disk.epoch < record.version.epoch, !disturbedIdentities.contains(identity) {
            fail(
                "S1", "node \(record.id) signs \(record.version), its disk has \(machine.disk.epoch)",
                world.time)
        }
        let firstStart = epochs[identity, default: [:]][record.version.epoch]
        if let firstStart, firstStart != record.start, !disturbedIdentities.contains(identity) {
            fail("S1", "node \(record.id): two starts use epoch \(record.version.epoch)", world.time)
        }
        epochs[identity, default: [:]][record.version.epoch] = record.start
    }

    // MARK: Replay

    func prepareReplayCheck(_ machine: Machine) {
        beforeReplay = (machine.node.membership.probesInFlight, machine.node.membership.health.score)
    }

    /// S12: a datagram that was delivered before answers no probe.
    func checkReplay(_ machine: Machine, _ world: World) {
        guard machine.isRunning else { return }
        let membership = machine.node.membership
        if membership.probesInFlight < beforeReplay.probes || membership.health.score < beforeReplay.health {
            fail("S12", "node \(machine.identity.id): a replayed datagram answered a probe", world.time)
        }
    }

    // MARK: Input log

    /// The number of inputs to each machine in the current virtual second.
    private var inputsThisSecond: (second: Int64, counts: [Int: Int]) = (0, [:])
    /// The limit grows with the cluster: a thousand nodes that join a job in the same half second send its
    /// coordinator some twenty frames each.
    private var maxInputs: Int { max(20_000, 64 * options.nodes) }

    /// S11: detects a livelock, in which a node handles inputs endlessly while virtual time hardly moves.
    private func countInput(_ time: Int64, _ machine: Int) {
        let second = time / 1_000_000_000
        if inputsThisSecond.second != second { inputsThisSecond = (second, [:]) }
        inputsThisSecond.counts[machine, default: 0] += 1
        if inputsThisSecond.counts[machine] == maxInputs {
            fail("S11", "machine \(machine) has \(maxInputs) inputs in a second", time)
        }
    }

    func recordInput(_ time: Int64, _ machine: Int, _ input: Input) {
        countInput(time, machine)
        if case .timer = input {
            if lastTimer.time == time, lastTimer.machine == machine {
                lastTimer.count += 1
                if lastTimer.count > 1000 {
                    fail("S11", "machine \(machine) fires its timer without end", time)
                }
            } else {
                lastTimer = (time, machine, 1)
            }
        }
        guard options.logsInputs else { return }
        let entry = LoggedInput(time: time, machine: machine, input: input)
        if inputLog.count < 4096 {
            inputLog.append(entry)
        } else {
            inputLog[oldestInput] = entry
            oldestInput = (oldestInput + 1) % inputLog.count
        }
    }

    /// Returns the last inputs of the nodes that the violation names, or else of all nodes, oldest first.
    func recentInputs(_ machines: [Machine]) -> [String] {
        let what = violation?.what ?? ""
        let named = machines.filter { what.contains($0.identity.id.description) }
        let lines = (inputLog[oldestInput...] + inputLog[..<oldestInput]).filter { entry in
            named.isEmpty || named.contains { $0.index == entry.machine }
        }
        return named.map { "n\($0.index) is node \($0.identity.id)" }
            + lines.suffix(60).map {
                let text = String(describing: $0.input)
                let second = Double($0.time) / 1e9
                return "\(second)s n\($0.machine) \(text.count > 300 ? String(text.prefix(300)) + "…" : text)"
            }
    }
}
