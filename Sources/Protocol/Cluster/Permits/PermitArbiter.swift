/// Gives out the permits of all limited hosts. It knows only what the nodes have recently reported, so any
/// node can take over the role without a journal.
struct PermitArbiter: Sendable {
    /// The permits of a process are free again after this much silence. Its death does not free them sooner,
    /// because a server continues to work on the requests of a process that has just ended.
    static let reportLifetime = Span.seconds(5)
    /// A new arbiter only listens for this long, until the grants of the former one are void and the running
    /// requests are reported.
    static let takeoverDelay = Span.seconds(3)

    /// The latest report of one process.
    private struct Client: Sendable {
        let id: NodeID
        var stamp: ReportStamp
        var heard: Instant
        var requests: [PermitRequest] = []
        /// The tickets that have a permit, but were still waiting in the report.
        var granted: [UInt64] = []
        /// The place in the queue of each host. A lower number is served first.
        var turns: [HostID: UInt64] = [:]
        var needsAnswer = false

        func permitCount(_ host: HostID) -> Int {
            requests.count { $0.host == host && ($0.isRunning || granted.contains($0.ticket)) }
        }

        func nextTicket(_ host: HostID) -> UInt64? {
            requests.first { $0.host == host && !$0.isRunning && !granted.contains($0.ticket) }?.ticket
        }
    }

    private var clients: [Client] = []
    private var lastTurn: UInt64 = 0
    /// The end of the takeover, or nil once it has passed.
    private var opensAt: Instant?

    init(opensAt: Instant) { self.opensAt = opensAt }

    /// When `advance` has to be called, even if no report arrives.
    var nextDeadline: Instant {
        guard let oldest = clients.lazy.map(\.heard).min() else { return .never }
        return min(oldest + Self.reportLifetime, opensAt ?? .never)
    }

    /// Replaces what is known of a process, unless a later report has already arrived.
    mutating func received(_ requests: [PermitRequest], _ stamp: ReportStamp, from id: NodeID, now: Instant) {
        let known = clients.firstIndex { $0.id == id && $0.stamp.start == stamp.start }
        if let known, clients[known].stamp.sent >= stamp.sent { return }
        if known == nil { clients.append(Client(id: id, stamp: stamp, heard: now)) }
        let at = known ?? clients.count - 1
        clients[at].stamp = stamp
        clients[at].heard = now
        clients[at].requests = requests
        clients[at].granted.removeAll { ticket in !requests.contains { $0.ticket == ticket && !$0.isRunning }
        }
        clients[at].needsAnswer = true
        for request in requests where clients[at].turns[request.host] == nil { queueLast(at, request.host) }
    }

    /// Gives out the free permits, and answers the reports.
    mutating func advance(_ limits: [HostID: Int], now: Instant) -> [(grant: PermitMessage, to: NodeID)] {
        clients.removeAll { now - $0.heard >= Self.reportLifetime }
        if let opensAt, now < opensAt { return [] }
        opensAt = nil
        for host in Set(clients.flatMap { $0.requests.map(\.host) }).sorted() {
            // The record that names a host's limit may still be on its way.
            grant(host, limit: limits[host] ?? 1, now: now)
        }
        let answered = clients.indices.filter { clients[$0].needsAnswer }
        for at in answered { clients[at].needsAnswer = false }
        return answered.map { (.grant(clients[$0].stamp, tickets: clients[$0].granted), clients[$0].id) }
    }

    /// Gives each free permit to the process that has the fewest, and among those to the first in the queue.
    private mutating func grant(_ host: HostID, limit: Int, now: Instant) {
        var counts = clients.map { $0.permitCount(host) }
        func rank(_ at: Int) -> (Int, UInt64) { (counts[at], clients[at].turns[host] ?? 0) }
        while counts.reduce(0, +) < limit {
            let waiting = clients.indices.filter {
                now - clients[$0].heard < PermitClient.grantLifetime && clients[$0].nextTicket(host) != nil
            }
            guard let at = waiting.min(by: { rank($0) < rank($1) }), let ticket = clients[at].nextTicket(host)
            else { return }
            clients[at].granted.append(ticket)
            clients[at].needsAnswer = true
            counts[at] += 1
            queueLast(at, host)
        }
    }

    private mutating func queueLast(_ at: Int, _ host: HostID) {
        lastTurn += 1
        clients[at].turns[host] = lastTurn
    }
}
