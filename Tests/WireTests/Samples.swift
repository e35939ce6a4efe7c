import Cluster
import Wire

/// Generates random protocol messages from a seed, for the tests of the wire format.
struct Samples {
    var generator: SeededGenerator
    /// Whether numbers, strings and lists range up to their limits. Otherwise they are typical of a cluster
    /// that has run for some months.
    let areExtreme: Bool

    init(seed: UInt64, areExtreme: Bool) {
        generator = SeededGenerator(seed: seed)
        self.areExtreme = areExtreme
    }

    // MARK: Small values

    mutating func word() -> UInt64 {
        if areExtreme, generator.chance(0.1) { return generator.chance(0.5) ? 0 : .max }
        return generator.next()
    }

    /// Returns a number below `bound`. Extreme samples favour both ends of the range.
    mutating func number(_ bound: Int) -> Int {
        if areExtreme, generator.chance(0.2) { return generator.chance(0.5) ? 0 : bound - 1 }
        return generator.below(bound)
    }

    mutating func counter(_ usual: Int) -> UInt64 { areExtreme ? word() : UInt64(number(usual)) }

    mutating func flag() -> Bool { generator.chance(0.5) }

    mutating func some<Value>(_ most: Int, _ make: (inout Samples) -> Value) -> [Value] {
        (0..<number(most + 1)).map { _ in make(&self) }
    }

    mutating func maybe<Value>(_ make: (inout Samples) -> Value) -> Value? { flag() ? make(&self) : nil }

    mutating func node() -> NodeID { NodeID(short: word()) }

    mutating func bytes(_ count: Int) -> [UInt8] {
        (0..<count).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
    }

    mutating func digest() -> Digest { Digest(word(), word(), word(), word()) }

    mutating func job() -> JobID { JobID(high: word(), low: word()) }

    mutating func text(_ most: Int) -> String {
        String(
            String.UnicodeScalarView(
                some(most / 4) { samples in
                    samples.number(8) == 0 ? "é" : Unicode.Scalar(UInt8(97 + samples.number(26)))
                }))
    }

    mutating func version() -> Cluster.Version {
        let most = areExtreme ? Int(Version.highest) + 1 : 2000
        return Version(epoch: UInt32(number(most)), incarnation: UInt32(number(areExtreme ? most : 100)))
    }

    mutating func span(_ seconds: Int) -> Span {
        Span(nanoseconds: Int64(number((areExtreme ? 3_000_000_000 : seconds) * 1_000_000)) * 1000)
    }

    mutating func speed() -> Double { areExtreme ? generator.unit() * 1e9 : generator.unit() * 1e-6 }

    mutating func task() -> TaskID { TaskID(number(areExtreme ? WireLimit.tasks : 4096)) }

    mutating func tasks() -> TaskSet {
        if areExtreme, generator.chance(0.1) { return TaskSet(0, WireLimit.tasks) }
        return TaskSet(some(areExtreme ? 200 : 8) { $0.task() })
    }

    mutating func results(_ most: Int) -> [TaskResult] {
        some(areExtreme ? most : 8) { TaskResult(task: $0.task(), digest: $0.digest()) }
    }

    mutating func errorMessage() -> String { text(areExtreme ? WireLimit.textBytes : 60) }

    // MARK: Membership

    mutating func record() -> AliveRecord {
        let address = areExtreme ? text(255) : "node-\(number(1000)).example:7480"
        let keys = Set(some(areExtreme ? KeyTable.maxKeys : 3) { KeyID(bits: UInt32($0.word() >> 32)) })
        var engine = maybe {
            EngineState(
                fingerprint: $0.digest(), slots: $0.number($0.areExtreme ? 1 << 32 : 128),
                memory: $0.flag() ? .max : $0.number(1 << 40), hasRoom: $0.flag())
        }
        let isGuest = flag()
        let isDraining = flag() && engine?.hasRoom == false
        let roots = maybe { $0.some(EngineState.maxSceneRoots) { UInt32($0.word() >> 32) } }
        engine?.isGuest = isGuest
        engine?.isDraining = isDraining
        engine?.sceneRoots = roots
        let disks = maybe { samples in
            var disks = DiskStates(folderID: samples.word())
            for folder in DiskFolder.allCases {
                disks[folder] = DiskState.allCases[samples.number(DiskState.allCases.count)]
            }
            return disks
        }
        engine?.disks = disks
        let marks = some(areExtreme ? 0 : CrashMark.maxCount) {
            CrashMark(inputs: UInt32($0.word() >> 32), deaths: 2)
        }
        engine?.crashes = marks
        let claim = AliveClaim(
            id: node(), start: StartID(bits: word()), version: version(), address: Address(address),
            keys: keys.sorted(), engine: engine,
            name: areExtreme ? String(repeating: "n", count: 64) : flag() ? "vm\(number(100))" : "")
        return WireRecord.make(claim, publicKey: bytes(32), signature: bytes(64))
    }

    mutating func rumour() -> Rumour {
        switch number(4) {
        case 0: return .alive(record())
        case 1:
            var by = Suspecters(node())
            for _ in 0..<number(Suspecters.maxCount) { _ = by.add(node()) }
            return .suspect(node(), version(), by: by, age: span(20), refused: flag())
        case 2: return .dead(node(), version(), hasShutDown: flag())
        default: return .left(node(), version())
        }
    }

    mutating func jobRumour() -> JobRumour {
        JobRumour(
            job: job(), term: term(), revision: UInt32(truncatingIfNeeded: counter(500)), stateStamp: word(),
            run: run(), outputReplicaCount: number(JobHeader.maxOutputReplicas + 1))
    }

    /// Every kind of datagram, once.
    mutating func messages() -> [Datagram.Message] {
        [
            .ping(word()), .ack(word()), .pingRequest(node(), word()), .nack(word()), .gossip,
            .digest(MemberTable.Root(high: word(), low: word()), keys: word()), .notMe(node()), .echo(word()),
            .echoReply(word(), seniority: version().epoch), .dialRequest(node(), word()),
            .dialReport(word(), refused: flag()), .job(jobRumour()),
        ]
    }

    mutating func entry() -> TableEntry {
        let status = MemberStatus.allCases[number(MemberStatus.allCases.count)]
        return TableEntry(
            record: record(), version: version(), status: status,
            hasShutDown: status == .dead && flag())
    }

    mutating func keyTable() -> KeyTable {
        let states: [ClusterKey.State] = [.installed, .narrowed, .retired]
        let ids = Set(some(areExtreme ? KeyTable.maxKeys : 3) { KeyID(bits: UInt32($0.word() >> 32)) })
        let keys = ids.sorted().map { id in
            let state = states[number(3)]
            return ClusterKey(id: id, secret: state == .retired ? [] : bytes(32), state: state)
        }
        let use = KeyTable.Use(
            key: KeyID(bits: UInt32(word() >> 32)), round: UInt32(number(areExtreme ? 1 << 30 : 50)),
            author: node())
        let denied = Set(some(areExtreme ? KeyTable.maxDenied : 3) { $0.node() }).sorted()
        guard let table = KeyTable(keys: keys, use: use, denied: denied) else {
            preconditionFailure("the generator made an impossible table: \(keys) \(use) \(denied.count)")
        }
        return table
    }

    /// Every kind of frame, with every kind of message in it, once.
    mutating func frames() -> [Frame] {
        var frames: [Frame] = [
            .hello(
                record(), MemberTable.Root(high: word(), low: word()), keys: word(),
                ofYou: maybe { $0.rumour() },
                seenAt: maybe { Address($0.text($0.areExtreme ? 255 : 20)) }),
            .buckets((0..<256).map { _ in word() }),
            .entries(some(20) { $0.entry() }, wanted: some(256) { UInt8($0.number(256)) }),
            .keys(keyTable()),
        ]
        frames += messages().map { .packet($0, some(4) { $0.rumour() }) }
        frames += jobTableMessages().map(Frame.jobTable)
        frames += bodies().map { body in
            .job(JobMessage(job: job(), run: run(), term: term(), body: body))
        }
        frames += permitMessages().map(Frame.permits) + nameMessages().map(Frame.names)
        return frames + [.dialling(.dialBack), .dialling(.reached(at: Address("[fd00::7]:7480")))]
    }

    mutating func nameMessages() -> [NameMessage] {
        var record = NameRecord(name: "kelp", generation: Int(word() % 9), owner: "ada")
        record.versions = some(4) {
            NameVersion(
                job: JobID(high: $0.word(), low: 1), order: 1_800_000_001, due: 1_800_000_000,
                inputs: $0.word(), isScheduled: $0.flag(), wasComplete: $0.flag())
        }
        record.schedule = Schedule(
            salt: JobID(high: word(), low: 2), request: Digest(word(), 1, 2, 3), interval: 3600, anchor: -5,
            user: "bo", token: flag() ? nil : Digest(4, 5, 6, 7))
        record.schedule?.revision = 3
        record.schedule?.isPaused = flag()
        record.trigger = UpdateTrigger(number: 2, time: 7)
        record.check = UpdateCheck(order: 9, due: 8, trigger: 1, failures: 4, error: "no catalogue")
        (record.check.formerSuccess, record.check.goneCount, record.check.goneSum) = (5, 2, word())
        if !record.versions.isEmpty { record.versions[0].warning = "2 scenes are gone" }
        record.schedule?.changes.request = 1
        record.schedule?.changes.pause = 2
        record.schedule?.calendar = CalendarRule(minute: 390, zone: "Europe/Vienna", isMonthly: flag())
        let tombstone = NameRecord(name: "snow", isRemoved: true, owner: "")
        return [
            .summary(
                clock: 1_800_000_000, root: word(), answer: flag(), waits: flag() ? ["kelp": "slow"] : [:]),
            .digests(some(8) { $0.word() }),
            .records([record, tombstone]),
        ]
    }

    mutating func permitMessages() -> [PermitMessage] {
        let stamp = ReportStamp(
            start: StartID(bits: word()), sent: Instant(nanoseconds: Int64(bitPattern: word())))
        let requests = some(8) {
            PermitRequest(
                ticket: $0.counter(100_000), host: HostID(bits: UInt32($0.word() >> 32)), isRunning: $0.flag()
            )
        }
        return [.report(stamp, requests), .grant(stamp, tickets: requests.map(\.ticket))]
    }
}
