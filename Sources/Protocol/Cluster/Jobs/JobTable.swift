// The job table holds the header of every job, on every node. Gossip announces changes, nodes then fetch the
// headers, and periodic digest comparisons find what gossip missed. No entry is ever removed (Jobs.md).

/// A job header and its age, as sent to another node.
public struct AgedHeader: Hashable, Sendable {
    public let header: JobHeader
    /// How long ago the sender saw the job end; zero for a live one.
    public let finishedFor: Span

    /// Creates an entry for a job that ended `finishedFor` ago.
    public init(header: JobHeader, finishedFor: Span) {
        self.header = header
        self.finishedFor = finishedFor
    }
}

/// A message with which two nodes synchronise their job tables.
public enum JobTableMessage: Equatable, Sendable {
    /// The 16-byte digest of the sender's table.
    case root(UInt64, UInt64)
    /// The digests of the 256 buckets, after the roots differed; `answer` asks for the receiver's.
    case buckets([UInt64], answer: Bool)
    /// The digests of the slices of one large bucket, after its digests differed.
    case slices(UInt8, [UInt64], answer: Bool)
    /// Headers, at most `JobTable.chunk` in one message; the receiver merges them.
    case headers([AgedHeader])
    /// Requests the headers of at most `JobTable.chunk` jobs, as after a rumour.
    case want([JobID])
}

/// All headers that a node knows.
public struct JobTable: Sendable {
    /// The most headers in one message: with 4 KiB each, well under 1 MiB.
    public static let chunk = 200
    /// Submissions are refused while this many jobs have not ended.
    static let liveLimit = 10_000
    /// After this time another node is asked for a header.
    static let answerTime = Span.seconds(1)

    /// An action for the caller to perform.
    public enum Action: Equatable, Sendable {
        /// This header is new or changed: store it, watch its coordinator, tell the UI.
        indirect case changed(JobHeader)
        /// Put this rumour into gossip.
        case rumour(JobRumour)
        /// Send this message.
        case send(JobTableMessage, to: NodeID)
        /// A peer broke the rules.
        case drop(NodeID, reason: String)
    }

    /// A pending request for a header, and the last peer that has mentioned the job since.
    private struct Asked {
        let at: Instant
        var laterMention: (peer: NodeID, news: JobRumour?)?
    }

    private struct Slot: Hashable {
        let parent: JobID
        let kind: ChildKind
        let number: Int

        init(_ origin: ChildOrigin) {
            parent = origin.parent
            kind = origin.kind
            number = origin.number
        }
    }

    /// All headers, in the order in which they came.
    public private(set) var headers: [JobHeader] = []
    /// Where each job is in `headers`. A dictionary of headers would take three times the memory.
    private var indexByID: [JobID: Int] = [:]
    /// The number of jobs in each state.
    public private(set) var counts = JobCounts()
    /// The child jobs, by their parent.
    private var childIDs: [JobID: Set<JobID>] = [:]
    private var childCount = 0
    /// The child jobs by their parent, kind and number, and the slots that have several of them.
    private var variantIDs: [Slot: [JobID]] = [:]
    private var contestedSlots: Set<Slot> = []
    private var pendingRequests: [JobID: Asked] = [:]
    /// When each job ended. Ages follow real time, so these and `lifetime` have the time of the process.
    private(set) var finishedAt: [JobID: Instant] = [:]
    /// How far the time of the jobs, which the events pass in, is behind that of the process.
    var clockLag = Span.zero
    /// The ended jobs whose end time is a guess, which a peer may correct.
    private var guessedEnds: Set<JobID> = []
    private(set) var bucketSums = [UInt64](repeating: 0, count: JobTable.bucketCount)
    /// The jobs of each bucket.
    private(set) var buckets = [[JobID]](repeating: [], count: JobTable.bucketCount)
    /// The next exchange begins with this bucket, so that each has its turn.
    var nextBucket = 0
    private var lifetime: JobLifetime?
    /// The jobs that names point to. They never expire.
    var namedJobs: Set<JobID> = []
    /// The injected protocol bug, for tests only.
    var fault: DeliberateFault?

    public init() {}

    /// The header of a job.
    public subscript(id: JobID) -> JobHeader? { indexByID[id].map { headers[$0] } }

    /// How many jobs the job table knows.
    public var count: Int { headers.count }

    /// All headers, by id.
    public var all: [JobHeader] { indexByID.keys.sorted().compactMap { self[$0] } }

    /// Returns a job's children of all kinds, including those of earlier runs, sorted by id.
    public func children(of parent: JobID, includingDeleted: Bool = false) -> [JobHeader] {
        childIDs[parent]?.sorted().compactMap { self[$0] }.filter { includingDeleted || !$0.isDeleted }
            ?? []
    }

    /// Returns a job's children of one kind, including those of earlier runs, sorted by id.
    public func children(_ kind: ChildKind, of parent: JobID, includingDeleted: Bool = false) -> [JobHeader] {
        // Only the headers that are returned are copied, because a job may have thousands of sheets.
        childIDs[parent, default: []].compactMap { indexByID[$0] }
            .filter { headers[$0].origin?.kind == kind && (includingDeleted || !headers[$0].isDeleted) }
            .sorted { headers[$0].id < headers[$1].id }.map { headers[$0] }
    }

    /// Returns all child jobs that have the parent, the kind and the number of this one, including itself.
    public func variants(of child: JobHeader) -> [JobHeader] {
        child.origin.flatMap { variantIDs[Slot($0)] }?.compactMap { self[$0] }.filter { !$0.isDeleted } ?? []
    }

    /// The child jobs that may not be in use. The many of jobs that completed at once are left out.
    var doubtfulChildren: [JobHeader] {
        var ids = Set(contestedSlots.flatMap { variantIDs[$0] ?? [] })
        for (parent, children) in childIDs
        where self[parent].map({ !$0.isComplete || $0.state.run > .first }) == true {
            ids.formUnion(children)
        }
        return ids.compactMap { self[$0] }
    }

    /// Whether any job is a child of another.
    var hasChildren: Bool { childCount > 0 }

    /// Returns the parent of a child job. It is nil for other jobs, and while the parent is unknown.
    public func parent(of header: JobHeader) -> JobHeader? {
        header.origin.flatMap { self[$0.parent] }.flatMap { $0.origin == nil ? $0 : nil }
    }

    /// Returns the id of a child job's parent without copying its header.
    func parentID(of id: JobID) -> JobID? { indexByID[id].flatMap { headers[$0].origin?.parent } }

    /// The time at which `advance` must next be called.
    public var nextDeadline: Instant? { lifetime?.due.map { $0 - clockLag } }

    /// The number of jobs that have not ended.
    public var live: Int { headers.count - finishedAt.count }

    /// How long ago a job ended; nil while it continues. Here `now` is the time of the process.
    public func age(ofEnded id: JobID, now: Instant) -> Span? { finishedAt[id].map { now - $0 } }

    /// Whether the limit of running jobs is reached (S11), so that submissions get "too many jobs".
    public var isFull: Bool { live >= Self.liveLimit }

    // MARK: Events

    /// Merges a header that a local coordinator changed, or that was read from disk at startup.
    public mutating func update(_ header: JobHeader, finishedFor: Span = .zero, now: Instant) -> [Action] {
        let isGuess = finishedFor == .zero && self[header.id] == nil
        guard let merged = merge(header, finishedFor: finishedFor, isGuess: isGuess, now: now) else {
            return []
        }
        return announce(merged, now)
    }

    /// A rumour came in with gossip from `peer`.
    public mutating func heard(_ rumour: JobRumour, from peer: NodeID, now: Instant) -> [Action] {
        rumour.mayAddInformation(to: self[rumour.job]) ? wants(rumour.job, of: peer, rumour, now: now) : []
    }

    /// Requests a header from one node at a time, since others would only send the same header.
    mutating func wants(_ job: JobID, of peer: NodeID, _ news: JobRumour? = nil, now: Instant) -> [Action] {
        if let pending = pendingRequests[job], now - pending.at < Self.answerTime {
            pendingRequests[job]?.laterMention = (peer, news)
            return []
        }
        if pendingRequests.count >= Self.chunk {
            pendingRequests = pendingRequests.filter { now - $0.value.at < Self.answerTime }
        }
        pendingRequests[job] = Asked(at: now)
        return [.send(.want([job]), to: peer)]
    }

    /// Handles a header's arrival, and asks again if a rumour has announced a newer one meanwhile.
    private mutating func answered(_ job: JobID, now: Instant) -> [Action] {
        guard let pending = pendingRequests.removeValue(forKey: job), let (peer, news) = pending.laterMention
        else { return [] }
        return news?.mayAddInformation(to: self[job]) ?? false ? wants(job, of: peer, news, now: now) : []
    }

    /// Records the age in a received header, which may answer this node's question about the job's expiry.
    mutating func noteAnswer(_ aged: AgedHeader, now: Instant) {
        guard aged.header.state.run == self[aged.header.id]?.state.run else { return }
        lifetime?.heard(aged.finishedFor, of: aged.header.id, now: now + clockLag)
    }

    /// Merges a header that `peer` sent in a table comparison or with any other message.
    public mutating func received(_ aged: AgedHeader, from peer: NodeID, now: Instant) -> [Action] {
        if let flaw = aged.header.flaw { return [.drop(peer, reason: flaw)] }
        guard aged.finishedFor >= .zero else {
            return [.drop(peer, reason: "a job that ended in the future")]
        }
        if self[aged.header.id] == nil, aged.header.isLive, isFull {
            return [.drop(peer, reason: "more than \(Self.liveLimit) running jobs")]
        }
        let age = aged.finishedFor
        let isGuess = aged.finishedFor == .zero
        guard let merged = merge(aged.header, finishedFor: age, isGuess: isGuess, now: now) else {
            return answered(aged.header.id, now: now)
        }
        return announce(merged, now) + answered(merged.id, now: now)
    }

    /// Deletes the jobs whose retention period has expired.
    ///
    /// - Parameter view: the nodes that can be asked for a job's age, or nil if this node is alone.
    public mutating func advance(now: Instant, view: PeerView? = nil) -> [Action] {
        nextDeadline.map { $0 <= now } == true ? deleteExpired(now, view) : []
    }

    // MARK: Deleting

    /// Deletes a job irreversibly.
    public mutating func delete(_ id: JobID, now: Instant) -> [Action] {
        guard let header = self[id], !header.isDeleted else { return [] }
        return update(header.deleted, now: now)
    }

    /// Announces a changed header. Each node deletes the children of a deleted parent itself, which covers
    /// children that the deleting node never heard of.
    private mutating func announce(_ header: JobHeader, _ now: Instant) -> [Action] {
        let news: [Action] = [.changed(header), .rumour(header.rumour)]
        guard !fault.isInjected.sheetsOutliveDeletion else { return news }
        if header.isDeleted {
            return news + children(of: header.id).flatMap { delete($0.id, now: now) }
        }
        return parent(of: header)?.isDeleted == true ? delete(header.id, now: now) : news
    }

    /// Sets the retention period. The first node that finds a job expired deletes it in the whole cluster.
    public mutating func keepEnded(for span: Span, now: Instant) {
        lifetime = JobLifetime(span, now: now + clockLag)
    }

    /// A child job expires with its parent, regardless of its own age.
    private mutating func deleteExpired(_ now: Instant, _ view: PeerView?) -> [Action] {
        let ends = finishedAt.filter { id, _ in
            indexByID[id].map { !headers[$0].isDeleted && parent(of: headers[$0]) == nil } ?? false
        }
        let isAlone = (view?.peers.count ?? 1) == 1
        let inputs = namedJobs.union(headers.filter(\.isLive).flatMap(\.inputs))
        guard
            let verdict = lifetime?.judge(
                ends, sparing: inputs, most: Self.chunk, isAlone: isAlone, now: now + clockLag)
        else { return [] }
        finishedAt.merge(verdict.younger) { $1 }
        var ageRequests: [Action] = []
        if let first = verdict.toConfirm.first, let others = view?.others, !others.isEmpty {
            // The peers vary with the job, to spread the load.
            ageRequests = (0..<min(JobLifetime.maxAsked, others.count)).map { offset in
                let peer = others[(Int(first.low % UInt64(others.count)) + offset) % others.count]
                return .send(.want(verdict.toConfirm), to: peer.id)
            }
        }
        return ageRequests + verdict.over.flatMap { delete($0, now: now) }
    }

    // MARK: Helpers

    /// Merges a header, and returns the result if it differs from the known one.
    private mutating func merge(
        _ header: JobHeader, finishedFor age: Span, isGuess: Bool, now: Instant
    ) -> JobHeader? {
        let old = self[header.id]
        var merged = old?.merged(with: header) ?? header.normalized
        if fault.isInjected.termsByCounter, let old, old.term.counter == header.term.counter,
            old.term != header.term
        {
            merged.termState = old.termState
        }
        if fault.isInjected.manifestOrderIgnored { merged.state = header.state }
        if fault.isInjected.deletedJobsReturn, merged.isDeleted, !header.isDeleted { merged = header }
        // A job's age counts from the end of its last run, or from its deletion.
        if let old, merged.state.run != old.state.run { forgetEnd(of: merged.id) }
        let isSameEnd = merged.state.run == header.normalized.state.run
        if let old {
            invariant(
                fault != nil || merged.state >= old.state,
                "job \(old.id) falls from \(old.state) to \(merged.state)")
            if !merged.isLive, isSameEnd { note(finished: merged, at: now + clockLag - age, isGuess) }
            guard old != merged else { return nil }
            unlist(old)
        }
        list(merged)
        if merged.isLive {
            forgetEnd(of: merged.id)
        } else if isSameEnd {
            note(finished: merged, at: now + clockLag - age, isGuess)
        }
        return merged
    }

    /// Adds a header to the job table, its digests and its lists of children.
    private mutating func list(_ header: JobHeader) {
        if let index = indexByID[header.id] {
            headers[index] = header
        } else {
            indexByID[header.id] = headers.count
            headers.append(header)
            buckets[Self.bucket(header.id)].append(header.id)
        }
        bucketSums[Self.bucket(header.id)] &+= header.comparisonHash
        counts.add(header, 1)
        guard let origin = header.origin else { return }
        childIDs[origin.parent, default: []].insert(header.id)
        variantIDs[Slot(origin), default: []].append(header.id)
        if variantIDs[Slot(origin)]?.count == 2 { contestedSlots.insert(Slot(origin)) }
        childCount += 1
    }

    /// Removes a header from the digests and the lists of children.
    private mutating func unlist(_ header: JobHeader) {
        bucketSums[Self.bucket(header.id)] &-= header.comparisonHash
        counts.add(header, -1)
        guard let origin = header.origin else { return }
        childIDs[origin.parent]?.remove(header.id)
        if childIDs[origin.parent]?.isEmpty == true { childIDs[origin.parent] = nil }
        variantIDs[Slot(origin)]?.removeAll { $0 == header.id }
        if variantIDs[Slot(origin)]?.count == 1 { contestedSlots.remove(Slot(origin)) }
        childCount -= 1
        invariant(childCount >= 0, "job \(header.id) was unlisted twice")
    }

    private mutating func forgetEnd(of job: JobID) {
        finishedAt[job] = nil
        guessedEnds.remove(job)
    }

    /// Records when a job ended. A known time is kept, since another node's clock may be wrong.
    private mutating func note(finished header: JobHeader, at time: Instant, _ isGuess: Bool) {
        let id = header.id
        if let known = finishedAt[id], isGuess || !guessedEnds.contains(id) || known <= time { return }
        if isGuess { guessedEnds.insert(id) } else { guessedEnds.remove(id) }
        finishedAt[id] = time
        if !header.isDeleted { lifetime?.ended(id, at: time) }
    }
}
