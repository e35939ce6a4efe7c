// Every node stores a record for each name of a result. Records merge without conflicts, so any node may
// change one (Names.md). All times in them are seconds since 1970.

/// A job that was submitted under a name.
public struct NameVersion: Equatable, Sendable {
    /// The maximum size of `warning` in bytes.
    public static let warningLimit = 256

    public let job: JobID
    /// Orders the versions. It is the due time, or one more than the previous order if a clock was ahead.
    public var order: Int
    /// The time that `now` meant in its request.
    public var due: Int
    /// The digest of the snapshot of its inputs, or 0 if that is unknown.
    public var inputs: UInt64
    /// Whether a schedule made the job, and so may delete it.
    public var isScheduled: Bool
    /// Whether any node has seen the job complete.
    public var wasComplete: Bool
    /// Says which scenes of the version before it are gone. It is empty if none are.
    public var warning = ""

    public init(
        job: JobID, order: Int = 0, due: Int, inputs: UInt64, isScheduled: Bool, wasComplete: Bool = false
    ) {
        self.job = job
        self.order = order
        self.due = due
        self.inputs = inputs
        self.isScheduled = isScheduled
        self.wasComplete = wasComplete
    }

    /// Two nodes that saw different inputs cannot know which of them the job has read.
    func merged(with other: NameVersion) -> NameVersion {
        var result = NameVersion(
            job: job, order: max(order, other.order), due: min(due, other.due),
            inputs: inputs == other.inputs ? inputs : 0, isScheduled: isScheduled && other.isScheduled,
            wasComplete: wasComplete || other.wasComplete)
        result.warning = max(warning, other.warning)
        return result
    }
}

/// A user's request to update a name now.
public struct UpdateTrigger: Equatable, Sendable {
    /// Counts these requests, and is 0 before the first.
    public var number: Int
    public var time: Int

    public init(number: Int = 0, time: Int = 0) {
        self.number = number
        self.time = time
    }
}

/// The outcome of a schedule's last search for changes.
public struct UpdateCheck: Equatable, Sendable {
    /// The maximum size of `error` in bytes.
    public static let errorLimit = 1024

    /// Orders the checks, as `NameVersion.order` orders versions.
    public var order: Int
    public var due: Int
    /// The number of the last trigger that was handled.
    public var trigger: Int
    /// The number of failed attempts for this due time, and the last error.
    public var failures: Int
    public var error: String
    /// After a failure, the due time of the last successful check, or 0 if that is unknown.
    public var formerSuccess = 0
    /// If an update is held back, the number of scenes that are gone, and the sum of their hashes.
    public var goneCount = 0
    public var goneSum: UInt64 = 0

    public init(order: Int = 0, due: Int = 0, trigger: Int = 0, failures: Int = 0, error: String = "") {
        self.order = order
        self.due = due
        self.trigger = trigger
        self.failures = failures
        self.error = error
    }

    /// The due time of the last successful check, or nil if that is unknown.
    public var lastSuccess: Int? { failures == 0 ? due : formerSuccess == 0 ? nil : formerSuccess }

    /// Orders concurrent checks. A success wins over a failure.
    var rank: (Int, Int, Int, Int, String, UInt64) { (order, trigger, -failures, due, error, detailsHash) }

    /// A hash of the fields that release 0.7.0 drops, which is 0 without them.
    var detailsHash: UInt64 {
        formerSuccess == 0 && goneCount == 0 ? 0 : NameRecord.hash([formerSuccess, goneCount], [goneSum], "")
    }
}

/// A name with its versions and its schedule, or the tombstone of a removed name.
public struct NameRecord: Equatable, Sendable {
    /// A record lists this many complete versions, and as many others.
    public static let maxVersions = 16

    public let name: String
    /// Counts how often the name was removed before.
    public let generation: Int
    public let isRemoved: Bool
    public let owner: String
    /// The versions, the newest first.
    public var versions: [NameVersion] = []
    public var schedule: Schedule?
    public var trigger = UpdateTrigger()
    public var check = UpdateCheck()

    public init(name: String, generation: Int = 0, isRemoved: Bool = false, owner: String) {
        self.name = name
        self.generation = generation
        self.isRemoved = isRemoved
        self.owner = owner
    }

    /// Merges two records of one name. A later generation wins over a removal, and a removal over any change.
    /// If two users took the name on both sides of a split, the first in the alphabet keeps it.
    func merged(with other: NameRecord) -> NameRecord {
        guard !outranks(other), !other.outranks(self) else { return outranks(other) ? self : other }
        var result = self
        if let theirs = other.schedule { result.schedule = schedule?.merged(with: theirs) ?? theirs }
        if (trigger.number, trigger.time) < (other.trigger.number, other.trigger.time) {
            result.trigger = other.trigger
        }
        if check.rank < other.check.rank { result.check = other.check }
        let all = Dictionary((versions + other.versions).map { ($0.job, $0) }) { $0.merged(with: $1) }
        result.versions = Array(all.values)
        result.sortVersions()
        return result
    }

    private func outranks(_ other: NameRecord) -> Bool {
        (generation, isRemoved ? 1 : 0, other.owner) > (other.generation, other.isRemoved ? 1 : 0, owner)
    }

    /// Returns whether this record has the user's change that led to `other`, or a later one.
    public func includes(_ other: NameRecord) -> Bool {
        outranks(other)
            || !other.outranks(self) && schedule?.revision ?? 0 >= other.schedule?.revision ?? 0
                && trigger.number >= other.trigger.number
                && versions.first?.order ?? 0 >= other.versions.first?.order ?? 0
    }

    /// Makes a job the newest version.
    mutating func add(_ version: NameVersion) {
        guard versions.first?.job != version.job else { return }
        var newest = versions.first { $0.job == version.job } ?? version
        newest.warning = max(newest.warning, version.warning)
        newest.order = max(version.due, (versions.first?.order ?? 0) + 1)
        versions = [newest] + versions.filter { $0.job != version.job }
    }

    /// Records the outcome of a check, which has failed if there is an error.
    mutating func noteCheck(due: Int, trigger: Int, error: String? = nil, gone: [UInt64] = []) {
        let success = check.lastSuccess ?? 0
        let earlierFailures = (check.due, check.trigger) == (due, trigger) ? check.failures : 0
        check = UpdateCheck(
            order: max(due, check.order + 1), due: due, trigger: trigger,
            failures: error == nil ? 0 : earlierFailures + 1,
            error: error?.cut(toBytes: UpdateCheck.errorLimit) ?? "")
        guard error != nil else { return }
        (check.formerSuccess, check.goneCount, check.goneSum) = (success, gone.count, gone.reduce(0, &+))
    }

    /// Marks the complete versions, and drops deleted jobs and the oldest. Failures never displace a result.
    mutating func tidy(by jobs: JobTable) {
        var counts = [true: 0, false: 0]
        versions = versions.compactMap { version in
            let header = jobs[version.job]
            guard header?.isDeleted != true else { return nil }
            var version = version
            version.wasComplete = version.wasComplete || header?.isComplete == true
            counts[version.wasComplete, default: 0] += 1
            return counts[version.wasComplete, default: 0] <= Self.maxVersions ? version : nil
        }
    }

    private mutating func sortVersions() { versions.sort { ($0.order, $0.job) > ($1.order, $1.job) } }

    /// The newest complete version, to which the name points.
    public var current: NameVersion? { versions.first(where: \.wasComplete) }

    /// A hash of all fields, by which nodes compare their records.
    public var digest: UInt64 {
        let (revision, pause, rest) = schedule?.rank ?? (0, 0, 0)
        var numbers = [generation, isRemoved ? 1 : 0, revision, pause, trigger.number, trigger.time]
        numbers += [check.order, check.due, check.trigger, check.failures]
        var words = [rest]
        for version in versions {
            numbers += [version.order, version.due, version.isScheduled ? 1 : 0, version.wasComplete ? 1 : 0]
            words += [version.job.high, version.job.low, version.inputs]
        }
        // The fields that release 0.7.0 drops count only if they are set, so that it has the same digests.
        let changes = schedule?.changes.all ?? []
        if changes.contains(where: { $0 > 0 }) { numbers += changes }
        words += [schedule?.calendarHash ?? 0, check.detailsHash].filter { $0 != 0 }
        words += versions.filter { !$0.warning.isEmpty }.map { Self.hash([], [$0.job.low], $0.warning) }
        return Self.hash(numbers, words, "\(name) \(owner) \(check.error)")
    }

    static func hash(_ numbers: [Int], _ words: [UInt64], _ text: String) -> UInt64 {
        let all = numbers.map { UInt64(truncatingIfNeeded: $0) } + words + text.utf8.map { UInt64($0) }
        return all.reduce(0) { scrambled($0 ^ $1) }
    }

    /// Whether the record is within the limits that a receiver accepts (Invariants.md, S11).
    public var isPlausible: Bool {
        var numbers = [
            generation, trigger.number, check.order, check.trigger, check.failures, check.goneCount,
        ]
        numbers += versions.map(\.order)
        let times = [trigger.time, check.due, check.formerSuccess] + versions.map(\.due)
        return NamedToken.isName(name) && (owner.isEmpty || NamedToken.isName(owner))
            && numbers.allSatisfy((0..<ClusterTime.limit).contains)
            && times.allSatisfy(ClusterTime.isPlausible)
            && versions.count <= 2 * Self.maxVersions && check.error.utf8.count <= UpdateCheck.errorLimit
            && versions.allSatisfy { $0.warning.utf8.count <= NameVersion.warningLimit }
            && schedule?.isPlausible != false
            && (!isRemoved || schedule == nil && versions.isEmpty)
    }

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int { versions.reduce(560 + check.error.utf8.count) { $0 + 60 + $1.warning.utf8.count } }
}
