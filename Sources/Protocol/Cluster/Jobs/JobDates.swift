/// When a job was submitted and ran, in seconds since 1970. People read these dates; nothing is decided by
/// them, because clocks may be wrong.
public struct JobDates: Hashable, Sendable {
    /// The job was submitted.
    public var created: UInt32?
    /// The run of which `started` and `finished` speak.
    public var run: RunID
    public var started: UInt32?
    /// Only a job that was found again on a disk has it. The end of others follows from their age.
    public var finished: UInt32?

    public init(created: UInt32?, run: RunID, started: UInt32? = nil, finished: UInt32? = nil) {
        (self.created, self.run, self.started, self.finished) = (created, run, started, finished)
    }

    /// Bytes on the wire, counted generously.
    static let encodedSize = 26

    /// The dates of the later run, and of two for one event the earlier. The order does not matter.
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
