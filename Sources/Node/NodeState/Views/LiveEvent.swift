public import API
import Cluster
import Foundation

/// Identifies a job's event by the coordinator's term and a sequence number. The id is the same on every
/// node, so a client can resume an event stream at another node.
public struct LiveEventID: Hashable, Comparable, Codable, Sendable, CustomStringConvertible {
    /// The counter of the term.
    public let term: UInt64
    /// The sequence number within the term, starting at 1.
    public let number: UInt64

    public init(term: UInt64, number: UInt64) {
        self.term = term
        self.number = number
    }

    /// An id that precedes every event.
    public static let none = LiveEventID(term: 0, number: 0)

    /// Reads `term.number`; nil for anything else.
    public init?(_ text: some StringProtocol) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard text.utf8.count <= 41, parts.count == 2, let term = UInt64(parts[0]),
            let number = UInt64(parts[1])
        else { return nil }
        self.init(term: term, number: number)
    }

    public static func < (a: LiveEventID, b: LiveEventID) -> Bool { (a.term, a.number) < (b.term, b.number) }

    public var description: String { "\(term).\(number)" }
}

/// A progress event of a job, as it is streamed to browsers.
public struct LiveEvent: Equatable, Sendable {
    public let id: LiveEventID
    /// Seconds since 1970, by the clock of the coordinator's machine.
    public let time: Double
    public let what: LiveEventPayload

    public init(id: LiveEventID, time: Double, what: LiveEventPayload) {
        self.id = id
        self.time = time
        self.what = what
    }
}

extension LiveEvent: Codable {
    /// Between nodes, the payload is sent as a JSON string beside the event's name.
    private enum CodingKeys: String, CodingKey { case id, name, time, data }

    /// Reads an event of another node, also of a newer version.
    public init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        id = try keys.decode(LiveEventID.self, forKey: .id)
        time = try keys.decode(Double.self, forKey: .time)
        what = try LiveEventPayload(
            keys.decode(String.self, forKey: .name), Data(keys.decode(String.self, forKey: .data).utf8))
    }

    public func encode(to encoder: any Encoder) throws {
        let fields = JSONEncoder()
        fields.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encode(id, forKey: .id)
        try keys.encode(what.name, forKey: .name)
        try keys.encode(time, forKey: .time)
        try keys.encode(String(decoding: fields.encode(what), as: UTF8.self), forKey: .data)
    }
}

/// The events of a job that follow a given event.
public struct LiveEvents: Codable, Sendable {
    public let events: [LiveEvent]
    /// The id of the job's latest event.
    public let last: LiveEventID
    /// Whether events were dropped or belong to another term, so that the client must reload the state.
    public let hasGap: Bool

    package init(events: [LiveEvent], last: LiveEventID, hasGap: Bool) {
        self.events = events
        self.last = last
        self.hasGap = hasGap
    }
}

/// A report of a job's state and progress, which is sent at most once a second.
public struct JobProgress: Codable, Equatable, Sendable {
    /// `running`, `complete`, `partial`, `failed` or `cancelled`.
    public var state: String
    public var phase: String
    public var note: String
    public var run: UInt32
    public var coordinator: String
    /// The code and the values of `note`.
    public var cause: CauseReport?
    /// The number of tasks in the plan.
    public var count = 0
    public var done = 0
    public var running = 0
    /// The number of tasks that a node has claimed but not started.
    public var queued = 0
    /// The number of tasks that wait for their input.
    public var waiting = 0
    public var givenUp = 0
    /// The recent rate of output pixels.
    public var pixelsPerSecond = 0.0
    /// The recent rate of reading scenes.
    public var bytesPerSecond = 0.0
    /// The lower and upper estimates of the remaining time, if known.
    public var secondsLeft: [Double]?
    public var nodes: [NodeShare] = []
    /// The tasks that took longest, at most five.
    public var slowest: [SlowTask] = []

    /// One node's part of the job.
    public struct NodeShare: Codable, Equatable, Sendable {
        public let node: String
        public var done = 0
        public var running = 0
        public var queued = 0
        public var stolenIn = 0
        public var stolenOut = 0
    }

    /// A task that took long.
    public struct SlowTask: Codable, Equatable, Sendable {
        public let task: Int
        public let node: String
        public let seconds: Double
    }
}

/// An event which says that a task started, finished, is waiting or failed.
public struct TaskUpdate: Codable, Equatable, Sendable {
    public let task: Int
    /// `running`, `done`, `waiting` or `failed`.
    public let state: String
    public var node: String?
    public var attempts: Int?
    public var seconds: Double?
    public var reason: String?
    public var cause: CauseReport?
}

/// An event which says that one node stole tasks from another.
public struct StealUpdate: Codable, Equatable, Sendable {
    public let victim: String
    public let thief: String
    /// The stolen tasks as half-open ranges, each written as `[start, end]`.
    public let tasks: [[Int]]
    public let count: Int
}

/// A member's state changed.
public struct MemberUpdate: Codable, Equatable, Sendable {
    public let node: String
    public let state: String
    public let epoch: UInt32

    package init(node: String, state: String, epoch: UInt32) {
        self.node = node
        self.state = state
        self.epoch = epoch
    }
}

/// The payload of a progress event.
public enum LiveEventPayload: Equatable, Sendable {
    case state(JobProgress)
    case task(TaskUpdate)
    case steal(StealUpdate)
    case member(MemberUpdate)
    /// An event type of a later release, which this one does not know.
    case other(name: String)

    /// `state`, `task`, `steal` or `node`.
    public var name: String {
        switch self {
        case .state: "state"
        case .task: "task"
        case .steal: "steal"
        case .member: "node"
        case .other(let name): name
        }
    }

    /// Decodes the payload of an event with the given name.
    fileprivate init(_ name: String, _ fields: Data) throws {
        let decoder = JSONDecoder()
        switch name {
        case "state": self = .state(try decoder.decode(JobProgress.self, from: fields))
        case "task": self = .task(try decoder.decode(TaskUpdate.self, from: fields))
        case "steal": self = .steal(try decoder.decode(StealUpdate.self, from: fields))
        case "node": self = .member(try decoder.decode(MemberUpdate.self, from: fields))
        default: self = .other(name: name)
        }
    }
}

extension LiveEventPayload: Encodable {
    /// Encodes only the payload's fields, without the event's name.
    public func encode(to encoder: any Encoder) throws {
        switch self {
        case .state(let progress): try progress.encode(to: encoder)
        case .task(let news): try news.encode(to: encoder)
        case .steal(let news): try news.encode(to: encoder)
        case .member(let news): try news.encode(to: encoder)
        case .other: try [String: String]().encode(to: encoder)
        }
    }
}
