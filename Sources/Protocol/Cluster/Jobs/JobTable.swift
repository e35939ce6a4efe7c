// Every node knows every job by its header. Changes travel as rumours, the headers themselves are pulled, and
// what the rumours miss is found by comparing digests. No job is ever forgotten (Jobs.md).

/// A header on its way to another node.
public struct AgedHeader: Hashable, Sendable {
    /// The header.
    public let header: JobHeader
    /// How long ago the sender saw the job end; zero for a live one.
    public let finishedFor: Span

    /// `header`, which ended `finishedFor` ago.
    public init(header: JobHeader, finishedFor: Span) {
        self.header = header
        self.finishedFor = finishedFor
    }
}

/// What two nodes tell each other to make their books equal.
public enum JobTableMessage: Equatable, Sendable {
    /// "My book's 16-byte digest."
    case root(UInt64, UInt64)
    /// The digests of the 256 buckets, after the roots differed; `answer` asks for the receiver's.
    case buckets([UInt64], answer: Bool)
    /// The digests of the slices of one large bucket, after its digests differed. Release 0.4.0 gets none.
    case slices(UInt8, [UInt64], answer: Bool)
    /// Headers, at most `JobTable.chunk` in one message; the receiver merges them.
    case headers([AgedHeader])
    /// "Send me these", after a rumour; at most `JobTable.chunk`.
    case want([JobID])
}

/// All headers that a node knows.
public struct JobTable: Sendable {
    /// The most headers in one message: with 4 KiB each, well under 1 MiB.
    public static let chunk = 200
    static let liveLimit = 10_000
    /// After this time another node is asked for a header.
    static let answerTime = Span.seconds(1)

    /// What the owner of the book has to do.
    public enum Action: Equatable, Sendable {
        /// This header is new or changed: store it, watch its coordinator, tell the UI.
        case changed(JobHeader)
        /// Put this rumour into gossip.
        case rumour(JobRumour)
        /// Send this message.
        case send(JobTableMessage, to: NodeID)
        /// A peer broke the rules.
        case drop(NodeID, reason: String)
    }

    /// A header that a node was asked for, and who else spoke of the job since, with what news.
    private struct Asked {
        let at: Instant
        var later: (peer: NodeID, news: JobRumour?)?
    }

    /// All headers, in the order in which they came.
    public private(set) var headers: [JobHeader] = []
    /// Where each job is in `headers`. A dictionary of headers would take three times the memory.
    private var places: [JobID: Int] = [:]
    /// How the jobs stand.
    public private(set) var counts = JobCounts()
    /// The jobs that make sheets, by the job of their whole.
    private var sheetIDs: [JobID: Set<JobID>] = [:]
    private var sheetCount = 0
    private var asked: [JobID: Asked] = [:]
    private(set) var finishedAt: [JobID: Instant] = [:]
    /// Ended jobs of which nobody has said yet when that was: those who know better are believed.
    private var guesses: Set<JobID> = []
    private(set) var bucketSums = [UInt64](repeating: 0, count: JobTable.bucketCount)
    /// The jobs of each bucket.
    private(set) var buckets = [[JobID]](repeating: [], count: JobTable.bucketCount)
    /// The next exchange begins with this bucket, so that each has its turn.
    var nextBucket = 0
    private var lifetime: JobLifetime?
    /// The protocol fault that is switched on: for tests only.
    var fault: DeliberateFault?

    /// An empty book.
    public init() {}

    /// The header of a job.
    public subscript(id: JobID) -> JobHeader? { places[id].map { headers[$0] } }

    /// How many jobs the book knows.
    public var count: Int { headers.count }

    /// All headers, by id.
    public var all: [JobHeader] { places.keys.sorted().compactMap { self[$0] } }

    /// The jobs that make or made sheets of a mosaic, by id.
    public func sheets(of whole: JobID, includingDeleted: Bool = false) -> [JobHeader] {
        sheetIDs[whole]?.sorted().compactMap { self[$0] }.filter { includingDeleted || !$0.isDeleted }
            ?? []
    }

    /// Whether any job makes a sheet.
    var hasSheets: Bool { sheetCount > 0 }

    /// The job of the mosaic that a job makes a sheet of; nil for other jobs, and while that one is unknown.
    public func whole(of header: JobHeader) -> JobHeader? {
        header.sheet.flatMap { self[$0.whole] }.flatMap { $0.sheet == nil ? $0 : nil }
    }

    /// When `advance` has something to delete.
    public var nextDeadline: Instant? { lifetime?.due }

    /// How many of them have not ended.
    public var live: Int { headers.count - finishedAt.count }

    /// How long ago a job ended; nil while it goes on.
    public func age(ofEnded id: JobID, now: Instant) -> Span? { finishedAt[id].map { now - $0 } }

    /// True when one more live job would break the bound (S11): a submit is answered "too many jobs".
    public var isFull: Bool { live >= Self.liveLimit }

    // MARK: Events

    /// Our own coordinator changed a header, or the disk told what it held at the start.
    public mutating func update(_ header: JobHeader, finishedFor: Span = .zero, now: Instant) -> [Action] {
        let isGuess = finishedFor == .zero && self[header.id] == nil
        guard let merged = merge(header, finishedFor: finishedFor, isGuess: isGuess, now: now) else {
            return []
        }
        return announce(merged, now)
    }

    /// A rumour came in with gossip from `peer`.
    public mutating func heard(_ rumour: JobRumour, from peer: NodeID, now: Instant) -> [Action] {
        rumour.tellsNews(to: self[rumour.job]) ? wants(rumour.job, of: peer, rumour, now: now) : []
    }

    /// Asks for a header, one node at a time: while its answer is on the way, others would send the same.
    mutating func wants(_ job: JobID, of peer: NodeID, _ news: JobRumour? = nil, now: Instant) -> [Action] {
        if let asked = asked[job], now - asked.at < Self.answerTime {
            self.asked[job]?.later = (peer, news)
            return []
        }
        if asked.count >= Self.chunk { asked = asked.filter { now - $0.value.at < Self.answerTime } }
        asked[job] = Asked(at: now)
        return [.send(.want([job]), to: peer)]
    }

    /// A header came. What was heard meanwhile may tell of a newer one.
    private mutating func answered(_ job: JobID, now: Instant) -> [Action] {
        guard let asked = asked.removeValue(forKey: job), let (peer, news) = asked.later else { return [] }
        return news?.tellsNews(to: self[job]) ?? false ? wants(job, of: peer, news, now: now) : []
    }

    /// A header came in an exchange, perhaps because this node asked how old its job is.
    mutating func noteAnswer(_ aged: AgedHeader, now: Instant) {
        guard aged.header.state.run == self[aged.header.id]?.state.run else { return }
        lifetime?.heard(aged.finishedFor, of: aged.header.id, now: now)
    }

    /// A header from `peer`, in an exchange or with any message.
    public mutating func received(_ aged: AgedHeader, from peer: NodeID, now: Instant) -> [Action] {
        if let flaw = aged.header.flaw { return [.drop(peer, reason: flaw)] }
        guard aged.finishedFor >= .zero else {
            return [.drop(peer, reason: "a job that ended in the future")]
        }
        if self[aged.header.id] == nil, aged.header.isLive, isFull {
            return [.drop(peer, reason: "more than \(Self.liveLimit) running jobs")]
        }
        let (age, isGuess) = (aged.finishedFor, aged.finishedFor == .zero)
        guard let merged = merge(aged.header, finishedFor: age, isGuess: isGuess, now: now) else {
            return answered(aged.header.id, now: now)
        }
        return announce(merged, now) + answered(merged.id, now: now)
    }

    /// Deletes what has had its time.
    ///
    /// - Parameter view: who can be asked how old a job is; nil: this node is alone.
    public mutating func advance(now: Instant, view: PeerView? = nil) -> [Action] {
        lifetime?.due.map { $0 <= now } == true ? deleteTheOld(now, view) : []
    }

    // MARK: Deleting

    /// The job is deleted: whatever anybody says of it from now on, it stays so.
    public mutating func delete(_ id: JobID, now: Instant) -> [Action] {
        guard let header = self[id], !header.isDeleted else { return [] }
        return update(header.deleted, now: now)
    }

    /// A header changed. Sheets go with their whole: on every node by itself, also those that the node which
    /// deleted the whole never heard of.
    private mutating func announce(_ header: JobHeader, _ now: Instant) -> [Action] {
        let news: [Action] = [.changed(header), .rumour(header.rumour)]
        guard !fault.is.sheetsOutliveDeletion else { return news }
        if header.isDeleted {
            return news + sheets(of: header.id).flatMap { delete($0.id, now: now) }
        }
        return whole(of: header)?.isDeleted == true ? delete(header.id, now: now) : news
    }

    /// A sheet stays as long as its whole, however long ago it ended itself.
    func agesWithItsWhole(_ id: JobID) -> Bool {
        self[id].map { !$0.isDeleted && whole(of: $0) != nil } ?? false
    }

    /// From now on jobs are deleted when they ended so long ago: in the whole cluster, by the first node that
    /// finds it.
    public mutating func keepEnded(for span: Span, now: Instant) { lifetime = JobLifetime(span, now: now) }

    private mutating func deleteTheOld(_ now: Instant, _ view: PeerView?) -> [Action] {
        let ends = finishedAt.filter { id, _ in
            places[id].map { !headers[$0].isDeleted && whole(of: headers[$0]) == nil } ?? false
        }
        let isAlone = (view?.peers.count ?? 1) == 1
        guard let verdict = lifetime?.judge(ends, most: Self.chunk, isAlone: isAlone, now: now) else {
            return []
        }
        finishedAt.merge(verdict.younger) { $1 }
        var questions: [Action] = []
        if let first = verdict.doubted.first, let others = view?.others, !others.isEmpty {
            // Others each time, so that the work is shared.
            questions = (0..<min(JobLifetime.maxAsked, others.count)).map { place in
                let peer = others[(Int(first.low % UInt64(others.count)) + place) % others.count]
                return .send(.want(verdict.doubted), to: peer.id)
            }
        }
        return questions + verdict.over.flatMap { delete($0, now: now) }
    }

    // MARK: Helpers

    /// The merged header if it differs from what was known.
    private mutating func merge(
        _ header: JobHeader, finishedFor age: Span, isGuess: Bool, now: Instant
    ) -> JobHeader? {
        let old = self[header.id]
        var merged = old?.merged(with: header) ?? header.settled
        if fault.is.termsByCounter, let old, old.term.counter == header.term.counter, old.term != header.term
        {
            merged.reign = old.reign
        }
        if fault.is.manifestOrderIgnored { merged.state = header.state }
        if fault.is.deletedJobsReturn, merged.isDeleted, !header.isDeleted { merged = header }
        // An age is that of one run's end: a resumed job is as old as its last run, and a deleted one as its
        // deletion.
        if let old, merged.state.run != old.state.run { forgetEnd(of: merged.id) }
        let isSameEnd = merged.state.run == header.settled.state.run
        if let old {
            if !merged.isLive, isSameEnd { note(finished: merged, at: now - age, isGuess) }
            guard old != merged else { return nil }
            unlist(old)
        }
        list(merged)
        if merged.isLive {
            forgetEnd(of: merged.id)
        } else if isSameEnd {
            note(finished: merged, at: now - age, isGuess)
        }
        return merged
    }

    /// Puts a header into the book, its sums and its lists of sheets.
    private mutating func list(_ header: JobHeader) {
        if let place = places[header.id] {
            headers[place] = header
        } else {
            places[header.id] = headers.count
            headers.append(header)
            buckets[Self.bucket(header.id)].append(header.id)
        }
        bucketSums[Self.bucket(header.id)] &+= header.word
        counts.add(header, 1)
        guard let whole = header.sheet?.whole else { return }
        sheetIDs[whole, default: []].insert(header.id)
        sheetCount += 1
    }

    /// Takes a header out of the sums and the lists of sheets.
    private mutating func unlist(_ header: JobHeader) {
        bucketSums[Self.bucket(header.id)] &-= header.word
        counts.add(header, -1)
        guard let whole = header.sheet?.whole else { return }
        sheetIDs[whole]?.remove(header.id)
        if sheetIDs[whole]?.isEmpty == true { sheetIDs[whole] = nil }
        sheetCount -= 1
    }

    private mutating func forgetEnd(of job: JobID) {
        finishedAt[job] = nil
        guesses.remove(job)
    }

    /// What this node knows of a job's end stands: the clock of another one may be wrong.
    private mutating func note(finished header: JobHeader, at time: Instant, _ isGuess: Bool) {
        let id = header.id
        if let known = finishedAt[id], isGuess || !guesses.contains(id) || known <= time { return }
        if isGuess { guesses.insert(id) } else { guesses.remove(id) }
        finishedAt[id] = time
        if !header.isDeleted { lifetime?.ended(id, at: time) }
    }
}
