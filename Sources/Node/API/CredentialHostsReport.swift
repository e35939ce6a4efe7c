/// The servers to which a node sends its HTTP credentials.
public struct CredentialHostsReport: Codable, Equatable, Sendable {
    /// The hosts in the settings of the node that answers.
    public let settings: [String]
    /// The hosts that jobs have named, which all nodes share.
    public let jobs: [String]

    package init(settings: [String], jobs: [String]) {
        self.settings = settings
        self.jobs = jobs
    }
}
