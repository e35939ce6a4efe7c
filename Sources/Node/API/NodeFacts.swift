/// The statistics that a node reports about itself: load, memory and work. They are only displayed, and
/// affect no decision.
public struct NodeFacts: Codable, Equatable, Sendable {
    /// Counts the tasks that one node (the thief) took from another (the victim) by work stealing.
    public struct Steals: Codable, Equatable, Sendable {
        public let victim: String
        public let thief: String
        public let count: Int

        package init(victim: String, thief: String, count: Int) {
            self.victim = victim
            self.thief = thief
            self.count = count
        }
    }

    /// The use of the CPU and the network over the last minutes. The lists have the latest sample last.
    public struct Activity: Codable, Equatable, Sendable {
        /// The seconds between two samples.
        public let interval: Double
        /// The number of cores that the process kept busy.
        public var cpu: [Double] = []
        /// The bytes per second that came from other nodes and from servers with scenes.
        public var received: [Int] = []
        /// The bytes per second that went to other nodes.
        public var sent: [Int] = []

        package init(interval: Double) { self.interval = interval }
    }

    /// A path or a host that has not answered a read for ten seconds or more.
    public struct HungRead: Codable, Equatable, Sendable {
        public let source: String
        /// The age of the oldest read.
        public let seconds: Int
        public var threads = 1

        package init(source: String, seconds: Int) {
            self.source = source
            self.seconds = seconds
        }
    }

    public let node: String
    /// The configured node name; nil from a node of an older version.
    public let name: String?
    public let version: String
    /// The machine's load average over one minute.
    public let load: Double
    public let cores: Int
    /// The memory use of the node's process, in bytes.
    public let memory: Int
    /// The memory limit of the process, in bytes.
    public let memoryLimit: Int
    public let slots: Int
    /// Tasks that run here.
    public let running: Int
    /// Tasks that wait here.
    public let queued: Int
    /// Jobs that it coordinates.
    public let coordinates: Int
    /// Seconds since it started.
    public let uptime: Double
    /// The `host:port` of the node's HTTP API; nil while it has none that others can reach.
    public var web: String?
    /// The URL of the node's web UI. The node itself reports only a configured URL; the node that relays this
    /// to a client otherwise derives one from `web`.
    public var pages: String?
    /// Whether the node serves the data share (a team's database); nil if none is configured.
    public let share: Bool?
    /// The state of the database connection, if the node cannot serve requests.
    public let shareState: ShareState?
    /// The node's disk usage; nil until it is measured, and from a node of an older version.
    public let room: NodeDiskUsage?
    /// A message that says what the node waits for before it leaves; nil unless it is being drained.
    public var drain: String?
    /// The steals in the jobs that this node coordinated.
    public let steals: [Steals]
    /// The recent CPU and network use; nil from releases up to 0.5.0.
    public let activity: Activity?
    /// The reads that hang; nil from releases up to 0.5.0.
    public let hungReads: [HungRead]?
    /// When its TLS certificate expires, in seconds since 1970; nil without HTTPS.
    public let certificateExpiry: Int?
    /// The node's clock when it answered, in seconds since 1970; nil from releases up to 0.6.0.
    public var time: Double?

    package init(
        node: String, name: String? = nil, version: String, load: Double, cores: Int, memory: Int,
        memoryLimit: Int, slots: Int, running: Int, queued: Int, coordinates: Int, uptime: Double,
        web: String? = nil, pages: String? = nil, share: Bool? = nil, shareState: ShareState? = nil,
        room: NodeDiskUsage? = nil, drain: String? = nil, activity: Activity? = nil,
        hungReads: [HungRead]? = nil,
        certificateExpiry: Int? = nil, time: Double? = nil,
        steals: [Steals]
    ) {
        self.activity = activity
        self.hungReads = hungReads
        self.certificateExpiry = certificateExpiry
        self.time = time
        self.node = node
        self.name = name
        self.version = version
        self.load = load
        self.cores = cores
        self.memory = memory
        self.memoryLimit = memoryLimit
        self.slots = slots
        self.running = running
        self.queued = queued
        self.coordinates = coordinates
        self.uptime = uptime
        self.web = web
        self.pages = pages
        self.share = share
        self.shareState = shareState
        self.room = room
        self.drain = drain
        self.steals = steals
    }
}
