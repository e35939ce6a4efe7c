import API
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Mosaic
import Threads
import Wire

/// The histories of jobs on this node: it writes those of the jobs that it coordinates, gives them to the
/// nodes that keep the jobs' records, and keeps what others give to it. All are in the journal.
///
/// `@unchecked` stands for one rule: variables are touched on `queue` alone.
final class JobHistories: @unchecked Sendable {
    /// A history that is being written here.
    private struct Open {
        var history: JobHistory
        var writer: HistoryWriter
    }

    /// Changes are written and sent at most so often; large histories less often.
    private static let every = Duration.seconds(2)
    private static let soon = Duration.milliseconds(200)
    private static let bytesPerSecond = 50_000.0
    /// A receiver that is away is tried again for two minutes.
    private static let maxTries = 24
    private static let retryAfter = Duration.seconds(5)
    private static let maxSent = 1_000_000

    private let own: NodeID
    private let journal: Journal
    private let room: RoomWatch
    private let peers: any PeerFiles
    private let contents: JobContents
    private let log: @Sendable (String) -> Void
    private let queue = DispatchQueue(label: "arbutus history")
    private let sending = TransferQueue(atOnce: 2)
    /// Nodes that are given a job's history, for each job that is known here.
    private var keepers: [JobID: [NodeID]] = [:]
    private var open: [JobID: Open] = [:]
    /// Histories that are to be written.
    private var due: Set<JobID> = []
    private var names: [String: String] = [:]
    private var asked: Set<NodeID> = []
    /// Nodes that were lost in the last minute: one of them may be the coordinator that this node follows.
    private var losses: [(member: MemberNews, time: Double)] = []
    private var isClosed = false

    init(_ parts: JobShell.Parts, contents: JobContents, name: String) {
        (own, journal, room, peers) = (parts.own, parts.journal, parts.room, parts.peers)
        self.contents = contents
        log = { [logger = parts.logger] in logger.warning("\($0)") }
        if !name.isEmpty { names["\(parts.own)"] = name }
        asked = [parts.own]
    }

    // MARK: What happens

    /// A job's header is new or changed.
    func changed(_ header: JobHeader) {
        if header.isDeleted { return forget(header.id) }
        let time = Self.now
        queue.async { [self] in
            let others = [header.term.node] + header.reign.keepers + header.outputHolders
            keepers[header.id] = Set(others).subtracting([own]).sorted()
            if let chapter = open[header.id]?.writer.chapter,
                header.term.node != own || header.term.counter != chapter.term
            {
                // Another coordinator, or a later term of this one, writes the next chapter.
                due.insert(header.id)
                write(header.id)
                open[header.id] = nil
            }
            guard header.term.node == own, header.isLive || open[header.id] != nil else { return }
            let isSuccessor = open[header.id] == nil && header.term.counter > 1
            var work = open[header.id] ?? begin(header, at: time)
            let isNews = work.writer.heard(header, at: time)
            for loss in losses where isSuccessor { work.writer.heard(loss.member, at: loss.time) }
            // A short job may be over before anybody looked at its plan.
            if work.writer.chapter.sceneCount == 0 { work.writer.reads(scenes(of: header)) }
            open[header.id] = work
            if isNews { touch(header.id, after: header.isLive ? Self.every : Self.soon) }
        }
    }

    private func begin(_ header: JobHeader, at time: Double) -> Open {
        let history = stored(header.id)
        let known = history.chapters.first {
            $0.term == header.term.counter && $0.node == "\(header.term.node)"
        }
        return Open(history: history, writer: HistoryWriter(header, known: known, at: time))
    }

    /// The coordinator here looked at its tasks.
    func saw(_ sight: JobSnapshot, slots: [NodeID: Int], _ news: [Happening]) {
        let time = Self.now
        let job = sight.header.id
        queue.async { [self] in
            guard var work = open[job] else { return }
            open[job] = nil
            let steps = (work.writer.chapter.steps.count, work.writer.chapter.work.count)
            if work.writer.chapter.sceneCount == 0, sight.count > 0 {
                work.writer.reads(scenes(of: sight.header))
            }
            work.writer.see(sight, slots: slots, at: time)
            for case .steal(let steal) in news { work.writer.stole(steal, at: time) }
            let isNews = steps != (work.writer.chapter.steps.count, work.writer.chapter.work.count)
            open[job] = work
            if isNews { touch(job, after: Self.every) }
        }
    }

    private func scenes(of header: JobHeader) -> [HistoryChapter.SceneName] {
        guard let digest = header.reign.plan,
            let known = try? contents.plan(digest, of: header.id)
        else { return [] }
        return known.engine.plan.scenes.map { HistoryChapter.SceneName(id: $0.id, time: $0.acquired) }
    }

    /// A member is in another state.
    func heard(_ member: MemberNews) {
        let time = Self.now
        queue.async { [self] in
            if member.state == "alive", let node = NodeID(hexadecimal: member.node) { learnName(of: node) }
            losses.removeAll { $0.member.node == member.node || time - $0.time > 60 }
            if HistoryStep.tellsLoss(member.state) { losses.append((member, time)) }
            for job in open.keys.sorted() where open[job]?.writer.isOver == false {
                open[job]?.writer.heard(member, at: time)
                touch(job, after: Self.every)
            }
        }
    }

    /// The protocol asks something of this node.
    func note(_ action: JobAction) {
        let time = Self.now
        switch action {
        case .pull(let job, _, let result, _):
            queue.async { self.open[job]?.writer.asksFor(result.task, at: time) }
        case .assemble(let job, _, let assembly):
            queue.async {
                self.open[job]?.writer.assembles(assembly.makers, missing: assembly.missing, at: time)
            }
        case .changed(let header): changed(header)
        default: break
        }
    }

    /// The shell tells the protocol something.
    func note(_ event: JobEvent) {
        guard case .pulled(let job, _, let result, let node, .held) = event else { return }
        let time = Self.now
        queue.async { self.open[job]?.writer.got(result.task, from: node, at: time) }
    }

    /// Somebody asked this node for something at `time`, and it was done.
    func asked(
        _ wish: JobHistory.Request.Wish, _ job: JobID, run: UInt32, by client: String?, at time: Double
    ) {
        queue.async { [self] in
            let request = JobHistory.Request(
                wish: wish, time: time, node: "\(own)", name: names["\(own)"], client: client, run: run)
            unite(JobHistory(requests: [request]), job)
            touch(job, after: Self.soon)
        }
    }

    /// Removes a job's history from this node. What others still send of it is refused.
    func forget(_ job: JobID) {
        queue.async { [self] in
            guard keepers.removeValue(forKey: job) != nil else { return }
            open[job] = nil
            due.remove(job)
            do { try journal.removeValue(Self.name(job)) } catch { log("\(error)") }
        }
    }

    // MARK: Answers

    /// What this node knows of a job; empty when that is nothing.
    func history(of job: JobID) -> JobHistory {
        queue.sync {
            guard var work = open[job] else { return stored(job) }
            var history = work.history
            work.writer.name(names)
            var chapter = work.writer.snapshot(at: Self.now)
            chapter.revision += 1
            history.unite(chapter)
            return history
        }
    }

    /// Answers another node, which may bring what it knows.
    ///
    /// - Returns: nil when the job is unknown here, as one that was deleted.
    func answer(_ job: JobID, given: [UInt8]) throws -> [UInt8]? {
        guard queue.sync(execute: { keepers[job] != nil }) else { return nil }
        if given.isEmpty { return Array(try JSONEncoder().encode(history(of: job))) }
        let told = try JSONDecoder().decode(JobHistory.self, from: Data(given))
        queue.sync {
            unite(told, job)
            if open[job] == nil { return }
            // What others tell reaches the keepers with the next version.
            touch(job, after: Self.every)
        }
        return Self.kept
    }

    /// The answer to a history that was brought. Nodes of an earlier version answer something else.
    private static let kept = Array("{\"kept\":true}".utf8)

    // MARK: Keeping

    /// This node holds what a job left, so it gets the history from the first node that has one. Blocks.
    ///
    /// - Parameter isNew: the files have just come, so what is here may tell of an earlier time.
    func gather(_ job: JobID, from nodes: [NodeID], isNew: Bool) {
        guard !nodes.isEmpty, isNew || (try? journal.hasValue(Self.name(job))) == false else { return }
        for node in nodes {
            // A node that does not answer, or has none, leaves it to the next.
            guard
                let bytes = try? peers.bytes(
                    .question(.history(job, given: [])), from: node, limit: 16 << 20),
                let told = try? JSONDecoder().decode(JobHistory.self, from: Data(bytes)), told != JobHistory()
            else { continue }
            return queue.sync { if keepers[job] != nil, !isClosed { unite(told, job) } }
        }
    }

    private func stored(_ job: JobID) -> JobHistory {
        do {
            guard let bytes = try journal.value(Self.name(job)) else { return JobHistory() }
            return try JSONDecoder().decode(JobHistory.self, from: Data(bytes))
        } catch {
            log("the history of job \(job) cannot be read; starting a new one: \(error)")
            return JobHistory()
        }
    }

    /// Takes over what is told: into the open history, or into the journal.
    private func unite(_ told: JobHistory, _ job: JobID) {
        if open[job] != nil {
            open[job]?.history.unite(told)
            return
        }
        let old = stored(job)
        var new = old
        new.unite(told)
        if new != old { _ = keep(new, job) }
    }

    /// - Returns: the bytes, once they are on the disk.
    private func keep(_ history: JobHistory, _ job: JobID) -> [UInt8]? {
        do {
            let bytes = Array(try JSONEncoder().encode(history))
            try journal.setValue(Self.name(job), bytes)
            return bytes
        } catch {
            if !room.explains(error) { log("cannot write the history of job \(job): \(error)") }
            return nil
        }
    }

    private func touch(_ job: JobID, after span: Duration) {
        let isUrgent = span < .seconds(1)
        if due.contains(job), !isUrgent { return }
        due.insert(job)
        let bytes = open[job]?.writer.chapter.bytes ?? 0
        let pause = isUrgent ? span : max(span, .seconds(Double(bytes) / Self.bytesPerSecond))
        queue.asyncAfter(deadline: .now() + pause.inSeconds) { [weak self] in self?.write(job) }
    }

    /// Writes a history and sends it to those who keep the job.
    private func write(_ job: JobID) {
        guard !isClosed, due.remove(job) != nil, keepers[job] != nil else { return }
        for place in open[job]?.writer.chapter.places ?? [] {
            if let node = NodeID(hexadecimal: place.node) { learnName(of: node, for: job) }
        }
        var history = open[job]?.history ?? stored(job)
        if open[job] != nil {
            open[job]?.writer.name(names)
            if let chapter = open[job]?.writer.next() { history.unite(chapter) }
            open[job]?.history = history
        }
        guard let bytes = keep(history, job) else { return }
        send(bytes, job, to: keepers[job] ?? [], tries: 0)
        if open[job]?.writer.isOver == true { closeLater(job) }
    }

    /// Looks at the tasks may come after the end.
    private func closeLater(_ job: JobID) {
        queue.asyncAfter(deadline: .now() + 10) { [weak self] in
            guard let self, !due.contains(job), open[job]?.writer.isOver == true else { return }
            open[job] = nil
        }
    }

    private func send(_ bytes: [UInt8], _ job: JobID, to nodes: [NodeID], tries: Int) {
        guard !nodes.isEmpty, tries < Self.maxTries, bytes.count <= Self.maxSent else { return }
        sending.add { [self] in
            let left = nodes.filter { node in
                let answer = Result {
                    try peers.bytes(.question(.history(job, given: bytes)), from: node, limit: 1 << 20)
                }
                return if case .success(Self.kept) = answer { false } else { true }
            }
            queue.asyncAfter(deadline: .now() + Self.retryAfter.inSeconds) { [weak self] in
                // A later version has what this one has.
                guard let self, !left.isEmpty, !isClosed, keepers[job] != nil, !due.contains(job) else {
                    return
                }
                guard open[job]?.writer.isOver != false else { return }
                send(bytes, job, to: left, tries: tries + 1)
            }
        }
    }

    /// Asks a node once what it is called: when it is gone, nobody can tell.
    private func learnName(of node: NodeID, for job: JobID? = nil) {
        guard asked.insert(node).inserted else { return }
        sending.add { [self] in
            let answer = Result {
                let bytes = try peers.bytes(.question(.node), from: node, limit: 1 << 20)
                return try JSONDecoder().decode(NodeFacts.self, from: Data(bytes)).name
            }
            queue.async { [self] in
                guard case .success(let name) = answer else {
                    asked.remove(node)
                    return
                }
                names["\(node)"] = name
                if let job, name != nil { touch(job, after: Self.soon) }
            }
        }
    }

    /// Writes what is not in the journal yet, and ends.
    func shutDown() {
        queue.sync {
            for job in due.sorted() { write(job) }
            isClosed = true
        }
        sending.shutDown()
    }

    static func name(_ job: JobID) -> String { "history-\(job)" }
    /// Seconds since 1970.
    static var now: Double { (Date().timeIntervalSince1970 * 1000).rounded() / 1000 }
}
