/// A message between nodes about one job. It carries the sender's run and coordinator term, so that outdated
/// nodes are detected (Jobs.md). Handlers are idempotent, as messages may be lost, duplicated, late or
/// reordered.
public struct JobMessage: Equatable, Sendable {
    public let job: JobID
    /// The run that the sender knows.
    public let run: RunID
    /// The highest term that the sender knows.
    public let term: Term
    public let body: Body

    public init(job: JobID, run: RunID, term: Term, body: Body) {
        self.job = job
        self.run = run
        self.term = term
        self.body = body
    }

    /// The maximum number of results in one message, so that it does not delay the messages behind it.
    public static let resultLimit = 500

    /// The payloads, grouped by recipient. Checks apply to a whole group, so a new message cannot miss them.
    public enum Body: Equatable, Sendable {
        /// A report, which only the coordinator handles.
        case report(Report)
        /// A command, which is ignored if its term is outdated (Invariants.md, S8).
        case order(Order)
        /// A query, answer or update for any node that knows the job.
        case peer(PeerMessage)
    }

    /// A report to the coordinator. The comment of each case begins with the sender.
    public indirect enum Report: Equatable, Sendable {
        /// Record replica: I have stored this revision of the header, this plan and these results.
        case kept(Term, revision: UInt32, plan: Digest?, done: TaskSet, checksum: UInt64)
        /// Record replica or candidate: I do not store the job's record.
        case notKept(reason: String)
        /// Record replica or former coordinator: I know the digests of these tasks, with this checksum.
        case knows(plan: Digest, TaskSet, checksum: UInt64)
        /// Worker: these are my claimed tasks. It is sent every second.
        case heartbeat(plan: Digest, Heartbeat)
        /// Worker: a result, the time it took, and the number of this change of the worker's blobs.
        case finished(plan: Digest, TaskResult, took: Span?, start: UInt64, holdSequence: UInt64)
        /// Worker: this task failed.
        case failed(plan: Digest, TaskID, FailureKind)
        /// Any node: these are all the blobs that I store.
        case holdings(plan: Digest, TaskSet, start: UInt64, sequence: UInt64)
        /// Any node: I have stored a replica of these outputs.
        case outputsKept(Digest)
        /// Home node: I am assembling the partition with this key, or have failed.
        case partition(key: PartitionKey, PartitionFailure?)
    }

    /// A command. The comment of each case begins with the receiver, and names the sender if that is not the
    /// coordinator. In work stealing, an idle node (thief) takes tasks from a busy one (victim).
    public indirect enum Order: Equatable, Sendable {
        /// Record replica or candidate: store the header, request and plan. The last two are fetched by
        /// digest.
        case keep(JobHeader)
        /// Record replica: the coordinator is alive. It is sent every second.
        case beat(revision: UInt32)
        /// Successor: take the job over, since you have the engine or the disk space that I lack.
        case handOver(JobHeader)
        /// Any node: send me these results. An empty set acknowledges `knows`.
        case wantResults(plan: Digest, TaskSet)
        /// Worker: this answers your heartbeat.
        case reply(HeartbeatReply)
        /// Thief (an idle node): ask this node for tasks.
        case victim(NodeID, request: UInt64)
        /// Thief: run these tasks. A victim may send this too. At the start of a run it is unrequested.
        case grant(Grant)
        /// Node with blobs: I have received your list.
        case holdingsSeen(sequence: UInt64)
        /// Future home node: fetch this result from that node, and report it as `finished`.
        case fetch(plan: Digest, TaskResult, from: NodeID)
        /// Home node: assemble this partition.
        case assemble(PartitionOrder)
        /// Node with blobs: this blob does not match its digest.
        case damaged(plan: Digest, TaskID)
        /// Any node: replicate the run's files with this `RunFiles.name`. A replica node may send this too.
        case keepOutputs(Digest)
        /// Any node with the job's engine: coordinate this sheet of the plan, as a job of this id.
        case takeSheet(JobID, PlannedSheet, plan: Digest)
    }

    /// A message between nodes in any role. The comment of each case begins with sender → receiver.
    public indirect enum PeerMessage: Equatable, Sendable {
        /// Any node → any node: my copy of the header. It corrects an outdated term or announces a takeover.
        case header(JobHeader)
        /// Record replica → relay: does the coordinator answer you? The relay forwards this to the
        /// coordinator on behalf of `origin`.
        case probe(origin: NodeID)
        /// Coordinator → relay → `origin`: it still coordinates.
        case coordinating(origin: NodeID)
        /// Anyone → record replica or coordinator: at most `resultLimit` results.
        case results(plan: Digest, [TaskResult])
        /// Thief → coordinator, or with `asVictim` thief → worker: a request for tasks.
        case ask(AskForWork, asVictim: Bool)
        /// Coordinator or victim → thief: no tasks are available now.
        case nothing(request: UInt64, byVictim: Bool)
        /// Any node → coordinator: a user's request for the run in this message.
        case request(UserRequest, number: UInt64)
        /// Coordinator → the requesting node: the answer to `request`.
        case answer(UserAnswer, number: UInt64)
        /// Draining node → replica node: will you keep these files and all contents that I have?
        case leaving(Digest, missing: [Digest], drain: UInt64)
        /// Replica node → draining node: I will.
        case staying(Digest, drain: UInt64)
        /// Any node → the node that sent `keepOutputs`: I could not store these files.
        case outputsNotKept(Digest)
        /// Node with a surplus replica → replica node: are these files intact on your disk?
        case confirmReplica(Digest, round: UInt64)
        /// Replica node → node with a surplus replica: they are, and I keep them.
        case replicaConfirmed(Digest, round: UInt64)
    }
}

extension JobMessage.Body {
    /// The header that the message carries.
    var header: JobHeader? {
        switch self {
        case .order(.keep(let header)), .order(.handOver(let header)), .peer(.header(let header)): header
        case .order(.beat), .order(.wantResults), .order(.reply), .order(.victim), .order(.grant),
            .order(.holdingsSeen), .order(.assemble), .order(.damaged), .order(.keepOutputs),
            .order(.takeSheet), .order(.fetch), .report,
            .peer(.probe), .peer(.coordinating), .peer(.results), .peer(.ask), .peer(.nothing),
            .peer(.request), .peer(.answer), .peer(.leaving), .peer(.staying), .peer(.outputsNotKept),
            .peer(.confirmReplica), .peer(.replicaConfirmed):
            nil
        }
    }
}

/// A user's request about a job. It always applies to one run.
public enum UserRequest: UInt8, Hashable, Sendable { case cancel, resume }

/// The answer to a user's request.
public enum UserAnswer: Hashable, Sendable {
    /// The request was carried out.
    case accepted
    /// A later run began meanwhile.
    case superseded(by: RunID)
    /// There is nothing to cancel, or nothing to resume.
    case refused(reason: String)
}

extension JobHeader {
    /// Answers a request to cancel or resume `run` at once, or returns nil if it is to be carried out.
    ///
    /// - Parameter isAtWork: whether the current run is still running. With nil, the header decides.
    func answer(to request: UserRequest, of run: RunID, isAtWork: Bool? = nil) -> UserAnswer? {
        if run < state.run { return .superseded(by: state.run) }
        guard run == state.run else { return .refused(reason: "\(run) has not begun") }
        let isAtWork = isAtWork ?? isLive
        switch request {
        case .resume: return isAtWork ? .refused(reason: "\(run) is still running") : nil
        case .cancel where state.outcome == .cancelled: return .accepted
        case .cancel:
            return isAtWork && state.outcome == .running ? nil : .refused(reason: "\(run) has ended")
        }
    }

    /// Returns the refusal to resume a complete run, or nil if any of its outputs are missing.
    func nothingToResume(_ view: PeerView, hasObjectStore: Bool, lacksChildren: Bool) -> UserAnswer? {
        guard isComplete, hasObjectStore || isServed(in: view), !lacksChildren else { return nil }
        return .refused(reason: "\(state.run) is complete; there is nothing to resume")
    }
}
