import API
import Basics
package import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
package import NodeState
import Plans
import Requests
import Threads
import Transfers
import Wire

/// Stores job histories in the journal. The node records the histories of the jobs that it coordinates, sends
/// them to the jobs' replica nodes, and stores those that it receives.
///
/// The class is `@unchecked Sendable` because its variables are accessed only on `queue`.
package final class JobHistories: @unchecked Sendable {
    /// The history of a job that this node is recording.
    private struct Recording {
        var history: JobHistory
        var writer: HistoryWriter
        let isSheet: Bool
    }

    /// The minimum interval between writes of a history. Large histories are written less often.
    private static let writeInterval = Duration.seconds(2)
    /// Most sheets end within this time, and their histories are then written and sent only once.
    private static let sheetWriteInterval = Duration.seconds(30)
    private static let urgentDelay = Duration.milliseconds(200)
    /// The average rate at which one history may be rewritten, which sets the interval for large ones.
    private static let bytesPerSecond = 10_000.0
    /// Sending to an unreachable node is retried this often, which takes two minutes.
    private static let maxTries = 24
    private static let retryAfter = Duration.seconds(5)
    private static let maxSentBytes = 1_000_000

    private let localID: NodeID
    private let journal: Journal
    private let disks: DiskMonitor
    private let peers: any PeerFiles
    private let contents: JobContents
    private let clock: NodeClock
    private let log: @Sendable (String) -> Void
    private let queue = WorkQueue("job histories")
    private let sending = TransferQueue("history replication", atOnce: 2)
    /// The nodes to which each known job's history is replicated.
    private var replicaNodes: [JobID: [NodeID]] = [:]
    private var open: [JobID: Recording] = [:]
    /// The jobs whose histories have unsaved changes.
    private var unsaved: Set<JobID> = []
    private var names: [String: String] = [:]
    /// The nodes lost in the last minute, which may include a coordinator that this node replaces.
    private var recentLosses: [(member: MemberUpdate, time: Double)] = []
    private var isClosed = false

    init(_ resources: NodeResources, contents: JobContents, name: String) {
        localID = resources.localID
        journal = resources.journal
        disks = resources.disks
        peers = resources.peers
        clock = resources.clock
        self.contents = contents
        log = { [logger = resources.logger] in logger.warning("\($0)") }
        if !name.isEmpty { names["\(resources.localID)"] = name }
    }

    // MARK: Events

    /// Records a new or changed job header.
    func changed(_ header: JobHeader) {
        if header.isDeleted { return forget(header.id) }
        let time = clock.timestamp
        queue.async { [self] in
            let others = [header.term.node] + header.termState.recordReplicas + header.outputReplicas
            replicaNodes[header.id] = Set(others).subtracting([localID]).sorted()
            if let chapter = open[header.id]?.writer.chapter,
                header.term.node != localID || header.term.counter != chapter.term
            {
                // Another coordinator, or a later term of this one, writes the next part of the history.
                unsaved.insert(header.id)
                write(header.id)
                open[header.id] = nil
            }
            guard header.term.node == localID, header.isLive || open[header.id] != nil else { return }
            let isSuccessor = open[header.id] == nil && header.term.counter > 1
            var recording = open[header.id] ?? begin(header, at: time)
            let hasChanged = recording.writer.record(header, at: time)
            for loss in recentLosses where isSuccessor { recording.writer.record(loss.member, at: loss.time) }

            if recording.writer.chapter.sceneCount == 0 { recording.writer.recordScenes(scenes(of: header)) }
            open[header.id] = recording
            if hasChanged {
                scheduleWrite(header.id, after: header.isLive ? Self.writeInterval : Self.urgentDelay)
            }
        }
    }

    private func begin(_ header: JobHeader, at time: Double) -> Recording {
        let history = stored(header.id)
        let known = history.chapters.first {
            $0.term == header.term.counter && $0.node == "\(header.term.node)"
        }
        return Recording(
            history: history, writer: HistoryWriter(header, known: known, at: time),
            isSheet: header.origin != nil)
    }

    /// Records the task events of a job that this node coordinates.
    func record(_ report: TaskReport) {
        let time = clock.timestamp
        queue.async { [self] in
            guard open[report.job]?.writer.record(report, at: time) == true else { return }
            scheduleWrite(report.job, after: Self.writeInterval)
        }
    }

    private func scenes(of header: JobHeader) -> [HistoryChapter.SceneName] {
        guard let digest = header.termState.plan,
            let known = try? contents.plan(digest, of: header.id), known.content.plan.hasScenes
        else { return [] }
        return known.renderPlan.plan.scenes.map { HistoryChapter.SceneName(id: $0.id, time: $0.acquired) }
    }

    /// Records a change of a member's state in all open histories.
    package func record(_ member: MemberUpdate) {
        let time = clock.timestamp
        queue.async { [self] in
            recentLosses.removeAll { $0.member.node == member.node || time - $0.time > 60 }
            if HistoryStep.isLoss(member.state) { recentLosses.append((member, time)) }
            for job in open.keys.sorted() where open[job]?.writer.isOver == false {
                open[job]?.writer.record(member, at: time)
                scheduleWrite(job, after: Self.writeInterval)
            }
        }
    }

    /// Remembers a member's name, which histories still need after the member has been forgotten.
    package func recordName(_ name: String, of node: NodeID) {
        if !name.isEmpty { queue.async { self.names["\(node)"] = name } }
    }

    package func note(_ action: JobAction) {
        let time = clock.timestamp
        switch action {
        case .pull(let job, _, let result, _):
            queue.async { self.open[job]?.writer.recordDownloadStart(result.task, at: time) }
        case .progress(let report): record(report)
        case .changed(let header): changed(header)
        default: break
        }
    }

    func note(_ event: JobEvent) {
        guard case .pulled(let job, _, let result, let node, .held) = event else { return }
        let time = clock.timestamp
        queue.async { self.open[job]?.writer.recordDownloadEnd(result.task, from: node, at: time) }
    }

    /// Records a user's accepted request to start, cancel or resume a job.
    package func recordRequest(
        _ action: JobHistory.Request.RequestedAction, _ job: JobID, run: UInt32, by client: String?,
        at time: Double
    ) {
        queue.async { [self] in
            let request = JobHistory.Request(
                wish: action, time: time, node: "\(localID)", name: names["\(localID)"], client: client,
                run: run)
            merge(JobHistory(requests: [request]), job)
            scheduleWrite(job, after: Self.urgentDelay)
        }
    }

    /// Removes a job's history from this node. Copies that other nodes send later are refused.
    func forget(_ job: JobID) {
        queue.async { [self] in
            guard replicaNodes.removeValue(forKey: job) != nil else { return }
            open[job] = nil
            unsaved.remove(job)
            do { try journal.removeValue(Self.name(job)) } catch { log("\(error)") }
        }
    }

    // MARK: Answers

    /// Returns the locally known history of a job, which may be empty.
    package func history(of job: JobID) -> JobHistory {
        queue.sync {
            guard var recording = open[job] else { return stored(job) }
            var history = recording.history
            recording.writer.recordNames(names)
            var chapter = recording.writer.snapshot(at: clock.timestamp)
            chapter.revision += 1
            history.merge(chapter)
            return history
        }
    }

    /// Returns a job's history to a peer, or merges the history that the peer has sent.
    ///
    /// - Returns: nil when the job is unknown here, as one that was deleted.
    package func answer(_ job: JobID, given: [UInt8]) throws -> [UInt8]? {
        guard queue.sync(execute: { replicaNodes[job] != nil }) else { return nil }
        if given.isEmpty { return Array(try JSONEncoder().encode(history(of: job))) }
        let received = try JSONDecoder().decode(JobHistory.self, from: Data(given))
        queue.sync {
            merge(received, job)
            if open[job] == nil { return }
            // The merged history reaches the replica nodes with the next revision.
            scheduleWrite(job, after: Self.writeInterval)
        }
        return Self.acknowledgement
    }

    /// The acknowledgement of a received history.
    private static let acknowledgement = Array("{\"kept\":true}".utf8)

    // MARK: Storage

    /// Fetches the history of a job whose outputs this node stores, from the first node with one. Blocks.
    ///
    /// - Parameter isNew: whether the outputs have just arrived, so that a local history may be stale.
    func gather(_ job: JobID, from nodes: [NodeID], isNew: Bool) {
        guard !nodes.isEmpty, isNew || (try? journal.hasValue(Self.name(job))) == false else { return }
        for node in nodes {
            // If a node does not respond or has no history, try the next one.
            guard
                let received = try? peers.call(
                    PeerCall<JobHistory>(.history(job, given: []), limit: 16 << 20), on: node),
                received != JobHistory()
            else { continue }
            return queue.sync { if replicaNodes[job] != nil, !isClosed { merge(received, job) } }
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

    /// Merges a history into the open one, or else into the journal.
    private func merge(_ received: JobHistory, _ job: JobID) {
        if open[job] != nil {
            open[job]?.history.merge(received)
            return
        }
        let old = stored(job)
        var new = old
        new.merge(received)
        if new != old { _ = save(new, job) }
    }

    /// Writes a history to the journal, and returns its encoding on success.
    private func save(_ history: JobHistory, _ job: JobID) -> [UInt8]? {
        do {
            let bytes = Array(try JSONEncoder().encode(history))
            try journal.setValue(Self.name(job), bytes)
            return bytes
        } catch {
            if !disks.noteJournalFailure(error) { log("cannot write the history of job \(job): \(error)") }
            return nil
        }
    }

    private func scheduleWrite(_ job: JobID, after span: Duration) {
        let isUrgent = span < .seconds(1)
        if unsaved.contains(job), !isUrgent { return }
        unsaved.insert(job)
        let bytes = open[job]?.writer.chapter.bytes ?? 0
        let isRunningSheet = open[job].map { $0.isSheet && !$0.writer.isOver } == true
        let pause =
            isUrgent
            ? span
            : max(
                isRunningSheet ? Self.sheetWriteInterval : span, .seconds(Double(bytes) / Self.bytesPerSecond)
            )
        clock.after(pause, on: queue) { [weak self] in self?.write(job) }
    }

    /// Writes a history and sends it to the job's replica nodes.
    private func write(_ job: JobID) {
        guard !isClosed, unsaved.remove(job) != nil, replicaNodes[job] != nil else { return }
        var history = open[job]?.history ?? stored(job)
        if open[job] != nil {
            open[job]?.writer.recordNames(names)
            if let chapter = open[job]?.writer.nextRevision() { history.merge(chapter) }
            open[job]?.history = history
        }
        guard let bytes = save(history, job) else { return }
        send(bytes, job, to: replicaNodes[job] ?? [], tries: 0)
        if open[job]?.writer.isOver == true { closeLater(job) }
    }

    /// Closes a history after a delay, because its header may still change after the job has ended.
    private func closeLater(_ job: JobID) {
        clock.after(.seconds(10), on: queue) { [weak self] in
            guard let self, !unsaved.contains(job), open[job]?.writer.isOver == true else { return }
            open[job] = nil
        }
    }

    private func send(_ bytes: [UInt8], _ job: JobID, to nodes: [NodeID], tries: Int) {
        guard !nodes.isEmpty, tries < Self.maxTries, bytes.count <= Self.maxSentBytes else { return }
        sending.add { [self] in
            let call = PeerCall(.question(.history(job, given: bytes)), limit: 1 << 20) {
                $0 == Self.acknowledgement
            }
            let failed = peers.callAll(nodes) { _ in call }.filter { (try? $1.get()) != true }.map(\.key)
            guard !failed.isEmpty else { return }
            clock.after(Self.retryAfter, on: queue) { [weak self] in
                // A pending newer revision makes the retry unnecessary.
                guard let self, !isClosed, replicaNodes[job] != nil, !unsaved.contains(job) else { return }
                guard open[job]?.writer.isOver != false else { return }
                send(bytes, job, to: failed, tries: tries + 1)
            }
        }
    }

    /// Writes the unsaved histories to the journal, and stops recording.
    package func shutDown() {
        queue.sync {
            for job in unsaved.sorted() { write(job) }
            isClosed = true
        }
        sending.shutDown()
    }

    static func name(_ job: JobID) -> String { "history-\(job)" }

}
