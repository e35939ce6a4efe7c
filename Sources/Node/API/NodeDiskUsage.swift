/// What takes the room on a node's disks, in bytes.
public struct NodeRoom: Codable, Equatable, Sendable {
    /// A job's mosaics on this node.
    public struct Job: Codable, Equatable, Sendable {
        public let job: String
        public var title: String
        public let bytes: Int

        package init(job: String, title: String, bytes: Int) {
            self.job = job
            self.title = title
            self.bytes = bytes
        }
    }

    /// Free where the mosaics lie.
    public let free: Int
    /// Finished mosaics, also those of jobs that are forgotten.
    public let mosaics: Int
    /// The jobs with the largest.
    public var largest: [Job]
    /// Results of tasks, of which the oldest go when they exceed `tasksLimit`.
    public let tasks: Int
    public let tasksLimit: Int
    /// What people added to the map.
    public let entries: Int
    /// Records of jobs and members.
    public let journal: Int

    package init(
        free: Int, mosaics: Int, largest: [Job], tasks: Int, tasksLimit: Int, entries: Int, journal: Int
    ) {
        self.free = free
        self.mosaics = mosaics
        self.largest = largest
        self.tasks = tasks
        self.tasksLimit = tasksLimit
        self.entries = entries
        self.journal = journal
    }
}
