// This file defines the messages, events and actions of `Permits`.

/// One HTTP request to a limited host, from the time at which it asks for a permit until its response ends.
public struct PermitRequest: Equatable, Sendable {
    /// The number of the request, which is unique within its process.
    public let ticket: UInt64
    public let host: HostID
    /// Whether the request has started. Otherwise it waits for a permit.
    public var isRunning: Bool

    public init(ticket: UInt64, host: HostID, isRunning: Bool) {
        self.ticket = ticket
        self.host = host
        self.isRunning = isRunning
    }
}

/// Identifies a report. The arbiter orders reports by it, and returns it to show which one it answers.
public struct ReportStamp: Equatable, Sendable {
    public let start: StartID
    /// The time on the sender's clock. Each report of a process has a later one than the report before.
    public let sent: Instant

    public init(start: StartID, sent: Instant) {
        self.start = start
        self.sent = sent
    }
}

/// A message between a node that sends requests and the arbiter. Each one has the sender's whole state, so
/// the next one makes up for its loss.
public enum PermitMessage: Equatable, Sendable {
    /// Lists the sender's requests, the oldest first.
    case report(ReportStamp, [PermitRequest])
    /// Lists the waiting requests of a report that may start.
    case grant(ReportStamp, tickets: [UInt64])

    /// The maximum number of requests in a message.
    public static let maxRequests = 4096

    /// An upper estimate of the encoded size in bytes.
    var encodedSize: Int {
        switch self {
        case .report(_, let requests): 28 + 20 * requests.count
        case .grant(_, let tickets): 28 + 10 * tickets.count
        }
    }
}

/// What the runtime reports about its requests to limited hosts.
public enum PermitEvent: Equatable, Sendable {
    /// A request waits for a permit. It is answered by `PermitAction.start`.
    case requested(ticket: UInt64, HostID)
    case ended(ticket: UInt64)
}

/// What `Permits` asks for.
public enum PermitAction: Equatable, Sendable {
    /// `Node` sends this message itself.
    case send(PermitMessage, to: NodeID)
    /// The request may be sent now.
    case start(ticket: UInt64)
    /// Requests to these hosts need permits from now on.
    case limitsChanged([HostID: Int])
    /// The arbiter does not answer, so this node sends one request at a time without permits.
    case cutOff(from: NodeID)
}
