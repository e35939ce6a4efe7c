/// When a job was submitted and ran, in seconds since 1970. People read these dates; nothing is decided by
/// them, because clocks may be wrong.
public struct JobDates: Hashable, Sendable {
    /// When the job was submitted.
    public var created: UInt32?
    /// The run to which `started` and `finished` refer.
    public var run: RunID
    public var started: UInt32?
    /// This is set only for a job recovered from disk. The end of other jobs is computed from their age.
    public var finished: UInt32?

    public init(created: UInt32?, run: RunID, started: UInt32? = nil, finished: UInt32? = nil) {
        self.created = created
        self.run = run
        self.started = started
        self.finished = finished
    }

    /// An upper estimate of the encoded size in bytes.
    static let encodedSize = 26

    /// Merges commutatively: the later run wins, and within a run the earlier date of each event.
    public static func merged(_ one: JobDates?, _ other: JobDates?) -> JobDates? {
        guard let one, let other, one != other else { return one ?? other }
        func earlier(_ a: UInt32?, _ b: UInt32?) -> UInt32? { [a, b].compactMap(\.self).min() }
        var dates = one.run > other.run ? one : other
        dates.created = earlier(one.created, other.created)
        if one.run == other.run {
            dates.started = earlier(one.started, other.started)
            dates.finished = earlier(one.finished, other.finished)
        }
        return dates
    }
}
