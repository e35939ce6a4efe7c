public import API
import Cluster
import Foundation

/// Which event of a job: its number under a coordinator's term. Every node gives an event the same id, so a
/// client may go on at another node where it left off.
public struct LiveEventID: Hashable, Comparable, Codable, Sendable, CustomStringConvertible {
    /// The counter of the term.
    public let term: UInt64
    /// From 1.
    public let number: UInt64

    public init(term: UInt64, number: UInt64) { (self.term, self.number) = (term, number) }

    /// Before every event.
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

/// Something that happened to a job, as a browser's event stream tells it.
public struct LiveEvent: Equatable, Sendable {
    public let id: LiveEventID
    /// Seconds since 1970, by the clock of the coordinator's machine.
    public let time: Double
    public let what: Happening

    public init(id: LiveEventID, time: Double, what: Happening) {
        (self.id, self.time, self.what) = (id, time, what)
    }
}

extension LiveEvent: Codable {
    /// Between nodes, what happened is a text of JSON beside its name.
    private enum CodingKeys: String, CodingKey { case id, name, time, data }

    /// Reads an event of another node, also of a newer version.
    public init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        id = try keys.decode(LiveEventID.self, forKey: .id)
        time = try keys.decode(Double.self, forKey: .time)
        what = try Happening(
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

/// What happened to a job after some event.
public struct LiveEvents: Codable, Sendable {
    public let events: [LiveEvent]
    /// The last event that there is.
    public let last: LiveEventID
    /// Earlier ones are not kept any more (or belong to another term): read the whole state again.
    public let hasGap: Bool
}

/// The job changed its state, or got on: sent at most once a second.
public struct JobProgress: Codable, Equatable, Sendable {
    /// `running`, `complete`, `partial`, `failed` or `cancelled`.
    public var state: String
    public var phase: String
    public var note: String
    public var run: UInt32
    public var coordinator: String
    /// The code and the values of `note`.
    public var cause: CauseReport?
    /// Tasks of the plan.
    public var count = 0
    public var done = 0
    public var running = 0
    /// On a node, not begun.
    public var queued = 0
    /// Their input is waited for.
    public var waiting = 0
    public var givenUp = 0
    /// Of the last seconds.
    public var pixelsPerSecond = 0.0
    /// Bytes of scenes.
    public var bytesPerSecond = 0.0
    /// How long the rest will take, from and to; nil while nobody knows.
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

/// A task began, was done, or did not work out.
public struct TaskNews: Codable, Equatable, Sendable {
    public let task: Int
    /// `running`, `done`, `waiting` or `failed`.
    public let state: String
    public var node: String?
    public var attempts: Int?
    public var seconds: Double?
    public var reason: String?
    public var cause: CauseReport?
}

/// Tasks went from one node to another.
public struct StealNews: Codable, Equatable, Sendable {
    public let victim: String
    public let thief: String
    /// Ranges of tasks: first and one past the last.
    public let tasks: [[Int]]
    public let count: Int
}

/// A member's state changed.
public struct MemberNews: Codable, Equatable, Sendable {
    public let node: String
    public let state: String
    public let epoch: UInt32
}

/// What a trace tells.
public enum Happening: Equatable, Sendable {
    case state(JobProgress)
    case task(TaskNews)
    case steal(StealNews)
    case member(MemberNews)
    /// Something that only a newer version knows.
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

    /// Reads the fields of what has this name.
    fileprivate init(_ name: String, _ fields: Data) throws {
        let decoder = JSONDecoder()
        switch name {
        case "state": self = .state(try decoder.decode(JobProgress.self, from: fields))
        case "task": self = .task(try decoder.decode(TaskNews.self, from: fields))
        case "steal": self = .steal(try decoder.decode(StealNews.self, from: fields))
        case "node": self = .member(try decoder.decode(MemberNews.self, from: fields))
        default: self = .other(name: name)
        }
    }
}

extension Happening: Encodable {
    /// Writes the fields alone.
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
