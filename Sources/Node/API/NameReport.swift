/// The name of a result, with its versions and its schedule. All times are in RFC 3339.
public struct NameReport: Codable, Equatable, Sendable {
    /// What the name is doing. The first case that applies counts.
    public enum State: String, Codable, Sendable {
        /// The job of a new version is running.
        case updating
        /// An update is due, or a named input is being checked or updated.
        case checking
        /// The schedule is paused, or that of a named input.
        case paused
        case failed
        /// All versions were deleted.
        case empty
        case current
    }

    /// A job that was submitted under the name.
    public struct Version: Codable, Equatable, Sendable {
        public let jobID: String
        /// The time that `now` meant in its request.
        public let time: String
        public let state: String

        public init(jobID: String, time: String, state: String) {
            self.jobID = jobID
            self.time = time
            self.state = state
        }
    }

    public let name: String
    public let state: State
    /// The versions, the newest first.
    public let versions: [Version]
    public var owner: String?
    /// The newest complete version, and how long ago it ended.
    public var jobID: String?
    public var ageSeconds: Int?
    /// Says why the last update has failed, or which named input is not up to date.
    public var error: String?
    /// Says which scenes the current version has lost, or why a paused name is out of date.
    public var warning: String?
    /// The named input whose check or update this name waits for.
    public var waitsFor: String?
    /// Says which server or disk the running check waits for.
    public var wait: String?
    /// The interval, such as `1d`. It and the following fields are absent without a schedule.
    public var every: String?
    public var intervalSeconds: Int?
    public var paused: Bool?
    /// The last due time that was checked, the last whose check succeeded, and the next one.
    public var checked: String?
    public var succeeded: String?
    public var next: String?

    public init(name: String, state: State, versions: [Version]) {
        self.name = name
        self.state = state
        self.versions = versions
    }
}

/// The response of `GET /names`.
public struct NamesReport: Codable, Sendable {
    public let names: [NameReport]

    public init(names: [NameReport]) { self.names = names }
}
