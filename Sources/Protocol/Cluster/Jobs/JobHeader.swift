// A job's header is the summary that every node stores. Its two parts are merged independently: the higher
// term (as in Raft) decides who coordinates, and the later run and better outcome decide the job's state.

/// The current activity of a job's coordinator, mainly for display. `ended` means that no more updates
/// follow.
public enum JobPhase: UInt8, Hashable, Sendable {
    case accepted, planning, running, waitingForRoom, waitingForInput, waitingForEngine, assembling, ended
    /// No live node has the plan; after a quarter of an hour the run fails.
    case waitingForPlan
}

/// The state that a coordinator publishes during its term. A higher term replaces all of it (Jobs.md, Terms).
public struct TermState: Hashable, Sendable {
    /// The term, which names the coordinator.
    public var term: Term
    /// Counts the changes of this value inside the term.
    public var revision: UInt32 = 0
    /// Up to two nodes that store a replica of the job's header, request, plan and result log.
    public var recordReplicas: [NodeID] = []
    /// The coordinator's current activity.
    public var phase = JobPhase.accepted { didSet { if phase != oldValue { reason = .none } } }
    /// The progress of the phase or what it waits for, in at most 1024 bytes; it may be empty.
    public var reason = JobReason.none
    /// The plan's digest, once there is one.
    public var plan: Digest?
    /// The engine fingerprint to which the job is pinned, once planning began.
    public var fingerprint: Digest?
    /// The progress of the sheets (the sub-jobs of a tiled mosaic), once they are assigned.
    public var sheets: SheetTally?
    /// Counts the node crashes in each phase. The counts carry over to later terms and runs.
    public var deaths = PhaseDeaths()
    /// What a node needs for the plan. It is nil without a plan.
    public var requirements: JobRequirements?

    public init(term: Term) { self.term = term }

    /// Returns whether this state has a higher term or revision than `other`.
    public func isNewer(than other: TermState) -> Bool {
        term == other.term ? revision > other.revision : term > other.term
    }
}

/// The summary of a job that every node stores, in at most 4 KiB (Jobs.md). It has no task counts, which only
/// the coordinator provides.
public struct JobHeader: Hashable, Sendable {
    /// The maximum size of a header in bytes (Invariants.md, S11).
    public static let sizeLimit = 4096
    /// The maximum size of a title in bytes: 200 characters of four bytes each.
    static let titleLimit = 800
    /// The maximum size in bytes of `note`, and of the phase's `reason`.
    static let noteLimit = 1024
    /// The maximum number of replica nodes that a header names.
    public static let maxOutputReplicas = 4

    public let id: JobID
    /// The title for display, in at most 800 bytes of UTF-8.
    public internal(set) var title: String
    /// The request's digest; its content is fetched on demand.
    public internal(set) var request: Digest
    /// The coordinator's term and the state that it publishes.
    public internal(set) var termState: TermState
    /// The current run and its outcome.
    public internal(set) var state: RunState
    /// Explains `state` in at most 1024 bytes, and is empty when all is well.
    public internal(set) var note: JobReason
    /// Up to four nodes that store a replica of the run's files (`RunFiles`), sorted.
    public internal(set) var outputReplicas: [NodeID]
    /// Counts removals from the list of replica nodes. In a merge, the list with the higher count wins.
    public internal(set) var replicaRemovals: UInt32
    /// The parent and the kind of a child job, or nil for a job that a user submitted.
    public internal(set) var origin: ChildOrigin?
    /// When the job ran, if known. Job tables do not compare this.
    public var dates: JobDates?
    /// The name of the API token that submitted the job. Jobs without one are scheduled as one user's.
    public var owner = ""
    /// The jobs whose results this one reads, sorted. They cannot be deleted while it runs.
    public var inputs: [JobID] = []
    /// The maximum number of `inputs`.
    public static let maxInputs = 64

    /// A new job, accepted by `term`'s coordinator.
    public init(id: JobID, title: String, request: Digest, term: Term) {
        self.init(
            id: id, title: title, request: request, termState: TermState(term: term),
            state: RunState(run: .first, outcome: .running, author: term))
    }

    public init(
        id: JobID, title: String, request: Digest, termState: TermState, state: RunState,
        note: JobReason = .none,
        outputReplicas: [NodeID] = [], replicaRemovals: UInt32 = 0, origin: ChildOrigin? = nil
    ) {
        self.origin = origin
        self.id = id
        self.title = title
        self.request = request
        self.termState = termState
        self.state = state
        self.note = note
        self.outputReplicas = outputReplicas
        self.replicaRemovals = replicaRemovals
    }

    /// The current term, which names the coordinator.
    public var term: Term { termState.term }

    /// Explains the job's state or what it waits for, and is empty when all is well.
    public var reason: JobReason { note.isEmpty ? termState.reason : note }

    /// Whether the job is running. A partial outcome from a lower term does not end a higher term's work.
    public var isLive: Bool {
        switch state.outcome {
        case .running: true
        case .partial: termState.phase != .ended && state.author < termState.term
        case .cancelled, .complete: false
        }
    }

    /// The job is running, and its assembly has not begun.
    var isRendering: Bool { isLive && termState.phase != .assembling }

    /// The run is complete.
    public var isComplete: Bool { if case .complete = state.outcome { true } else { false } }

    /// Returns whether the run is complete and a live or suspect node has its outputs on a sound disk.
    func isServed(in view: PeerView) -> Bool {
        isComplete && outputReplicas.contains(where: view.hasSoundReplicas)
    }

    /// Truncates a title to 200 characters and `titleLimit` bytes.
    public static func title(_ text: String) -> String {
        (text.count > 200 ? String(text.prefix(199)) + "…" : text).cut(toBytes: titleLimit)
    }

    /// An upper estimate of the encoded size in bytes: fixed fields, texts and lists with their lengths.
    public var encodedSize: Int {
        let texts =
            3 * 4 + title.utf8.count + note.encodedSize + termState.reason.encodedSize
        let nodes = 2 * 2 + 8 * (termState.recordReplicas.count + outputReplicas.count)
        let sheets = (origin == nil ? 2 : 66) + (termState.sheets == nil ? 0 : 10)
        return 18 + 34 + (31 + 6 + 2 + 68) + (8 + 2 + 6 + 34 + 28) + 6 + texts + nodes + sheets
            + (termState.deaths.isEmpty ? 0 : 5) + (dates == nil ? 0 : JobDates.encodedSize)
            + inputsSize + (owner.isEmpty ? 0 : 2 + owner.utf8.count)
            + (termState.requirements?.encodedSize ?? 0)
    }

    /// The reason, if any, why a peer's header is refused (S11).
    public var flaw: String? {
        if title.utf8.count > Self.titleLimit { return "job title over 800 bytes" }
        if note.text.utf8.count > Self.noteLimit { return "job note over 1024 bytes" }
        if termState.reason.text.utf8.count > Self.noteLimit {
            return "reason of a job's phase over 1024 bytes"
        }
        if note.file != nil || termState.reason.file != nil { return "a file in the reason of a job" }
        if !owner.isEmpty, !NamedToken.isName(owner) { return "an invalid owner" }
        if inputs.count > Self.maxInputs { return "more than \(Self.maxInputs) input jobs" }
        let keepers = termState.recordReplicas
        if keepers.count > 2 { return "more than two keepers" }
        if keepers.count == 2, keepers[0] == keepers[1] { return "the same keeper twice" }
        if outputReplicas.count > Self.maxOutputReplicas { return "more than four output holders" }
        if !termState.term.isPlausible || !state.author.isPlausible { return "an invalid term" }
        if state.run.number == 0 || state.run.number == .max { return "an invalid run" }
        if case .partial(let done, _) = state.outcome, done < 0 { return "negative count of tasks" }
        if let origin, origin.parent == id || !(1...ChildOrigin.maxCount).contains(origin.number) {
            return "an invalid sheet"
        }
        if let tally = termState.sheets, tally.ended < 0 || tally.ended > tally.count {
            return "an invalid count of sheets"
        }
        return encodedSize > Self.sizeLimit ? "job header over 4 KiB" : nil
    }

    /// Merges two headers, taking the newer term state and the higher run state. Merging is idempotent and
    /// commutative.
    ///
    /// If two clients gave one id to different requests, the request of the newer term wins.
    public func merged(with other: JobHeader) -> JobHeader {
        invariant(id == other.id, "headers of two jobs merged: \(id) and \(other.id)")
        if isDeleted || other.isDeleted, normalized != self || other.normalized != other {
            return normalized.merged(with: other.normalized)
        }
        var result = self
        result.dates = .merged(dates, other.dates)
        if other.termState.isNewer(than: termState) {
            result.termState = other.termState
            result.title = other.title
            result.request = other.request
            result.origin = other.origin
            result.owner = other.owner
            result.inputs = other.inputs
        } else if !termState.isNewer(than: other.termState) {
            result.termState.sheets = termState.sheets ?? other.termState.sheets
            result.termState.requirements = termState.requirements ?? other.termState.requirements
            result.termState.deaths = termState.deaths.merged(with: other.termState.deaths)
            result.termState.reason = .moreComplete(termState.reason, other.termState.reason)
        }
        if request == other.request {
            result.origin = ChildOrigin.moreComplete(origin, other.origin)
            result.owner = max(owner, other.owner)
            result.inputs = inputs.lexicographicallyPrecedes(other.inputs) ? other.inputs : inputs
        }
        if state < other.state {
            result.state = other.state
            result.note = other.note
            result.outputReplicas = other.outputReplicas
            result.replicaRemovals = other.replicaRemovals
        } else if state == other.state {
            if replicaRemovals == other.replicaRemovals {
                result.outputReplicas = Self.union(outputReplicas, other.outputReplicas)
            } else if replicaRemovals < other.replicaRemovals {
                result.outputReplicas = other.outputReplicas
                result.replicaRemovals = other.replicaRemovals
            }
            result.note = .moreComplete(note, other.note)
        }
        return result.normalized
    }

    /// Returns the four lowest node ids of both lists, sorted.
    static func union(_ a: [NodeID], _ b: [NodeID]) -> [NodeID] {
        Array(Set(a + b).sorted().prefix(maxOutputReplicas))
    }

    /// The hash that job tables sum up for comparison. All releases must agree on it. It covers the replica
    /// nodes, since two lists may have the same length, and counts a full list twice.
    var comparisonHash: UInt64 {
        let replicas = outputReplicas.reduce(UInt64(0)) { $0 &+ scrambled($1.short) }
        let flags: UInt64 = (note.code == .republished ? 1 : 0) + (termState.requirements == nil ? 0 : 2)
        let counts = UInt64(4 * inputs.count + (termState.sheets?.count ?? 0) + owner.utf8.count)
        return rumour.comparisonHash &+ (origin?.comparisonHash ?? 0) &+ flags &+ counts
            &+ replicas &* (outputReplicas.count < Self.maxOutputReplicas ? 1 : 2)
    }

    private var inputsSize: Int { inputs.isEmpty ? 0 : 3 + 16 * inputs.count }

    /// The rumour that announces this header.
    public var rumour: JobRumour {
        JobRumour(
            job: id, term: termState.term, revision: termState.revision, state: state,
            outputReplicaCount: outputReplicas.count, replicaRemovals: replicaRemovals)
    }
}

/// Announces in gossip, in at most 100 bytes, that a job's header changed. The header itself is fetched over
/// a link (Jobs.md, The job table).
public struct JobRumour: Hashable, Sendable {
    public let job: JobID
    public let term: Term
    /// The header's revision inside the term.
    public let revision: UInt32
    /// A hash of the header's run state.
    public let stateStamp: UInt64
    /// The header's run, which lets most receivers decide without fetching the header.
    public let run: RunID
    /// How many replica nodes are named.
    public let outputReplicaCount: Int
    /// The number of removals from the list of replica nodes.
    public let replicaRemovals: UInt32

    init(
        job: JobID, term: Term, revision: UInt32, state: RunState, outputReplicaCount: Int,
        replicaRemovals: UInt32 = 0
    ) {
        self.job = job
        self.term = term
        self.revision = revision
        self.run = state.run
        self.outputReplicaCount = outputReplicaCount
        self.replicaRemovals = replicaRemovals
        stateStamp = Self.stamp(state)
    }

    public init(
        job: JobID, term: Term, revision: UInt32, stateStamp: UInt64, run: RunID, outputReplicaCount: Int,
        replicaRemovals: UInt32 = 0
    ) {
        self.job = job
        self.term = term
        self.revision = revision
        self.stateStamp = stateStamp
        self.run = run
        self.outputReplicaCount = outputReplicaCount
        self.replicaRemovals = replicaRemovals
    }

    /// The size in bytes: job 16, term 24, revision 4, stamp 8, run 4, replica count 1, removals 4.
    public static let encodedSize = 61

    /// A hash of the state that is the same on every node.
    static func stamp(_ state: RunState) -> UInt64 {
        var h = scrambled(UInt64(state.run.number))
        h = scrambled(h ^ UInt64(state.outcome.rank.kind))
        h = scrambled(h ^ UInt64(truncatingIfNeeded: state.outcome.rank.done))
        h = scrambled(h ^ state.author.counter)
        h = scrambled(h ^ state.author.node.short)
        h = scrambled(h ^ state.author.start)
        return scrambled(h ^ (state.outcome.outputs?.words.0 ?? 0))
    }

    /// Returns true unless `header` certainly includes the change that the rumour announces.
    public func mayAddInformation(to header: JobHeader?) -> Bool {
        guard let header else { return true }
        if term > header.term || (term == header.term && revision > header.termState.revision) { return true }
        guard run >= header.state.run else { return false }
        return stateStamp != Self.stamp(header.state) || replicaRemovals > header.replicaRemovals
            || replicaRemovals == header.replicaRemovals && outputReplicaCount > header.outputReplicas.count
    }

    /// A hash of all fields. Bucket digests are sums of these hashes.
    var comparisonHash: UInt64 {
        var h = scrambled(job.high ^ scrambled(job.low))
        h = scrambled(h ^ term.counter ^ scrambled(term.node.short ^ scrambled(term.start)))
        h = scrambled(h ^ UInt64(revision))
        return scrambled(h ^ stateStamp ^ UInt64(outputReplicaCount) ^ UInt64(replicaRemovals) << 8)
    }
}

extension String {
    /// Truncates the string at a character boundary to at most `limit` bytes of UTF-8.
    func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var count = 0
        return prefix { letter in
            count += letter.utf8.count
            return count <= limit - 3
        } + "…"
    }
}
