/// The response of `GET /members/history`: the changes of the cluster that a node has seen since it started.
public struct ClusterHistory: Codable, Equatable, Sendable {
    /// One change of a member, or the takeover of a job.
    public struct Event: Codable, Equatable, Sendable {
        /// What happened to the member.
        public enum Kind: String, Codable, Sendable {
            case started, found, joined, restarted, returned, suspected, recovered, died, shutDown, left
            case draining, drainCancelled, takeover
        }

        /// The events of one process are numbered from 1.
        public let number: Int
        /// When the responding node noticed the event, in seconds since 1970.
        public let time: Double
        public let kind: Kind
        /// The id of the member that changed or took over.
        public let node: String
        /// The id of the job that was taken over.
        public let job: String?
        /// The event as a sentence.
        public let text: String

        package init(number: Int, time: Double, kind: Kind, node: String, job: String?, text: String) {
            self.number = number
            self.time = time
            self.kind = kind
            self.node = node
            self.job = job
            self.text = text
        }
    }

    /// The time of the responding node, in seconds since 1970.
    public let now: Double
    /// The latest events, oldest first.
    public let events: [Event]

    package init(now: Double, events: [Event]) {
        self.now = now
        self.events = events
    }
}
