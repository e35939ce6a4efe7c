/// What a node says of itself to people: load, memory, work. Nothing is decided by it.
public struct NodeFacts: Codable, Equatable, Sendable {
    /// Tasks that went from a victim to a thief.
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

        package init(source: String, seconds: Int) { (self.source, self.seconds) = (source, seconds) }
    }

    public let node: String
    /// What its operator calls it; nil from a node of an older version.
    public let name: String?
    public let version: String
    /// Processes that wanted to run, averaged over a minute.
    public let load: Double
    public let cores: Int
    /// Bytes that this process holds.
    public let memory: Int
    /// Bytes that it may use.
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
    /// Where its web API is: `host:port`; nil while it has none that others could use.
    public var web: String?
    /// Where browsers reach its pages, as a URL. The node itself tells what its operator said, and nothing
    /// else; who passes it on to a reader adds what follows from `web`.
    public var pages: String?
    /// It answers requests of the data share; nil when it has none.
    public let share: Bool?
    /// How that looks, where the node cannot answer requests.
    public let shareState: ShareState?
    /// What takes the room on its disks; nil until it is counted, and from a node of an older version.
    public let room: NodeRoom?
    /// What it waits for before it leaves, in a sentence; nil unless it is being drained.
    public var drain: String?
    /// In the jobs that it coordinated.
    public let steals: [Steals]
    /// Is nil from releases up to 0.5.0.
    public let activity: Activity?
    /// Is nil from releases up to 0.5.0.
    public let hungReads: [HungRead]?
    /// When its TLS certificate expires, in seconds since 1970; nil without HTTPS.
    public let certificateExpiry: Int?

    package init(
        node: String, name: String? = nil, version: String, load: Double, cores: Int, memory: Int,
        memoryLimit: Int, slots: Int, running: Int, queued: Int, coordinates: Int, uptime: Double,
        web: String? = nil, pages: String? = nil, share: Bool? = nil, shareState: ShareState? = nil,
        room: NodeRoom? = nil, drain: String? = nil, activity: Activity? = nil, hungReads: [HungRead]? = nil,
        certificateExpiry: Int? = nil,
        steals: [Steals]
    ) {
        self.activity = activity
        self.hungReads = hungReads
        self.certificateExpiry = certificateExpiry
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
