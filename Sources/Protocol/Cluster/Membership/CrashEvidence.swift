/// What the members' records say about inputs that may crash a node (Inquiries.md, Crashes).
public struct CrashEvidence: Equatable, Sendable {
    /// One death may be chance.
    public static let deathsBeforeIsolation: UInt8 = 2

    /// The hashes of the inputs that are only read in child processes.
    public var suspects: Set<UInt32> = []
    /// The processes that have vanished, and cannot yet say what they were reading.
    public var unexplained: Set<StartID> = []

    public init() {}
}

extension Membership {
    /// Sums up the marks of all members, including those that are down.
    public var crashEvidence: CrashEvidence {
        var evidence = CrashEvidence()
        let members = expectedMembers
        var deaths: [UInt32: Int] = [:]
        for engine in [engine] + members.map(\.record.claim.engine) {
            for mark in engine?.crashes ?? [] { deaths[mark.inputs, default: 0] += Int(mark.deaths) }
        }
        evidence.suspects = Set(deaths.filter { $1 >= CrashEvidence.deathsBeforeIsolation }.keys)
        for (record, status) in members
        where status != .alive && status != .left && table[record.id]?.hasShutDown != true {
            evidence.unexplained.insert(record.start)
        }
        return evidence
    }

    mutating func announce(_ crashes: [CrashMark]) {
        guard engine != nil, engine?.crashes != crashes else { return }
        engine?.crashes = crashes
        raiseIncarnation(above: version.incarnation)
    }
}
