/// The disk usage of a node by kind of data, in bytes.
public struct NodeDiskUsage: Codable, Equatable, Sendable {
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

    /// The free space on the disk that stores the mosaics.
    public let free: Int
    /// Finished mosaics, including those of jobs that are no longer listed.
    public let mosaics: Int
    /// The jobs with the largest mosaics.
    public var largest: [Job]
    /// Cached task results. The oldest are evicted when they exceed `tasksLimit`.
    public let tasks: Int
    public let tasksLimit: Int
    /// The map entries that users added, with their photos and overlays.
    public let entries: Int
    /// The journal, which is the node's database of jobs and members.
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
