/// When a job began and ended, in seconds since 1970. What no running node remembers is nil.
public struct JobTimes: Equatable, Sendable {
    /// The job was submitted.
    public var created: Double?
    /// The last run began.
    public var started: Double?
    /// The last run ended.
    public var finished: Double?
}
