import Cluster

// Formats and parses faults for `arbutus simulate --extra`. A fault is a name and its arguments, separated by
// slashes, with times in ms: `crash/3` crashes machine 3, and `stall/0/1500` pauses machine 0 for 1.5 s.

extension ScheduledFault {
    /// The time in milliseconds and the fault, such as `13000/crash/0`.
    var text: String { "\(at.text)/\(fault.text)" }

    /// Parses the format of `text`, or returns nil if it is invalid.
    init?(text: String) {
        let tokens = text.split(separator: "/").map(String.init)
        guard tokens.count >= 2, let at = Span(text: tokens[0]),
            let fault = Fault(tokens: Array(tokens[1...]))
        else { return nil }
        self.init(at: at, fault)
    }
}

extension Span {
    /// The duration in milliseconds, exact to the nanosecond.
    fileprivate var text: String {
        nanoseconds % 1_000_000 == 0 ? "\(nanoseconds / 1_000_000)" : "\(Double(nanoseconds) / 1e6)"
    }

    fileprivate init?(text: String) {
        guard let milliseconds = Double(text), (0...1e9).contains(milliseconds) else { return nil }
        self.init(nanoseconds: Int64((milliseconds * 1e6).rounded()))
    }
}

extension Fault {
    /// The fault's name and arguments, separated by slashes.
    var text: String { tokens.joined(separator: "/") }

    private var tokens: [String] {
        switch self {
        case .network(let c):
            ["network", c.latency.text, c.jitter.text, "\(c.loss)", "\(c.duplicates)", "\(c.reordered)"]
                + ["\(c.replayed)"]
        case .crash(let index): ["crash", "\(index)"]
        case .kill(let index): ["kill", "\(index)"]
        case .killAfterEffects(let index, let count): ["killAfterEffects", "\(index)", "\(count)"]
        case .start(let index): ["start", "\(index)"]
        case .farewell(let index, let farewell): ["farewell", "\(index)", farewell == .left ? "1" : "0"]
        case .stall(let index, let span): ["stall", "\(index)", span.text]
        case .starve(let index, let times): ["starve", "\(index)", "\(times)"]
        case .partition(let groups): ["partition"] + groups.map { "\($0)" }
        case .oneWay(let index, let mute, let deaf):
            ["oneWay", "\(index)", mute ? "1" : "0", deaf ? "1" : "0"]
        case .block(let index, let udp, let tcp): ["block", "\(index)", udp ? "1" : "0", tcp ? "1" : "0"]
        case .topology(let fault): fault.tokens
        case .clone(let index): ["clone", "\(index)"]
        case .move(let index): ["move", "\(index)"]
        case .newKey(let index): ["newKey", "\(index)"]
        case .takeSnapshot(let index): ["takeImage", "\(index)"]
        case .rollBack(let index): ["rollBack", "\(index)"]
        case .diskFull(let index, let full): ["diskFull", "\(index)", full ? "1" : "0"]
        case .diskFault(let index, let folder, let fault):
            ["disk", "\(index)", folder.rawValue, fault?.rawValue ?? "healed"]
        case .drift(let index, let share): ["drift", "\(index)", "\(share)"]
        case .keys(let index, .install(let key, _)): ["install", "\(index)", "\(key.bits)"]
        case .keys(let index, .use(let key)): ["use", "\(index)", "\(key.bits)"]
        case .keys(let index, .retire(let key, let forced)):
            ["retire", "\(index)", "\(key.bits)", forced ? "1" : "0"]
        case .keys(_, .issue), .keys(_, .revoke), .keys(_, .addHosts), .keys(_, .removeHost):
            preconditionFailure("no schedule has tokens or hosts")
        case .keys(let index, .deny): ["deny", "\(index)", "\(index)", "0"]
        case .deny(let index, let by, let key): ["deny", "\(index)", "\(by)", "\(key.bits)"]
        case .hostile(let index, let seed): ["hostile", "\(index)", "\(seed)"]
        default: jobFaultTokens
        }
    }

    private var jobFaultTokens: [String] {
        switch self {
        case .hostileJobs(let index, let seed): ["hostileJobs", "\(index)", "\(seed)"]
        case .flood(let index, let seed): ["flood", "\(index)", "\(seed)"]
        case .suspend(let index, let span): ["suspend", "\(index)", span.text]
        case .clock(let index, let ahead): ["clock", "\(index)", ahead.text]
        case .slow(let index, let factor): ["slow", "\(index)", "\(factor)"]
        case .engine(let index, let engine): ["engine", "\(index)", "\(engine)"]
        case .release(let index, let release): ["release", "\(index)", "\(release)"]
        case .messageFault(let kind, let fault): ["spoil", kind.rawValue, fault?.rawValue ?? "healed"]
        case .taskFault(let job, let task, let fault): ["trouble", "\(job)", "\(task)"] + fault.tokens
        case .killRole(let job, let role, let crash, let back):
            ["endBearer", "\(job)", role.rawValue, crash ? "1" : "0", back.text]
        case .crashReplicaNodes(let job, let pick, let gap, let back):
            ["endHolders", "\(job)", "\(pick)", gap.text, back.text]
        case .hideResult(let job, let pick, let back): ["hideResult", "\(job)", "\(pick)", back.text]
        case .ask(let job, let index, let kind): ["ask", "\(job)", "\(index)", "\(kind.rawValue)"]
        case .askDuringAssembly(let job, let index, let kind, let after):
            ["ambush", "\(job)", "\(index)", "\(kind.rawValue)", after.text]
        case .submitAgain(let job, let index): ["submitAgain", "\(job)", "\(index)"]
        case .delete(let job, let index): ["delete", "\(job)", "\(index)"]
        case .drain(let index, let isReplaced): ["drain", "\(index)", isReplaced ? "1" : "0"]
        case .undrain(let index): ["undrain", "\(index)"]
        case .replace(let index): ["replace", "\(index)"]
        case .remove(let index, let by): ["remove", "\(index)", "\(by)"]
        case .days(let days): ["days", "\(days)"]
        case .hiddenDamage(let job, let pick): ["hiddenDamage", "\(job)", "\(pick)"]
        case .damage(let job, let index): ["damage", "\(job)", "\(index)"]
        default: preconditionFailure("\(self) has no words")
        }
    }

    fileprivate init?(tokens: [String]) {
        guard let name = tokens.first, tokens.count <= 5001 else { return nil }
        // A partition has one token for each of up to 5000 machines. Invalid tokens become group -9.
        let numbers = tokens.dropFirst().map { Int($0) ?? -9 }
        if name == "partition" {
            self = .partition(numbers)
            return
        }
        let parser = FaultParser(name: name, tokens: Array(tokens.dropFirst()))
        guard
            let fault = parser.process ?? parser.machine ?? parser.work ?? parser.topology.map(Fault.topology)
        else { return nil }
        self = fault
    }
}

/// Parses the name and arguments of one fault.
private struct FaultParser {
    let name: String
    let tokens: [String]

    private func number(_ at: Int) -> Int? { at < tokens.count ? Int(tokens[at]) : nil }
    private func machineIndex(_ at: Int) -> Int? { number(at).flatMap { $0 < 0 ? nil : $0 } }
    private func real(_ at: Int) -> Double? { at < tokens.count ? Double(tokens[at]) : nil }
    private func bits(_ at: Int) -> UInt64? { at < tokens.count ? UInt64(tokens[at]) : nil }
    private func flag(_ at: Int) -> Bool { number(at) == 1 }
    private func span(_ at: Int) -> Span? { at < tokens.count ? Span(text: tokens[at]) : nil }
    private func key(_ at: Int) -> KeyID { KeyID(bits: UInt32(truncatingIfNeeded: number(at) ?? 0)) }
    private func secret(_ key: KeyID) -> [UInt8] { [UInt8(truncatingIfNeeded: key.bits)] }

    /// The fault, if it takes a machine index and at most one more number.
    var process: Fault? {
        guard let index = number(0), index >= 0 else { return nil }
        switch name {
        case "crash": return .crash(index)
        case "kill": return .kill(index)
        case "killAfterEffects": return number(1).map { .killAfterEffects(index, $0) }
        case "start": return .start(index)
        case "farewell": return .farewell(index, flag(1) ? .left : .restarting)
        case "stall": return span(1).map { .stall(index, $0) }
        case "starve": return real(1).map { .starve(index, $0) }
        case "clone": return .clone(index)
        case "move": return .move(index)
        case "newKey": return .newKey(index)
        case "takeImage": return .takeSnapshot(index)
        case "rollBack": return .rollBack(index)
        case "suspend": return span(1).map { .suspend(index, $0) }
        case "clock": return span(1).map { .clock(index, $0) }
        case "slow": return real(1).map { .slow(index, $0) }
        case "engine": return number(1).map { .engine(index, $0) }
        case "drain": return .drain(index, isReplaced: flag(1))
        case "days": return .days(index)
        case "undrain": return .undrain(index)
        case "replace": return .replace(index)
        case "remove": return machineIndex(1).map { .remove(index, by: $0) }
        case "release": return number(1).map { .release(index, $0) }
        default: return nil
        }
    }

    /// The fault, if it concerns a machine's network, disk, clock, keys or hostile peers.
    var machine: Fault? {
        if name == "network", tokens.count == 6, let latency = span(0), let jitter = span(1),
            let loss = real(2),
            let duplicates = real(3), let reordered = real(4), let replayed = real(5)
        {
            var conditions = NetworkConditions()
            conditions.latency = latency
            conditions.jitter = jitter
            conditions.loss = loss
            conditions.duplicates = duplicates
            conditions.reordered = reordered
            conditions.replayed = replayed
            return .network(conditions)
        }
        guard let index = number(0), index >= 0 else { return nil }
        switch name {
        case "oneWay": return .oneWay(index, mute: flag(1), deaf: flag(2))
        case "block": return .block(index, udp: flag(1), tcp: flag(2))
        case "diskFull": return .diskFull(index, flag(1))
        case "disk" where tokens.count == 3:
            return DiskFolder(rawValue: tokens[1]).map {
                .diskFault(index, $0, DiskFault(rawValue: tokens[2]))
            }
        case "drift": return real(1).map { .drift(index, $0) }
        case "install": return .keys(index, .install(key(1), secret: secret(key(1))))
        case "use": return .keys(index, .use(key(1)))
        case "retire": return .keys(index, .retire(key(1), forced: flag(2)))
        case "deny": return machineIndex(1).map { .deny(index, by: $0, key(2)) }
        case "hostile": return bits(1).map { .hostile(index, seed: $0) }
        case "hostileJobs": return bits(1).map { .hostileJobs(index, seed: $0) }
        case "flood": return bits(1).map { .flood(index, seed: $0) }
        default: return nil
        }
    }

    /// The fault, if it concerns which machines can connect. Examples are `firewall/3/stateful`,
    /// `firewall/3/nat`, `path/0/2/cut`, `path/0/2/dropsLargePackets` and `newAddress/2`.
    /// `slowLink/40/1250000/4/5` puts machines 4 and 5 behind a link with a round trip of 40 ms and
    /// 1,250,000 bytes per second. `path/0/2/healed` and `slowLink/healed` end such faults.
    var topology: TopologyFault? {
        let isHealed = tokens.last == "healed"
        switch name {
        case "firewall" where tokens.count == 2:
            let firewall = Firewall(rawValue: tokens[1])
            guard let index = machineIndex(0), firewall != nil || isHealed else { return nil }
            return .firewall(index, firewall)
        case "path" where tokens.count == 3:
            let fault = PathFault(rawValue: tokens[2])
            guard let one = machineIndex(0), let other = machineIndex(1), one != other,
                fault != nil || isHealed
            else { return nil }
            return .path(one, other, fault)
        case "slowLink" where tokens == ["healed"]: return .slowLink(nil)
        case "slowLink":
            let far = tokens.indices.dropFirst(2).compactMap(machineIndex)
            guard let roundTrip = span(0), let rate = number(1), rate >= 1000, !far.isEmpty,
                far.count == tokens.count - 2
            else { return nil }
            return .slowLink(SlowLink(far: far, roundTrip: roundTrip, bytesPerSecond: rate))
        case "newAddress": return machineIndex(0).map { .newAddress($0) }
        default: return nil
        }
    }

    /// The fault, if it concerns jobs or messages.
    var work: Fault? {
        if name == "spoil", tokens.count == 2, let kind = MessageKind(rawValue: tokens[0]) {
            return .messageFault(kind, MessageFault(rawValue: tokens[1]))
        }
        guard let job = number(0) else { return nil }
        let request = number(2).flatMap { UserRequest(rawValue: UInt8(truncatingIfNeeded: $0)) }
        switch name {
        case "trouble":
            guard let task = number(1), tokens.count == 4 else { return nil }
            return TaskFault(name: tokens[2], tokens[3]).map { .taskFault(job: job, task: task, $0) }
        case "endBearer":
            guard tokens.count == 4, let role = JobRole(rawValue: tokens[1]), let back = span(3) else {
                return nil
            }
            return .killRole(job: job, role, crash: flag(2), back: back)
        case "endHolders":
            guard let pick = bits(1), let gap = span(2), let back = span(3) else { return nil }
            return .crashReplicaNodes(job: job, pick: pick, gap: gap, back: back)
        case "hideResult":
            guard let pick = bits(1), let back = span(2) else { return nil }
            return .hideResult(job: job, pick: pick, back: back)
        case "ask":
            guard let index = machineIndex(1), let request else { return nil }
            return .ask(job: job, index, request)
        case "ambush":
            guard let index = machineIndex(1), let request, let after = span(3) else { return nil }
            return .askDuringAssembly(job: job, index, request, after: after)
        case "submitAgain": return machineIndex(1).map { .submitAgain(job: job, $0) }
        case "hiddenDamage": return bits(1).map { .hiddenDamage(job: job, pick: $0) }
        case "damage": return machineIndex(1).map { .damage(job: job, $0) }
        case "delete": return machineIndex(1).map { .delete(job: job, $0) }
        default: return nil
        }
    }
}

extension TopologyFault {
    fileprivate var tokens: [String] {
        switch self {
        case .firewall(let index, let firewall): ["firewall", "\(index)", firewall?.rawValue ?? "healed"]
        case .path(let one, let other, let fault):
            ["path", "\(one)", "\(other)", fault?.rawValue ?? "healed"]
        case .slowLink(let link?):
            ["slowLink", link.roundTrip.text, "\(link.bytesPerSecond)"] + link.far.map { "\($0)" }
        case .slowLink(nil): ["slowLink", "healed"]
        case .newAddress(let index): ["newAddress", "\(index)"]
        }
    }
}

extension TaskFault {
    fileprivate var tokens: [String] {
        switch self {
        case .hangs(let times): ["hangs", "\(times)"]
        case .isPoison: ["isPoison", "0"]
        case .failsOn(let index): ["failsOn", "\(index)"]
        case .crashes(let times): ["crashes", "\(times)"]
        case .corruptsBlob(let times): ["rots", "\(times)"]
        case .lacksInput(let until): ["lacksInput", until.text]
        case .blocks(let until): ["blocks", until.text]
        case .killsPlanning(let times): ["killsPlanning", "\(times)"]
        case .killsAssembly(let times): ["killsAssembly", "\(times)"]
        }
    }

    fileprivate init?(name: String, _ number: String) {
        if ["lacksInput", "blocks"].contains(name), let until = Span(text: number) {
            self = name == "blocks" ? .blocks(until: until) : .lacksInput(until: until)
            return
        }
        guard let count = Int(number) else { return nil }
        switch name {
        case "hangs": self = .hangs(count)
        case "isPoison": self = .isPoison
        case "failsOn": self = .failsOn(count)
        case "crashes": self = .crashes(count)
        case "rots": self = .corruptsBlob(count)
        case "killsPlanning": self = .killsPlanning(count)
        case "killsAssembly": self = .killsAssembly(count)
        default: return nil
        }
    }
}

extension Fault {
    /// The highest machine index in the fault, or -1 if it names no machine.
    var highestMachine: Int {
        switch self {
        case .crash(let index), .kill(let index), .killAfterEffects(let index, _), .start(let index),
            .farewell(let index, _), .stall(let index, _), .starve(let index, _), .oneWay(let index, _, _),
            .block(let index, _, _),
            .clone(let index), .move(let index), .newKey(let index), .takeSnapshot(let index),
            .rollBack(let index), .diskFull(let index, _), .diskFault(let index, _, _), .drift(let index, _),
            .keys(let index, _),
            .hostile(let index, _), .hostileJobs(let index, _), .flood(let index, _), .suspend(let index, _),
            .clock(let index, _), .slow(let index, _), .engine(let index, _), .release(let index, _),
            .ask(_, let index, _), .askDuringAssembly(_, let index, _, _), .submitAgain(_, let index),
            .damage(_, let index), .delete(_, let index), .drain(let index, _), .undrain(let index),
            .replace(let index):
            index
        case .deny(let index, let by, _), .remove(let index, let by): max(index, by)
        case .topology(let fault): fault.highestMachine
        case .network, .partition, .messageFault, .taskFault, .killRole, .crashReplicaNodes, .hideResult,
            .days, .hiddenDamage:
            -1
        }
    }
}
