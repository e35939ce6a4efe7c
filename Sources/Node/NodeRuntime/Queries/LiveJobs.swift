import Basics
import Cluster
import Engine
import Foundation
import NodeState
import NodeWork
import Plans
import Synchronization
import Threads

/// Keeps the progress and the recent events of the jobs that this node coordinates, from the reports of their
/// schedulers. It has no events from before this node became a job's coordinator.
final class LiveJobs: Sendable {
    /// A job's trace and its latest events.
    private struct Entry {
        var trace: JobTrace
        let term: UInt64
        var events: [LiveEvent] = []
        /// The sequence number of the next event.
        var next: UInt64 = 1
        var lastUpdated: NodeClock.Instant
        /// The task events that wait until the plan can be read.
        var pending: [TaskEvent] = []
        /// Whether a timer will send the figures that have changed since the last progress event.
        var hasTimer = false

        var last: LiveEventID { LiveEventID(term: term, number: next - 1) }

        mutating func append(_ news: [LiveEventPayload], at time: Double) {
            for payload in news {
                events.append(LiveEvent(id: LiveEventID(term: term, number: next), time: time, what: payload))
                next += 1
            }
            if events.count > LiveJobs.maxEvents {
                events.removeFirst(events.count - LiveJobs.maxEvents * 3 / 4)
            }
        }
    }

    /// The maximum number of events kept per job.
    static let maxEvents = 4096
    /// The maximum number of ended jobs whose traces are kept.
    static let maxJobs = 64

    /// Reading a plan or a history may block, which the protocol's thread must never do.
    private let queue = WorkQueue("job progress")
    private let entries = Mutex<[JobID: Entry]>([:])
    private let localID: NodeID
    private let contents: JobContents
    private let histories: JobHistories
    private let clock: NodeClock

    init(localID: NodeID, contents: JobContents, histories: JobHistories, clock: NodeClock) {
        self.localID = localID
        self.contents = contents
        self.histories = histories
        self.clock = clock
    }

    /// Returns once the events that have been handed in are recorded.
    func flush() { queue.sync {} }

    // MARK: Events

    /// Records a new or changed job header.
    func changed(_ header: JobHeader) {
        let isCoordinated = header.term.node == localID && header.isLive
        queue.async { [self] in
            let isKnown = entries.withLock { entries in
                if header.isDeleted { entries[header.id] = nil }
                if let entry = entries[header.id], entry.trace.continues(with: header) { return true }
                // Event numbers continue within a term, so that ids stay unique.
                let old = entries.removeValue(forKey: header.id).flatMap {
                    $0.term == header.term.counter ? $0 : nil
                }
                guard isCoordinated || old != nil else { return false }
                entries[header.id] = Entry(
                    trace: JobTrace(header), term: header.term.counter, events: old?.events ?? [],
                    next: old?.next ?? 1, lastUpdated: clock.now)
                return true
            }
            guard isKnown else { return }
            update(header.id) { $0.trace.record(header, at: $1) }
            if !header.isLive { evictEndedJobs() }
        }
    }

    /// Records the task events of a job that this node coordinates.
    func record(_ report: TaskReport) {
        queue.async { [self] in
            let known = entries.withLock { $0[report.job].map { ($0.trace.header, $0.trace.needsPlan) } }
            guard let (header, needsPlan) = known, header.state.run == report.run else { return }
            let sizes = needsPlan ? taskSizes(of: report) : nil
            let former = sizes == nil ? [:] : earlierExecutions(of: header)
            update(report.job) { entry, time in
                if let sizes { entry.trace.load(sizes: sizes, former: former) }
                entry.pending += report.events
                guard !entry.trace.needsPlan else {
                    // Without its first events, the trace shows no tasks, which is better than wrong ones.
                    if entry.pending.count > Self.maxEvents { entry.pending = [] }
                    return []
                }
                return entry.trace.record(exchange(&entry.pending, with: []), at: time)
            }
        }
    }

    /// Adds a member's change of state to the events of all running jobs.
    func memberChanged(_ news: MemberUpdate) {
        queue.async { [self] in
            let live = entries.withLock { Array($0.filter(\.value.trace.header.isLive).keys) }
            for job in live.sorted() { update(job) { _, _ in [.member(news)] } }
        }
    }

    // MARK: Answers

    /// Returns a job's events after the event `id`, or nil if this node does not track the job.
    func events(of job: JobID, after id: LiveEventID) -> LiveEvents? {
        entries.withLock { entries in
            guard let entry = entries[job] else { return nil }
            let isOtherTerm = id.term != entry.term
            let unseen = isOtherTerm ? entry.events : entry.events.filter { $0.id > id }
            let first = entry.events.first?.id.number ?? entry.next
            let hasDroppedEvents = !isOtherTerm && id.number + 1 < first
            return LiveEvents(
                events: unseen, last: entry.last, hasGap: id != .none && (isOtherTerm || hasDroppedEvents))
        }
    }

    /// The trace of a job and the last event that it contains.
    func trace(of job: JobID) -> (trace: JobTrace, last: LiveEventID)? {
        entries.withLock { $0[job].map { ($0.trace, $0.last) } }
    }

    /// Returns whether a timer will send another progress event for a job.
    func hasTimer(for job: JobID) -> Bool { entries.withLock { $0[job]?.hasTimer == true } }

    /// Tasks that went from one node to another in the jobs that this node coordinated.
    var steals: [NodeID: [NodeID: Int]] {
        entries.withLock { entries in
            entries.values.reduce(into: [:]) { all, entry in
                for (victim, thieves) in entry.trace.steals {
                    all[victim, default: [:]].merge(thieves, uniquingKeysWith: +)
                }
            }
        }
    }

    // MARK: Helpers

    /// Changes a job's entry in place, and appends the events that result. `change` gets the time in seconds.
    private func update(_ job: JobID, _ change: (inout Entry, _ time: Double) -> [LiveEventPayload]) {
        let needsTimer = entries.withLock { entries in
            guard var entry = entries.removeValue(forKey: job) else { return false }
            defer { entries[job] = entry }
            entry.lastUpdated = clock.now
            let news = change(&entry, entry.lastUpdated.sinceBoot.inSeconds)
            entry.append(news, at: clock.timestamp)
            guard !entry.hasTimer, !entry.trace.isSettled else { return false }
            entry.hasTimer = true
            return true
        }
        guard needsTimer else { return }
        clock.after(.seconds(JobTrace.progressEvery), on: queue) { [weak self] in
            self?.update(job) { entry, time in
                entry.hasTimer = false
                return entry.trace.progress(at: time)
            }
        }
    }

    /// Evicts the traces of the ended jobs that have been idle longest.
    private func evictEndedJobs() {
        entries.withLock { entries in
            let ended = entries.filter { !$0.value.trace.header.isLive }
            guard ended.count > Self.maxJobs else { return }
            let oldestFirst = ended.sorted { ($0.value.lastUpdated, $0.key) < ($1.value.lastUpdated, $1.key) }
            for (job, _) in oldestFirst.dropLast(Self.maxJobs) { entries[job] = nil }
        }
    }

    /// Returns which nodes computed tasks under earlier coordinators, according to the history.
    private func earlierExecutions(of header: JobHeader) -> [TaskID: TaskExecution] {
        guard header.term.counter > 1 else { return [:] }
        let timeline = JobTimeline(
            histories.history(of: header.id), run: header.state.run.number, isLive: true, names: [:],
            now: clock.timestamp)
        var executions: [TaskID: TaskExecution] = [:]
        for row in timeline?.rows ?? [] {
            guard let node = NodeID(hexadecimal: row.node) else { continue }
            for bar in row.bars where bar.kind == "rendered" && bar.count == 1 {
                executions[TaskID(bar.task)] = TaskExecution(node: node, took: .seconds(bar.end - bar.begin))
            }
        }
        return executions
    }

    /// Returns the sizes of the tasks, or nil while the plan is unavailable.
    private func taskSizes(of report: TaskReport) -> [JobTrace.TaskSize]? {
        guard let known = try? contents.plan(report.plan, of: report.job) else { return nil }
        return known.renderPlan.plan.tasks.map { task in
            let id = TaskID(task.number)
            return JobTrace.TaskSize(
                pixels: task.window.count * known.renderPlan.plan.layers.count,
                bytes: known.plan.tasks[id.index].inputBytes, cost: known.plan.cost(id))
        }
    }
}
