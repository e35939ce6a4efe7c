// The part of a job that every node keeps. Two orders live in it and are never mixed: the term decides who
// coordinates (and with it everything a coordinator says about its reign), the run and its manifest decide
// how the job stands.

/// What a coordinator does at the moment: words for people, apart from `ended`, which says that nothing more
/// will come.
public enum JobPhase: UInt8, Hashable, Sendable {
    case accepted, planning, running, waitingForRoom, waitingForInput, waitingForEngine, assembling, ended
    /// No live node has the plan; after a quarter of an hour the run fails.
    case waitingForPlan
}

/// What the coordinator of one term says; a higher term replaces it as a whole (Jobs.md, Terms).
public struct Reign: Hashable, Sendable {
    /// Who coordinates.
    public var term: Term
    /// Counts the changes of this value inside the term.
    public var revision: UInt32 = 0
    /// The nodes whose disks hold the whole record, besides the coordinator's: at most two.
    public var keepers: [NodeID] = []
    /// What happens now.
    public var phase = JobPhase.accepted { didSet { if phase != oldValue { reason = .none } } }
    /// What the phase waits for or how far it is, in at most 1024 bytes; empty when it just goes on.
    public var reason = JobReason.none
    /// The plan's digest, once there is one.
    public var plan: Digest?
    /// The engine fingerprint to which the job is pinned, once planning began.
    public var fingerprint: Digest?
    /// How far the plan's sheets are, once they are handed out.
    public var sheets: SheetTally?
    /// Passes from term to term, and from run to run.
    public var deaths = PhaseDeaths()

    /// The start of `term`.
    public init(term: Term) { self.term = term }

    /// True when `self` says something newer than `other`.
    public func isNewer(than other: Reign) -> Bool {
        term == other.term ? revision > other.revision : term > other.term
    }
}

/// A job as every node knows it; at most 4 KiB (Jobs.md). No counts: these are asked of the coordinator.
public struct JobHeader: Hashable, Sendable {
    /// The most bytes that a header may take, S11.
    public static let sizeLimit = 4096
    /// The most bytes of a title: 200 characters of four.
    static let titleLimit = 800
    /// The most bytes of a title that releases without long titles accept.
    static let shortTitleLimit = 256
    /// Bytes of the note, and of the phase's reason.
    static let noteLimit = 1024
    /// The most output holders that a header names.
    public static let holderLimit = 4

    /// Which job.
    public let id: JobID
    /// For people; at most 800 bytes of UTF-8.
    public internal(set) var title: String
    /// The request's digest; its content is fetched on demand.
    public internal(set) var request: Digest
    /// Who coordinates, and what it says.
    public internal(set) var reign: Reign
    /// How the job stands.
    public internal(set) var state: RunState
    /// Why it stands so, in a sentence of at most 1024 bytes; empty when all is well. Belongs to `state`.
    public internal(set) var note: JobReason
    /// Where the files of `state` are (`RunFiles`), sorted; at most four.
    public internal(set) var outputHolders: [NodeID]
    /// Counts how often a node left that list: the list with the higher count replaces the other.
    public internal(set) var holderChanges: UInt32
    /// Of which mosaic the job makes a sheet; nil for a job of a user.
    public internal(set) var sheet: SheetOrigin?
    /// When it ran; nil where nobody has said so. Books do not compare it, because older releases drop it.
    public var dates: JobDates?
    /// The name of the token that submitted it. Jobs without one take their turns together.
    public var owner = ""

    /// A new job, accepted by `term`'s coordinator.
    public init(id: JobID, title: String, request: Digest, term: Term) {
        self.init(
            id: id, title: title, request: request, reign: Reign(term: term),
            state: RunState(run: .first, manifest: .running, author: term))
    }

    /// A header as it was stored or received.
    public init(
        id: JobID, title: String, request: Digest, reign: Reign, state: RunState, note: JobReason = .none,
        outputHolders: [NodeID] = [], holderChanges: UInt32 = 0, sheet: SheetOrigin? = nil
    ) {
        self.sheet = sheet
        self.id = id
        self.title = title
        self.request = request
        self.reign = reign
        self.state = state
        self.note = note
        self.outputHolders = outputHolders
        self.holderChanges = holderChanges
    }

    /// Who coordinates.
    public var term: Term { reign.term }

    /// Why the job stands as it does, or what it waits for; empty when all is well.
    public var reason: JobReason { note.isEmpty ? reign.reason : note }

    /// Work on the job goes on: it runs, or a partial of a lower term was heard of while a higher term still
    /// runs.
    public var isLive: Bool {
        switch state.manifest {
        case .running: true
        case .partial: reign.phase != .ended && state.author < reign.term
        case .cancelled, .complete: false
        }
    }

    /// The title as releases without long titles accept it; nil when it is no longer than that.
    public var shortTitle: String? {
        title.utf8.count > Self.shortTitleLimit ? title.cut(toBytes: Self.shortTitleLimit) : nil
    }

    /// A title for people: at most 200 characters, and no more bytes than a header takes.
    public static func title(_ text: String) -> String {
        (text.count > 200 ? String(text.prefix(199)) + "…" : text).cut(toBytes: titleLimit)
    }

    /// Bytes on the wire, counted generously: fixed fields, texts and lists with their lengths.
    public var encodedSize: Int {
        let long = title.utf8.count > Self.shortTitleLimit ? 4 + Self.shortTitleLimit : 0
        let texts = 3 * 4 + long + title.utf8.count + note.encodedSize + reign.reason.encodedSize
        let nodes = 2 * 2 + 8 * (reign.keepers.count + outputHolders.count)
        let sheets = (sheet == nil ? 2 : 66) + (reign.sheets == nil ? 0 : 10)
        return 18 + 34 + (31 + 6 + 2 + 68) + (8 + 2 + 6 + 34 + 28) + 6 + texts + nodes + sheets
            + (reign.deaths.isEmpty ? 0 : 5) + (dates == nil ? 0 : JobDates.encodedSize)
            + (owner.isEmpty ? 0 : 2 + owner.utf8.count)
    }

    /// Nil, or why a peer's header is refused (S11).
    public var flaw: String? {
        if title.utf8.count > Self.titleLimit { return "job title over 800 bytes" }
        if note.text.utf8.count > Self.noteLimit { return "job note over 1024 bytes" }
        if reign.reason.text.utf8.count > Self.noteLimit { return "reason of a job's phase over 1024 bytes" }
        if note.file != nil || reign.reason.file != nil { return "a file in the reason of a job" }
        if !owner.isEmpty, !NamedToken.isName(owner) { return "an invalid owner" }
        if reign.keepers.count > 2 { return "more than two keepers" }
        if outputHolders.count > Self.holderLimit { return "more than four output holders" }
        if !reign.term.isPlausible || !state.author.isPlausible { return "an invalid term" }
        if state.run.number == 0 || state.run.number == .max { return "an invalid run" }
        if case .partial(let done, _) = state.manifest, done < 0 { return "negative count of tasks" }
        if let sheet, sheet.whole == id || !(1...SheetOrigin.maxCount).contains(sheet.number) {
            return "an invalid sheet"
        }
        if let tally = reign.sheets, tally.ended < 0 || tally.ended > tally.count {
            return "an invalid count of sheets"
        }
        return encodedSize > Self.sizeLimit ? "job header over 4 KiB" : nil
    }

    /// Both headers in one: the newer reign, the higher state. Idempotent, and the order of merging does not
    /// matter.
    ///
    /// Two clients may give one id to two requests. Then that of the newer reign stands.
    public func merged(with other: JobHeader) -> JobHeader {
        precondition(id == other.id, "headers of two jobs merged: \(id) and \(other.id)")
        if isDeleted || other.isDeleted, settled != self || other.settled != other {
            return settled.merged(with: other.settled)
        }
        var result = self
        result.dates = .merged(dates, other.dates)
        if other.reign.isNewer(than: reign) {
            (result.reign, result.title, result.request) = (other.reign, other.title, other.request)
            (result.sheet, result.owner) = (other.sheet, other.owner)
        } else if !reign.isNewer(than: other.reign) {
            result.reign.sheets = reign.sheets ?? other.reign.sheets
            result.reign.deaths = reign.deaths.merged(with: other.reign.deaths)
            result.reign.reason = .fuller(reign.reason, other.reign.reason)
        }
        if request == other.request {
            (result.sheet, result.owner) = (SheetOrigin.fuller(sheet, other.sheet), max(owner, other.owner))
        }
        if state < other.state {
            result.state = other.state
            result.note = other.note
            (result.outputHolders, result.holderChanges) = (other.outputHolders, other.holderChanges)
        } else if state == other.state {
            if holderChanges == other.holderChanges {
                result.outputHolders = Self.union(outputHolders, other.outputHolders)
            } else if holderChanges < other.holderChanges {
                (result.outputHolders, result.holderChanges) = (other.outputHolders, other.holderChanges)
            }
            result.note = .fuller(note, other.note)
        }
        return result.settled
    }

    /// The lowest four of both lists, sorted.
    static func union(_ a: [NodeID], _ b: [NodeID]) -> [NodeID] {
        Array(Set(a + b).sorted().prefix(holderLimit))
    }

    /// What books add up to compare themselves. It counts what an older node leaves out when it hands a
    /// header on, so that the next comparison mends that; and who is on a full list of holders, which cannot
    /// grow to tell of a difference.
    var word: UInt64 {
        let holders = outputHolders.count < Self.holderLimit ? [] : outputHolders
        let extra = holders.reduce(sheet?.word ?? 0) { $0 &+ scrambled($1.short) }
        return rumour.word &+ extra &+ UInt64(reign.sheets?.count ?? 0) &+ UInt64(owner.utf8.count)
    }

    /// What a rumour of this header says.
    public var rumour: JobRumour {
        JobRumour(
            job: id, term: reign.term, revision: reign.revision, state: state, holders: outputHolders.count,
            holderChanges: holderChanges)
    }
}

/// "This job's header changed": at most 100 bytes in gossip; the header itself is pulled over a link
/// (Jobs.md, The job book).
public struct JobRumour: Hashable, Sendable {
    /// Which job.
    public let job: JobID
    /// The header's term.
    public let term: Term
    /// The header's revision inside the term.
    public let revision: UInt32
    /// The header's state; on the wire the author and the outputs are shortened to a 16-byte hash.
    public let stateStamp: UInt64
    /// The run, so that most hearers can decide without asking.
    public let run: RunID
    /// How many output holders are named.
    public let holders: Int
    /// How often one left their list.
    public let holderChanges: UInt32

    init(
        job: JobID, term: Term, revision: UInt32, state: RunState, holders: Int, holderChanges: UInt32 = 0
    ) {
        self.job = job
        self.term = term
        self.revision = revision
        self.run = state.run
        (self.holders, self.holderChanges) = (holders, holderChanges)
        stateStamp = Self.stamp(state)
    }

    /// A rumour as it was received.
    public init(
        job: JobID, term: Term, revision: UInt32, stateStamp: UInt64, run: RunID, holders: Int,
        holderChanges: UInt32 = 0
    ) {
        (self.job, self.term, self.revision, self.stateStamp) = (job, term, revision, stateStamp)
        (self.run, self.holders, self.holderChanges) = (run, holders, holderChanges)
    }

    /// Job 16, term 24, revision 4, stamp 8, run 4, holders 1, their changes 4.
    public static let encodedSize = 61

    /// A hash of the state that is the same on every node.
    static func stamp(_ state: RunState) -> UInt64 {
        var h = scrambled(UInt64(state.run.number))
        h = scrambled(h ^ UInt64(state.manifest.rank.kind))
        h = scrambled(h ^ UInt64(truncatingIfNeeded: state.manifest.rank.done))
        h = scrambled(h ^ state.author.counter)
        h = scrambled(h ^ state.author.node.short)
        h = scrambled(h ^ state.author.start)
        return scrambled(h ^ (state.manifest.outputs?.words.0 ?? 0))
    }

    /// True unless `header` certainly holds all that the rumour speaks of.
    public func tellsNews(to header: JobHeader?) -> Bool {
        guard let header else { return true }
        if term > header.term || (term == header.term && revision > header.reign.revision) { return true }
        guard run >= header.state.run else { return false }
        return stateStamp != Self.stamp(header.state) || holderChanges > header.holderChanges
            || holderChanges == header.holderChanges && holders > header.outputHolders.count
    }

    /// A word that changes with anything the rumour says; bucket digests are sums of these.
    var word: UInt64 {
        var h = scrambled(job.high ^ scrambled(job.low))
        h = scrambled(h ^ term.counter ^ scrambled(term.node.short ^ scrambled(term.start)))
        h = scrambled(h ^ UInt64(revision))
        return scrambled(h ^ stateStamp ^ UInt64(holders) ^ UInt64(holderChanges) << 8)
    }
}

extension String {
    /// As much of it as fits into so many bytes of UTF-8, whole characters.
    func cut(toBytes limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var count = 0
        return prefix { letter in
            count += letter.utf8.count
            return count <= limit - 3
        } + "…"
    }
}
