// These extensions give upper estimates of the encoded sizes of job messages, in bytes. They are used for
// size limits and for the simulator's traffic accounting.

extension JobMessage {
    /// The size of the body, plus 18 bytes for the job, 2 for the run, 26 for the term and 4 for the tag.
    public var encodedSize: Int { 50 + body.encodedSize }
}

extension JobMessage.Body {
    /// A digest takes 34 bytes; a result is a task and a digest; a set of tasks is its ranges.
    var encodedSize: Int {
        switch self {
        case .order(.keep(let header)), .peer(.header(let header)), .order(.handOver(let header)):
            header.encodedSize
        case .report(.kept(_, _, _, let done, _)): 26 + 6 + 34 + 9 + done.encodedSize
        case .report(.notKept(let reason)): reason.utf8.count + 2
        case .order(.beat): 4
        case .peer(.probe), .peer(.coordinating), .order(.victim): 16
        case .peer(.results(_, let results)): 34 + results.encodedSize
        case .report(.knows(_, let tasks, _)), .report(.holdings(_, let tasks, _, _)):
            34 + 16 + tasks.encodedSize
        case .order(.wantResults(_, let tasks)): 34 + tasks.encodedSize
        case .report(.heartbeat(_, let beat)): 34 + beat.encodedSize
        case .order(.reply(let reply)): 8 + reply.over.encodedSize + reply.elsewhere.encodedSize
        case .peer(.ask): 40
        case .order(.grant(let grant)): 34 + 15 + grant.tasks.encodedSize + grant.isolated.encodedSize
        case .peer(.nothing): 9
        case .report(.finished): 34 + 38 + 22
        case .report(.failed(_, _, let kind)): 34 + 10 + kind.reason.encodedSize
        case .order(.holdingsSeen): 8
        case .order(.damaged): 38
        case .order(.fetch): 34 + 38 + 9
        case .order(.assemble(let order)):
            order.sources.values.reduce(34 + 20 + order.missing.encodedSize) { $0 + 13 + $1.encodedSize }
        case .report(.partition(_, let failure)):
            38
                + (failure.map { $0.reason.utf8.count + $0.lost.encodedSize + $0.unreachable.encodedSize }
                    ?? 0)
        case .order(.keepOutputs), .report(.outputsKept), .peer(.outputsNotKept): 32
        case .order(.takeSheet): 18 + 4 + 34 + 34 + 2
        case .peer(.leaving(_, let missing, _)): 34 * (1 + missing.count) + 11
        case .peer(.staying), .peer(.confirmReplica), .peer(.replicaConfirmed): 34 + 11
        case .peer(.request): 16
        case .peer(.answer(.refused(let reason), _)): 16 + reason.utf8.count
        case .peer(.answer): 16
        }
    }
}

extension Heartbeat {
    /// The fixed fields take 32 bytes, a running task 12, and a transfer 20 plus its tasks.
    var encodedSize: Int {
        32 + claimedTasks.encodedSize + 12 * running.count + unconfirmed.encodedSize
            + recentTransfers.reduce(0) { $0 + 20 + $1.tasks.encodedSize }
    }
}

extension [TaskResult] {
    /// Each result takes 4 bytes for the task and 32 for the digest.
    var encodedSize: Int { 14 + 36 * count }
}

extension TaskSet {
    /// The number of ranges takes 4 bytes, and each range 8.
    var encodedSize: Int { 4 + 8 * ranges.count }
}

extension JobTableMessage {
    /// The size of the content, including its tag.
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
