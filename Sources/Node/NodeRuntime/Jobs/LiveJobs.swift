import Basics
import Cluster
import Engine
import Foundation
import NodeState
import Plans
import Synchronization

/// Tracks the progress and recent events of the jobs that this node coordinates, by polling three times a
/// second. It has no events from before this node became a job's coordinator.
final class LiveJobs: Sendable {
    /// A job's trace and its latest events.
    struct Entry {
        var trace: JobTrace
        let term: UInt64
        var events: [LiveEvent] = []
        /// The sequence number of the next event.
        var next: UInt64 = 1
        var lastUpdated: Double

        var last: LiveEventID { LiveEventID(term: term, number: next - 1) }
    }

    private struct State {
        var entries: [JobID: Entry] = [:]
        /// The jobs whose traces were evicted while this node still coordinates them.
        var evicted: Set<JobID> = []

        /// Evicts the traces of the ended jobs that have been idle longest. Evicted jobs are excluded from
        /// polling, which would otherwise recreate their traces each time.
        mutating func evictIdle(_ coordinated: Set<JobID>) {
            evicted = evicted.filter { coordinated.contains($0) && entries[$0] == nil }
            let ended = entries.filter { !$0.value.trace.snapshot.header.isLive }
            guard ended.count > LiveJobs.maxJobs else { return }
            let oldestFirst = ended.sorted { ($0.value.lastUpdated, $0.key) < ($1.value.lastUpdated, $1.key) }
            for (job, _) in oldestFirst.dropLast(LiveJobs.maxJobs) {
                entries[job] = nil
                if coordinated.contains(job) { evicted.insert(job) }
            }
        }
    }

    /// The maximum number of events kept per job.
    static let maxEvents = 4096
    /// The maximum number of ended jobs whose traces are kept.
    static let maxJobs = 64
    private static let pollInterval = DispatchTimeInterval.milliseconds(300)

    private let queue = DispatchQueue(label: "arbutus live")
    private let state = Mutex(State())
    /// How many more polls are due, or nil once the node has stopped.
    private let pollsLeft = Mutex<Int?>(0)
    private let contents: JobContents
    private let histories: JobHistories
    private let ask: @Sendable (@escaping @Sendable (Node) -> Void) -> Void
    private let clock = MonotonicClock()

    /// - Parameter ask: calls back with the node between two of its steps, on the protocol's thread.
    init(
        contents: JobContents, histories: JobHistories,
        ask: @escaping @Sendable (@escaping @Sendable (Node) -> Void) -> Void
    ) {
        (self.contents, self.histories, self.ask) = (contents, histories, ask)
    }

    /// Schedules a few more polls. An idle node does not poll, to save CPU time.
    func wake() {
        let wasIdle = pollsLeft.withLock { left in left != nil && exchange(&left, with: 3) == 0 }
        if wasIdle { schedulePoll() }
    }

    private func schedulePoll() {
        queue.asyncAfter(deadline: .now() + Self.pollInterval) { [weak self] in
            let left = self?.pollsLeft.withLock { left in
                left? -= 1
                return left
            }
            guard let self, let left else { return }
            poll()
            if left > 0 { schedulePoll() }
        }
    }

    /// Stops polling. The recorded events remain available.
    func stop() {
        pollsLeft.withLock { $0 = nil }
        queue.sync {}
    }

    // MARK: Answers

    /// Returns a job's events after the event `id`, or nil if this node does not track the job.
    func events(of job: JobID, after id: LiveEventID) -> LiveEvents? {
        state.withLock { state in
            guard let entry = state.entries[job] else { return nil }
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
        state.withLock { $0.entries[job].map { ($0.trace, $0.last) } }
    }

    /// Tasks that went from one node to another in the jobs that this node coordinated.
    var steals: [NodeID: [NodeID: Int]] {
        state.withLock { state in
            state.entries.values.reduce(into: [:]) { all, entry in
                for (victim, thieves) in entry.trace.steals {
                    all[victim, default: [:]].merge(thieves, uniquingKeysWith: +)
                }
            }
        }
    }

    /// Adds a member's change of state to the events of all running jobs.
    func memberChanged(_ news: MemberUpdate) {
        queue.async {
            let live = self.state.withLock { state in
                Array(state.entries.filter { $0.value.trace.snapshot.header.isLive }.keys)
            }
            for job in live.sorted() { self.appendEvents([.member(news)], of: job) }
        }
    }

    /// Records who computed the remaining tasks when the assembly starts, because the coordinator may be gone
    /// before the next poll.
    func assembles(_ job: JobID, missing: TaskSet, makers: [TaskID: TaskExecution]) {
        queue.async { [self] in
            let known = state.withLock { $0.entries[job]?.trace.snapshot }
            // The last snapshot of a short job may not have any tasks yet.
            guard let old = known, old.count > 0 else { return poll() }
            updateTrace(
                JobSnapshot(
                    header: old.header, count: old.count,
                    done: old.done.union(TaskSet(0, old.count).subtracting(missing)),
                    fresh: makers.mapValues(\.node), waiting: old.waiting, givenUp: old.givenUp,
                    reasons: old.reasons, shares: old.shares, took: makers.mapValues(\.took)))
        }
    }

    // MARK: Polling

    private func poll() {
        let (known, evicted) = state.withLock { ($0.entries.mapValues { $0.trace.snapshot }, $0.evicted) }
        ask { [weak self] node in
            guard let jobs = node.jobs else { return }
            // A coordinator outlives its job until the outputs are replicated, but has no more events.
            let busy = jobs.coordinators.filter { id, coordinator in
                let header = coordinator.header
                return header.isLive || (!evicted.contains(id) && known[id]?.header != header)
            }
            let snapshots = busy.sorted { $0.key < $1.key }.map { id, coordinator in
                coordinator.progressSnapshot(knowing: known[id]?.done ?? TaskSet())
            }
            let nodes = Set(snapshots.flatMap { $0.shares.map(\.node) })
            let slots = Dictionary(uniqueKeysWithValues: nodes.map { ($0, jobs.view[$0]?.slots ?? 1) })
            // If a job's coordinator has already been removed, the job's header says how it ended.
            let ended = known.keys.filter { jobs.coordinators[$0] == nil }.compactMap { jobs.jobTable[$0] }
            guard let self, !(snapshots.isEmpty && ended.isEmpty) else { return }
            if snapshots.contains(where: \.header.isLive) { self.wake() }
            let coordinated = Set(jobs.coordinators.keys)
            self.queue.async {
                self.updateTrace(snapshots, ended, slots)
                self.state.withLock { $0.evictIdle(coordinated) }
            }
        }
    }

    private func updateTrace(_ snapshots: [JobSnapshot], _ ended: [JobHeader], _ slots: [NodeID: Int]) {
        for snapshot in snapshots where snapshot.header.termState.phase != .accepted || snapshot.count > 0 {
            let news = updateTrace(snapshot)
            let jobSlots = slots.filter { slot in snapshot.shares.contains { $0.node == slot.key } }
            histories.record(snapshot, slots: jobSlots, news)
        }
        for header in ended {
            let known = state.withLock { $0.entries[header.id]?.trace.snapshot }
            guard let old = known, old.header != header else { continue }
            // The progress since the last poll can only be inferred from the final state.
            let isComplete = if case .complete = header.state.outcome { true } else { false }
            updateTrace(
                JobSnapshot(
                    header: header, count: old.count, done: isComplete ? TaskSet(0, old.count) : old.done,
                    waiting: old.waiting,
                    givenUp: old.givenUp, reasons: old.reasons))
        }
    }

    @discardableResult
    private func updateTrace(_ snapshot: JobSnapshot) -> [LiveEventPayload] {
        let job = snapshot.header.id
        let now = clock.now.nanoseconds
        var entry = state.withLock { $0.entries[job] }
        if entry == nil || entry?.trace.continues(with: snapshot) == false
            || entry?.term ?? 0 < snapshot.header.term.counter && snapshot.header.isLive
        {
            guard let sizes = taskSizes(of: snapshot) else { return [] }
            let trace = JobTrace(
                snapshot, plan: snapshot.header.termState.plan, sizes: sizes,
                former: earlierExecutions(of: snapshot.header))
            // Event numbers continue within a term, so that ids stay unique.
            let term = snapshot.header.term.counter
            let old = entry?.term == term ? entry : nil
            entry = Entry(
                trace: trace, term: term, events: old?.events ?? [], next: old?.next ?? 1, lastUpdated: 0)
        }
        guard var entry else { return [] }
        let news = entry.trace.update(snapshot, at: Double(now) / 1e9)
        entry.lastUpdated = Double(now) / 1e9
        let seen = entry
        state.withLock { $0.entries[job] = seen }
        appendEvents(news, of: job)
        return news
    }

    /// Returns which nodes computed tasks under earlier coordinators, according to the history.
    private func earlierExecutions(of header: JobHeader) -> [TaskID: TaskExecution] {
        guard header.term.counter > 1 else { return [:] }
        let timeline = JobTimeline(
            histories.history(of: header.id), run: header.state.run.number, isLive: true, names: [:],
            now: JobHistories.now)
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
    private func taskSizes(of snapshot: JobSnapshot) -> [JobTrace.TaskSize]? {
        guard let digest = snapshot.header.termState.plan, snapshot.count > 0 else { return [] }
        guard let known = try? contents.plan(digest, of: snapshot.header.id) else { return nil }
        return known.renderPlan.plan.tasks.map { task in
            let id = TaskID(task.number)
            return JobTrace.TaskSize(
                pixels: task.window.count * known.renderPlan.plan.layers.count,
                bytes: known.plan.tasks[id.index].inputBytes, cost: known.plan.cost(id))
        }
    }

    private func appendEvents(_ news: [LiveEventPayload], of job: JobID) {
        let time = (Date().timeIntervalSince1970 * 1000).rounded() / 1000
        state.withLock { state in
            guard var entry = state.entries[job] else { return }
            for payload in news {
                let id = LiveEventID(term: entry.term, number: entry.next)
                entry.events.append(LiveEvent(id: id, time: time, what: payload))
                entry.next += 1
            }
            if entry.events.count > Self.maxEvents {
                entry.events.removeFirst(entry.events.count - Self.maxEvents * 3 / 4)
            }
            state.entries[job] = entry
        }
    }
}
