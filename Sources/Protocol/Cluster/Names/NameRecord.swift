// Every node stores a record for each name of a result. Records merge without conflicts, so any node may
// change one (Names.md). All times in them are seconds since 1970.

/// A job that was submitted under a name.
public struct NameVersion: Equatable, Sendable {
    public let job: JobID
    /// Orders the versions. It is the due time, or one more than the previous order if a clock was ahead.
    public var order: Int
    /// The time that `now` meant in its request.
    public var due: Int
    /// A hash of the request and of the files that it reads, or 0 if that is unknown.
    public var inputs: UInt64
    /// Whether a schedule made the job, and so may delete it.
    public var isScheduled: Bool
    /// Whether any node has seen the job complete.
    public var wasComplete: Bool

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
        NameVersion(
            job: job, order: max(order, other.order), due: min(due, other.due),
            inputs: inputs == other.inputs ? inputs : 0, isScheduled: isScheduled && other.isScheduled,
            wasComplete: wasComplete || other.wasComplete)
    }
}

/// The request that keeps a name current, and how often it is checked.
public struct Schedule: Equatable, Sendable {
    /// The allowed intervals in seconds.
    public static let intervals = 60...366 * 86_400

    /// Counts the changes. The higher revision wins.
    public var revision = 0
    /// The id of the first job of this request, from which the ids of the updates are derived.
    public var salt: JobID
    /// The request with its relative dates and its names of other results.
    public var request: Digest
    public var interval: Int
    /// One of the due times.
    public var anchor: Int
    public var isPaused = false
    /// The user whose jobs the updates are, and the hash of that user's token.
    public var user: String
    public var token: Digest?

    public init(salt: JobID, request: Digest, interval: Int, anchor: Int, user: String, token: Digest?) {
        self.salt = salt
        self.request = request
        self.interval = interval
        self.anchor = anchor
        self.user = user
        self.token = token
    }

    /// Returns the latest due time that is not after `time`.
    public func due(at time: Int) -> Int { time - ((time - anchor) % interval + interval) % interval }

    /// Returns the id of an update, which is the same on all nodes that make it.
    func jobID(due: Int, trigger: Int) -> JobID {
        let step = scrambled(scrambled(UInt64(truncatingIfNeeded: due)) ^ UInt64(trigger))
        return JobID(high: scrambled(salt.high ^ step), low: scrambled(salt.low &+ scrambled(step)))
    }

    /// Orders concurrent changes. A pause wins over another change.
    var rank: (Int, Int, UInt64) {
        let words = [salt.high, salt.low, request.words.0, token?.words.0 ?? 0]
        return (revision, isPaused ? 1 : 0, NameRecord.hash([interval, anchor], words, user))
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

    public init(order: Int = 0, due: Int = 0, trigger: Int = 0, failures: Int = 0, error: String = "") {
        self.order = order
        self.due = due
        self.trigger = trigger
        self.failures = failures
        self.error = error
    }

    /// Orders concurrent checks. A success wins over a failure.
    var rank: (Int, Int, Int, Int, String) { (order, trigger, -failures, due, error) }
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
        if let theirs = other.schedule, schedule.map({ $0.rank < theirs.rank }) ?? true {
            result.schedule = theirs
        }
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
        newest.order = max(version.due, (versions.first?.order ?? 0) + 1)
        versions = [newest] + versions.filter { $0.job != version.job }
    }

    /// Records the outcome of a check, which has failed if there is an error.
    mutating func noteCheck(due: Int, trigger: Int, error: String? = nil) {
        let earlierFailures = (check.due, check.trigger) == (due, trigger) ? check.failures : 0
        check = UpdateCheck(
            order: max(due, check.order + 1), due: due, trigger: trigger,
            failures: error == nil ? 0 : earlierFailures + 1,
            error: error?.cut(toBytes: UpdateCheck.errorLimit) ?? "")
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
        return Self.hash(numbers, words, "\(name) \(owner) \(check.error)")
    }

    fileprivate static func hash(_ numbers: [Int], _ words: [UInt64], _ text: String) -> UInt64 {
        let all = numbers.map { UInt64(truncatingIfNeeded: $0) } + words + text.utf8.map { UInt64($0) }
        return all.reduce(0) { scrambled($0 ^ $1) }
    }

    /// Whether the record is within the limits that a receiver accepts (Invariants.md, S11).
    public var isPlausible: Bool {
        var numbers = [
            generation, trigger.number, check.order, check.trigger, check.failures, schedule?.revision ?? 0,
        ]
        numbers += versions.map(\.order)
        let times = [trigger.time, check.due, schedule?.anchor ?? 0] + versions.map(\.due)
        return NamedToken.isName(name)
            && [owner, schedule?.user ?? ""].allSatisfy { $0.isEmpty || NamedToken.isName($0) }
            && numbers.allSatisfy((0..<ClusterTime.limit).contains)
            && times.allSatisfy(ClusterTime.isPlausible)
            && versions.count <= 2 * Self.maxVersions && check.error.utf8.count <= UpdateCheck.errorLimit
            && schedule.map { Schedule.intervals.contains($0.interval) } ?? true
            && (!isRemoved || schedule == nil && versions.isEmpty)
    }

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int { 420 + check.error.utf8.count + 56 * versions.count }
}
