/// Ties the due times of a schedule to the calendar of a time zone.
public struct CalendarRule: Equatable, Sendable {
    /// The time of day, in minutes after midnight.
    public let minute: Int
    /// The IANA name of the time zone, such as `Europe/Vienna`.
    public let zone: String
    /// Whether the schedule is due on the first day of each month, and not at its interval.
    public let isMonthly: Bool

    public init(minute: Int, zone: String, isMonthly: Bool) {
        self.minute = minute
        self.zone = zone
        self.isMonthly = isMonthly
    }
}

/// The request that keeps a name current, and how often it is checked.
public struct Schedule: Equatable, Sendable {
    /// The allowed intervals in seconds.
    public static let intervals = 60...366 * 86_400

    /// Counts the changes of each part of a schedule. The parts merge separately.
    public struct Changes: Equatable, Sendable {
        public var request = 0, token = 0, timing = 0, pause = 0

        public init() {}

        var all: [Int] { [request, token, timing, pause] }
    }

    /// Counts all changes. Those that `changes` lacks were made or relayed by release 0.7.0.
    public var revision = 0
    public var changes = Changes()
    /// The id of the first job of this request, from which the ids of the updates are derived.
    public var salt: JobID
    /// The request with its relative dates and its names of other results.
    public var request: Digest
    /// With a calendar, this is whole days. Release 0.7.0 knows only the interval and the anchor.
    public var interval: Int
    /// One of the due times, or a time on a day that has one.
    public var anchor: Int
    public var calendar: CalendarRule?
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

    /// Returns the latest due time that is not after `time` and the next one, without regard to the calendar.
    public func period(at time: Int) -> Range<Int> {
        let last = time - ((time - anchor) % interval + interval) % interval
        return last..<last + interval
    }

    /// Returns the id of an update, which is the same on all nodes that make it.
    ///
    /// - Parameter check: the order of the last check if a due time may need a second job, and otherwise 0.
    func jobID(due: Int, trigger: Int, check: Int = 0) -> JobID {
        let step = scrambled(scrambled(UInt64(truncatingIfNeeded: due)) ^ UInt64(trigger))
        let low = scrambled(salt.low &+ scrambled(step))
        return JobID(high: scrambled(salt.high ^ step) &+ UInt64(check), low: low)
    }

    /// Returns whether a version was made from this request, and not from one that it has replaced.
    func hasMade(_ version: NameVersion, triggers: Int) -> Bool {
        let numbers = [0] + Array(max(0, triggers - 1000)...triggers)
        return version.job == salt
            || numbers.contains { jobID(due: version.due, trigger: $0).low == version.job.low }
    }

    /// Counts a change of one part.
    mutating func note(_ part: WritableKeyPath<Changes, Int>) {
        changes[keyPath: part] += 1
        revision += 1
    }

    /// Takes each part from the schedule that has changed it more often. In a tie, a pause wins.
    func merged(with other: Schedule) -> Schedule {
        // Nobody knows which parts release 0.7.0 has changed, so the whole schedule wins then.
        guard base == other.base else {
            return (rank == other.rank ? other.base < base : rank < other.rank) ? other : self
        }
        var result = requestRank < other.requestRank ? other : self
        let timing = timingRank < other.timingRank ? other : self
        (result.interval, result.anchor, result.calendar) = (timing.interval, timing.anchor, timing.calendar)
        result.changes.timing = timing.changes.timing
        let pause = pauseRank < other.pauseRank ? other : self
        (result.isPaused, result.changes.pause) = (pause.isPaused, pause.changes.pause)
        result.revision = base + result.changes.all.reduce(0, +)
        return result
    }

    private var base: Int { revision - changes.all.reduce(0, +) }

    private var requestRank: (Int, UInt64, Int, UInt64) {
        let request = NameRecord.hash([], [salt.high, salt.low, request.words.0], user)
        return (changes.request, request, changes.token, token?.words.0 ?? 0)
    }

    private var timingRank: (Int, Int, Int, UInt64) { (changes.timing, interval, anchor, calendarHash) }

    private var pauseRank: (Int, Int) { (changes.pause, isPaused ? 1 : 0) }

    /// Orders whole schedules as release 0.7.0 does.
    var rank: (Int, Int, UInt64) {
        let words = [salt.high, salt.low, request.words.0, token?.words.0 ?? 0]
        return (revision, isPaused ? 1 : 0, NameRecord.hash([interval, anchor], words, user))
    }

    var calendarHash: UInt64 {
        calendar.map { NameRecord.hash([$0.minute, $0.isMonthly ? 1 : 0], [], $0.zone) } ?? 0
    }

    var isPlausible: Bool {
        (changes.all + [revision]).allSatisfy((0..<ClusterTime.limit).contains) && base >= 0
            && Self.intervals.contains(interval) && ClusterTime.isPlausible(anchor)
            && (user.isEmpty || NamedToken.isName(user))
            && calendar.map { (0..<1440).contains($0.minute) && $0.zone.utf8.count <= 64 } ?? true
    }
}
