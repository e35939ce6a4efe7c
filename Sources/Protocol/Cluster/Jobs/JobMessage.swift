// All that nodes say to each other about one job. Every message carries the sender's run and term, so that
// whoever is behind is told (Jobs.md). Handlers are idempotent: each message may be lost, doubled, late
// or reordered.

/// A message about one job.
public struct JobMessage: Equatable, Sendable {
    /// Which job.
    public let job: JobID
    /// The run that the sender knows.
    public let run: RunID
    /// The highest term that the sender knows.
    public let term: Term
    /// What it says.
    public let body: Body

    /// `body`, said by a node that knows `run` and `term` of `job`.
    public init(job: JobID, run: RunID, term: Term, body: Body) {
        (self.job, self.run, self.term, self.body) = (job, run, term, body)
    }

    /// The most results in one message.
    public static let resultLimit = 500

    /// What messages say, by who receives them. The part decides how a message is obeyed, so that a new one
    /// cannot be forgotten there.
    public enum Body: Equatable, Sendable {
        /// To the coordinator, which alone handles it.
        case report(Report)
        /// Tells the receiver what to do: not obeyed under a lower term (S8).
        case order(Order)
        /// To whoever knows the job: questions, answers and facts.
        case talk(Talk)
    }

    /// What a coordinator is told; the comment names the sender.
    public enum Report: Equatable, Sendable {
        /// Keeper: the header of this term and revision is on my disk, with that plan, and these results.
        case kept(Term, revision: UInt32, plan: Digest?, done: TaskSet, checksum: UInt64)
        /// Candidate or keeper: not here.
        case notKept(reason: String)
        /// Keeper, loser of a term: I know the digests of these, with this checksum.
        case knows(plan: Digest, TaskSet, checksum: UInt64)
        /// Worker, each second.
        case heartbeat(plan: Digest, Heartbeat)
        /// Worker: a result, the time it took, and the number of this change of the worker's blobs.
        case finished(plan: Digest, TaskResult, took: Span?, start: UInt64, holdSequence: UInt64)
        /// Worker.
        case failed(plan: Digest, TaskID, FailureKind)
        /// Anyone: all that I hold.
        case holdings(plan: Digest, TaskSet, start: UInt64, sequence: UInt64)
        /// Any node: I have stored a replica of these outputs.
        case outputsKept(Digest)
        /// Home node: I am assembling the partition with this key, or have failed.
        case partition(key: Digest, PartitionFailure?)
    }

    /// What a node is told to do; the comment names the receiver, and the sender if it is no coordinator.
    public enum Order: Equatable, Sendable {
        /// Keeper or candidate: put header, request and plan on disk (contents are fetched by digest).
        case keep(JobHeader)
        /// Keeper, each second.
        case beat(revision: UInt32)
        /// Successor: you have the fingerprint, or the room, that I lack.
        case handOver(JobHeader)
        /// Whoever knows: send me these; an empty set is the receipt of `knows`.
        case wantResults(plan: Digest, TaskSet)
        /// Worker.
        case reply(HeartbeatReply)
        /// Thief: ask this node.
        case victim(NodeID, request: UInt64)
        /// Thief, also from a victim, or unasked at the start of a run.
        case grant(Grant)
        /// Holder: the receipt.
        case holdingsSeen(sequence: UInt64)
        /// Home node: assemble this partition.
        case assemble(PartitionOrder)
        /// Holder: your blob does not match its digest.
        case damaged(plan: Digest, TaskID)
        /// Any node, also from a holder: copy the files of the run, which `RunFiles.name` names.
        case keepOutputs(Digest)
        /// Any node with the job's engine: coordinate this sheet of the plan, as a job of this id.
        case takeSheet(JobID, PlannedSheet, plan: Digest)
    }

    /// What nodes say to each other whatever their part in the job is.
    public enum Talk: Equatable, Sendable {
        /// Anyone → anyone: the header as I know it; refuses what a lower term said, announces a take-over.
        case header(JobHeader)
        /// Keeper → relay: does the coordinator answer you? Relay → coordinator: the same, for `origin`.
        case probe(origin: NodeID)
        /// Coordinator → relay → `origin`: it still coordinates.
        case coordinating(origin: NodeID)
        /// Facts, to a keeper or to a coordinator; at most `resultLimit`.
        case results(plan: Digest, [TaskResult])
        /// Thief → coordinator, or `asVictim` → worker.
        case ask(AskForWork, asVictim: Bool)
        /// Coordinator or victim → thief: nothing now.
        case nothing(request: UInt64, byVictim: Bool)
        /// Any node → coordinator: a user's request for the run in this message.
        case request(UserRequest, number: UInt64)
        /// Coordinator → that node.
        case answer(UserAnswer, number: UInt64)
        /// A node that leaves → a holder: do you stay, with these files and all contents that I have?
        case leaving(Digest, missing: [Digest], drain: UInt64)
        /// That holder → the node that leaves: I do.
        case staying(Digest, drain: UInt64)
    }
}

extension JobMessage.Body {
    /// The header that the message carries.
    var header: JobHeader? {
        switch self {
        case .order(.keep(let header)), .order(.handOver(let header)), .talk(.header(let header)): header
        case .order(.beat), .order(.wantResults), .order(.reply), .order(.victim), .order(.grant),
            .order(.holdingsSeen), .order(.assemble), .order(.damaged), .order(.keepOutputs),
            .order(.takeSheet),
            .report,
            .talk(.probe), .talk(.coordinating), .talk(.results), .talk(.ask), .talk(.nothing),
            .talk(.request), .talk(.answer), .talk(.leaving), .talk(.staying):
            nil
        }
    }
}

/// What a user asks of a job; always of one run.
public enum UserRequest: UInt8, Hashable, Sendable { case cancel, resume }

/// What a user is told.
public enum UserAnswer: Hashable, Sendable {
    /// Done.
    case accepted
    /// A later run began meanwhile.
    case superseded(by: RunID)
    /// There is nothing to cancel, or nothing to resume.
    case refused(reason: String)
}

extension JobHeader {
    /// What a user is told who cancels or resumes `run`; nil when that can be done.
    ///
    /// - Parameter isAtWork: whether the present run goes on; nil: as the header says.
    func answer(to request: UserRequest, of run: RunID, isAtWork: Bool? = nil) -> UserAnswer? {
        if run < state.run { return .superseded(by: state.run) }
        guard run == state.run else { return .refused(reason: "\(run) has not begun") }
        let isAtWork = isAtWork ?? isLive
        switch request {
        case .resume: return isAtWork ? .refused(reason: "\(run) is at work") : nil
        case .cancel where state.manifest == .cancelled: return .accepted
        case .cancel:
            return isAtWork && state.manifest == .running ? nil : .refused(reason: "\(run) has ended")
        }
    }

    /// What a user is told who resumes a run whose outputs are all there; nil when some are missing.
    func nothingToResume(_ view: PeerView, hasObjectStore: Bool, lacksSheets: Bool) -> UserAnswer? {
        guard isComplete, hasObjectStore || isServed(in: view), !lacksSheets else { return nil }
        return .refused(reason: "\(state.run) is complete; there is nothing to resume")
    }
}
