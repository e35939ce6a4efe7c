/// The times of a job in seconds since 1970. A time is nil if no running node knows it.
public struct JobTimes: Equatable, Sendable {
    /// The time of submission.
    public var created: Double?
    /// The start of the last run.
    public var started: Double?
    /// The end of the last run.
    public var finished: Double?
}
