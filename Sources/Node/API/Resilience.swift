/// The answer to "can I lose a node now?" in the response of `GET /members`.
public struct Resilience: Codable, Equatable, Sendable {
    /// Whether the running jobs and the finished results survive the failure of any one node.
    public let canLoseNode: Bool
    /// The answer and its reason, in full sentences.
    public let text: String

    package init(canLoseNode: Bool, text: String) {
        self.canLoseNode = canLoseNode
        self.text = text
    }
}

/// What one member coordinates and stores. Each sheet and each partition of a series counts as a result.
public struct Responsibilities: Codable, Equatable, Sendable {
    /// A running job.
    public struct Job: Codable, Equatable, Sendable {
        public let job: String
        public let title: String

        package init(job: String, title: String) {
            self.job = job
            self.title = title
        }
    }

    /// The first five of the running jobs that the member coordinates.
    public var jobs: [Job] = []
    /// The number of running jobs that the member coordinates.
    public var coordinates = 0
    /// The number of running jobs whose record the member stores, so that it can take them over.
    public var recordReplicas = 0
    /// The number of finished results of which the member stores a replica.
    public var resultReplicas = 0
    /// The number of running jobs that no other live node could continue.
    public var jobsAtRisk = 0
    /// The number of finished results that no other live node stores.
    public var resultsAtRisk = 0
    /// The number of finished results of the member that no live node can serve; nil from releases up to
    /// 0.6.0.
    public var resultsOffline: Int?

    package init() {}
}
