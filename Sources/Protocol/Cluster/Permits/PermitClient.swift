/// Keeps a node's requests to limited hosts, reports them to the arbiter, and starts those that it grants.
struct PermitClient: Sendable {
    /// A node with requests repeats its report at this interval.
    static let reportInterval = Span.seconds(1)
    /// A grant is void once the report that it answers is this old, because the arbiter may have given the
    /// permits to others while this process was paused.
    static let grantLifetime = Span.seconds(2)
    /// After this time without an answer, the node continues without permits. It exceeds the longest
    /// suspicion and a takeover together.
    static let cutOffAfter = Span.seconds(30)

    private let start: StartID
    /// The requests in the order of their arrival.
    private(set) var requests: [PermitRequest] = []
    private var lastReport = Instant(nanoseconds: .min / 2)
    /// The time since which an answer of the arbiter is awaited.
    private var unansweredSince = Instant.zero
    /// Whether the node has given up waiting for the arbiter. The next answer ends this.
    private(set) var isCutOff = false

    init(start: StartID) { self.start = start }

    /// When the next report is due.
    var nextDeadline: Instant { requests.isEmpty ? .never : lastReport + Self.reportInterval }

    /// Whether a request waits for a permit.
    var isWaiting: Bool { requests.contains { !$0.isRunning } }

    mutating func handle(_ event: PermitEvent, now: Instant) {
        switch event {
        case .requested(let ticket, let host):
            if requests.isEmpty {
                unansweredSince = now
                if now - lastReport >= Self.cutOffAfter { isCutOff = false }
            }
            requests.append(PermitRequest(ticket: ticket, host: host, isRunning: false))
        case .ended(let ticket): requests.removeAll { $0.ticket == ticket }
        }
    }

    /// Handles the arbiter's answer to a report.
    mutating func granted(_ tickets: [UInt64], for stamp: ReportStamp, now: Instant) -> [PermitAction] {
        guard stamp.start == start, stamp.sent > now - Self.grantLifetime else { return [] }
        unansweredSince = now
        isCutOff = false
        var actions: [PermitAction] = []
        for at in requests.indices where !requests[at].isRunning && tickets.contains(requests[at].ticket) {
            requests[at].isRunning = true
            actions.append(.start(ticket: requests[at].ticket))
        }
        return actions
    }

    /// Starts one request for each host without a permit, if the arbiter has been silent for too long.
    mutating func continueIfCutOff(from arbiter: NodeID, now: Instant) -> [PermitAction] {
        guard isWaiting, isCutOff || now - unansweredSince >= Self.cutOffAfter else { return [] }
        var actions: [PermitAction] = isCutOff ? [] : [.cutOff(from: arbiter)]
        isCutOff = true
        var busyHosts = Set(requests.filter(\.isRunning).map(\.host))
        for at in requests.indices where busyHosts.insert(requests[at].host).inserted {
            requests[at].isRunning = true
            actions.append(.start(ticket: requests[at].ticket))
        }
        return actions
    }

    /// Returns the next report. A node that is cut off asks for no permits, since it might never use them.
    mutating func report(now: Instant) -> PermitMessage {
        lastReport = max(now, lastReport + Span(nanoseconds: 1))
        let listed = requests.filter { $0.isRunning || !isCutOff }.prefix(PermitMessage.maxRequests)
        return .report(ReportStamp(start: start, sent: lastReport), Array(listed))
    }

    /// Handles a pause of this process, in which the arbiter's silence proves nothing.
    mutating func resumed(after length: Span) { unansweredSince = unansweredSince + length }
}
