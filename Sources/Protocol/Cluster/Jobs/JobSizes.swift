// Bytes that messages about jobs take on the wire, counted generously, for the simulator's accounts and for
// bounds.

extension JobMessage {
    /// Job 18, run 2, term 26, the body and 4 that say what it is.
    public var encodedSize: Int { 50 + body.encodedSize }
}

extension JobMessage.Body {
    /// A digest takes 34 bytes; a result is a task and a digest; a set of tasks is its ranges.
    var encodedSize: Int {
        switch self {
        case .order(.keep(let header)), .talk(.header(let header)), .order(.handOver(let header)):
            header.encodedSize
        case .report(.kept(_, _, _, let done, _)): 26 + 6 + 34 + 9 + done.encodedSize
        case .report(.notKept(let reason)): reason.utf8.count + 2
        case .order(.beat): 4
        case .talk(.probe), .talk(.coordinating), .order(.victim): 16
        case .talk(.results(_, let results)): 34 + results.encodedSize
        case .report(.knows(_, let tasks, _)), .report(.holdings(_, let tasks, _, _)):
            34 + 16 + tasks.encodedSize
        case .order(.wantResults(_, let tasks)): 34 + tasks.encodedSize
        case .report(.heartbeat(_, let beat)): 34 + beat.encodedSize
        case .order(.reply(let reply)): 8 + reply.over.encodedSize + reply.elsewhere.encodedSize
        case .talk(.ask): 40
        case .order(.grant(let grant)): 34 + 15 + grant.tasks.encodedSize + grant.isolated.encodedSize
        case .talk(.nothing): 9
        case .report(.finished): 34 + 38 + 22
        case .report(.failed(_, _, let kind)): 34 + 10 + kind.reason.encodedSize
        case .order(.holdingsSeen): 8
        case .order(.damaged): 38
        case .order(.assemble(let order)):
            order.sources.values.reduce(34 + 20 + order.missing.encodedSize) { $0 + 13 + $1.encodedSize }
        case .report(.partition(_, let failure)):
            38
                + (failure.map { $0.reason.utf8.count + $0.lost.encodedSize + $0.unreachable.encodedSize }
                    ?? 0)
        case .order(.keepOutputs), .report(.outputsKept): 32
        case .order(.takeSheet): 18 + 4 + 34 + 34 + 2
        case .talk(.leaving(_, let missing, _)): 34 * (1 + missing.count) + 11
        case .talk(.staying): 34 + 11
        case .talk(.request): 16
        case .talk(.answer(.refused(let reason), _)): 16 + reason.utf8.count
        case .talk(.answer): 16
        }
    }
}

extension Heartbeat {
    /// Start, sequences, speed and flags 32; a running task 12, a transfer 20 and its tasks.
    var encodedSize: Int {
        32 + owned.encodedSize + 12 * running.count + unconfirmed.encodedSize
            + gave.reduce(0) { $0 + 20 + $1.tasks.encodedSize }
    }
}

extension [TaskResult] {
    /// A task 4 and a digest 32 each.
    var encodedSize: Int { 14 + 36 * count }
}

extension TaskSet {
    /// Two numbers a range, and their count.
    var encodedSize: Int { 4 + 8 * ranges.count }
}

extension JobTableMessage {
    /// The content, tag included.
    public var encodedSize: Int {
        switch self {
        case .root: 20
        case .buckets(let digests, _): 9 + 8 * digests.count
        case .slices(_, let digests, _): 12 + 8 * digests.count
        case .headers(let headers): headers.reduce(4) { $0 + $1.header.encodedSize + 15 }
        case .want(let jobs): 8 + 16 * jobs.count
        }
    }
}
