import Cluster
import Engine
import Foundation
import Mosaic
import Synchronization

/// The traces of the jobs that this node coordinates, brought up to date three times a second, with the
/// latest events of each. What happened before this node coordinated a job is not known here.
final class LiveJobs: Sendable {
    /// A job's trace and its latest events.
    struct Entry {
        var trace: JobTrace
        let term: UInt64
        var events: [LiveEvent] = []
        var next: UInt64 = 1
        var touched: Double

        var last: LiveEventID { LiveEventID(term: term, number: next - 1) }
    }

    private struct State {
        var entries: [JobID: Entry] = [:]
        /// Jobs whose traces went while their coordinators are still here.
        var forgotten: Set<JobID> = []

        /// Jobs that go on stay, and the others are not looked at again while their coordinators are here:
        /// their traces would be made anew at each look.
        mutating func forgetTheQuiet(_ coordinated: Set<JobID>) {
            forgotten = forgotten.filter { coordinated.contains($0) && entries[$0] == nil }
            let ended = entries.filter { !$0.value.trace.sight.header.isLive }
            guard ended.count > LiveJobs.maxJobs else { return }
            let quietFirst = ended.sorted { ($0.value.touched, $0.key) < ($1.value.touched, $1.key) }
            for (job, _) in quietFirst.dropLast(LiveJobs.maxJobs) {
                entries[job] = nil
                if coordinated.contains(job) { forgotten.insert(job) }
            }
        }
    }

    /// Events kept of one job.
    static let maxEvents = 4096
    /// Ended jobs whose traces are kept; the ones that were quiet longest go first.
    static let maxJobs = 64
    private static let every = DispatchTimeInterval.milliseconds(300)

    private let queue = DispatchQueue(label: "arbutus live")
    private let state = Mutex(State())
    /// How many more looks are due, or nil once the node has stopped.
    private let looksLeft = Mutex<Int?>(0)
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

    /// Looks a few more times. An idle node does not look at all, to spare its CPU.
    func wake() {
        let wasIdle = looksLeft.withLock { left in left != nil && exchange(&left, with: 3) == 0 }
        if wasIdle { lookLater() }
    }

    private func lookLater() {
        queue.asyncAfter(deadline: .now() + Self.every) { [weak self] in
            let left = self?.looksLeft.withLock { left in
                left? -= 1
                return left
            }
            guard let self, let left else { return }
            look()
            if left > 0 { lookLater() }
        }
    }

    /// Ends looking; answers stay.
    func stop() {
        looksLeft.withLock { $0 = nil }
        queue.sync {}
    }

    // MARK: Answers

    /// What happened to a job after an event; nil: this node does not know the job's events.
    func events(of job: JobID, after id: LiveEventID) -> LiveEvents? {
        state.withLock { state in
            guard let entry = state.entries[job] else { return nil }
            let isOther = id.term != entry.term
            let kept = isOther ? entry.events : entry.events.filter { $0.id > id }
            let first = entry.events.first?.id.number ?? entry.next
            let isOld = !isOther && id.number + 1 < first
            return LiveEvents(
                events: kept, last: entry.last, hasGap: id != .none && (isOther || isOld))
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

    /// A member's state changed: the jobs that go on tell it.
    func memberChanged(_ news: MemberNews) {
        queue.async {
            let live = self.state.withLock { state in
                Array(state.entries.filter { $0.value.trace.sight.header.isLive }.keys)
            }
            for job in live.sorted() { self.tell([.member(news)], of: job) }
        }
    }

    /// All results are here. Who made those that no look showed is told now or never: the coordinator may be
    /// gone before the next look.
    func assembles(_ job: JobID, missing: TaskSet, makers: [TaskID: Maker]) {
        queue.async { [self] in
            let known = state.withLock { $0.entries[job]?.trace.sight }
            // A short job may have no tasks yet in the eyes of the last look.
            guard let old = known, old.count > 0 else { return look() }
            take(
                JobSnapshot(
                    header: old.header, count: old.count,
                    done: old.done.union(TaskSet(0, old.count).subtracting(missing)),
                    fresh: makers.mapValues(\.node), waiting: old.waiting, givenUp: old.givenUp,
                    reasons: old.reasons, shares: old.shares, took: makers.mapValues(\.took)))
        }
    }

    // MARK: Looking

    private func look() {
        let (known, left) = state.withLock { ($0.entries.mapValues { $0.trace.sight }, $0.forgotten) }
        ask { [weak self] node in
            guard let jobs = node.jobs else { return }
            // A coordinator outlives its job until the outputs are on a second disk: nothing happens any more
            // then.
            let busy = jobs.coordinators.filter { id, coordinator in
                let header = coordinator.header
                return header.isLive || (!left.contains(id) && known[id]?.header != header)
            }
            let sights = busy.sorted { $0.key < $1.key }.map { id, coordinator in
                coordinator.sight(knowing: known[id]?.done ?? TaskSet())
            }
            let nodes = Set(sights.flatMap { $0.shares.map(\.node) })
            let slots = Dictionary(uniqueKeysWithValues: nodes.map { ($0, jobs.view[$0]?.slots ?? 1) })
            // A coordinator that is over is gone; its job's header says how it ended.
            let ended = known.keys.filter { jobs.coordinators[$0] == nil }.compactMap { jobs.book[$0] }
            guard let self, !(sights.isEmpty && ended.isEmpty) else { return }
            if sights.contains(where: \.header.isLive) { self.wake() }
            let coordinated = Set(jobs.coordinators.keys)
            self.queue.async {
                self.take(sights, ended, slots)
                self.state.withLock { $0.forgetTheQuiet(coordinated) }
            }
        }
    }

    private func take(_ sights: [JobSnapshot], _ ended: [JobHeader], _ slots: [NodeID: Int]) {
        for sight in sights where sight.header.reign.phase != .accepted || sight.count > 0 {
            let news = take(sight)
            let own = slots.filter { slot in sight.shares.contains { $0.node == slot.key } }
            histories.saw(sight, slots: own, news)
        }
        for header in ended {
            let known = state.withLock { $0.entries[header.id]?.trace.sight }
            guard let old = known, old.header != header else {
                continue
            }
            // What was done since the last look is known by its end alone.
            let isComplete = if case .complete = header.state.manifest { true } else { false }
            take(
                JobSnapshot(
                    header: header, count: old.count, done: isComplete ? TaskSet(0, old.count) : old.done,
                    waiting: old.waiting,
                    givenUp: old.givenUp, reasons: old.reasons))
        }
    }

    @discardableResult
    private func take(_ sight: JobSnapshot) -> [Happening] {
        let job = sight.header.id
        let now = clock.now.nanoseconds
        var entry = state.withLock { $0.entries[job] }
        if entry == nil || entry?.trace.continues(with: sight) == false
            || entry?.term ?? 0 < sight.header.term.counter && sight.header.isLive
        {
            guard let worth = worth(of: sight) else { return [] }
            let trace = JobTrace(
                sight, plan: sight.header.reign.plan, worth: worth, former: formerMakers(of: sight.header))
            // Events and their numbers go on under a term, so that an id names one event.
            let term = sight.header.term.counter
            let old = entry?.term == term ? entry : nil
            entry = Entry(
                trace: trace, term: term, events: old?.events ?? [], next: old?.next ?? 1, touched: 0)
        }
        guard var entry else { return [] }
        let news = entry.trace.see(sight, at: Double(now) / 1e9)
        entry.touched = Double(now) / 1e9
        let seen = entry
        state.withLock { $0.entries[job] = seen }
        tell(news, of: job)
        return news
    }

    /// Who made what before this node coordinated the run, as its history tells it.
    private func formerMakers(of header: JobHeader) -> [TaskID: Maker] {
        guard header.term.counter > 1 else { return [:] }
        let timeline = JobTimeline(
            histories.history(of: header.id), run: header.state.run.number, isLive: true, names: [:],
            now: JobHistories.now)
        var makers: [TaskID: Maker] = [:]
        for row in timeline?.rows ?? [] {
            guard let node = NodeID(hexadecimal: row.node) else { continue }
            for bar in row.bars where bar.kind == "rendered" && bar.count == 1 {
                makers[TaskID(bar.task)] = Maker(node: node, took: .seconds(bar.end - bar.begin))
            }
        }
        return makers
    }

    /// What the tasks are worth; nil while the plan is not here.
    private func worth(of sight: JobSnapshot) -> [JobTrace.Worth]? {
        guard let digest = sight.header.reign.plan, sight.count > 0 else { return [] }
        guard
            let known = try? contents.plan(digest, of: sight.header.id)
        else { return nil }
        return known.engine.plan.tasks.map { task in
            let id = TaskID(task.number)
            return JobTrace.Worth(
                pixels: task.window.count * known.engine.plan.indices.count,
                bytes: known.plan.tasks[id.index].inputBytes, cost: known.plan.cost(id))
        }
    }

    private func tell(_ news: [Happening], of job: JobID) {
        let time = (Date().timeIntervalSince1970 * 1000).rounded() / 1000
        state.withLock { state in
            guard var entry = state.entries[job] else { return }
            for happening in news {
                let id = LiveEventID(term: entry.term, number: entry.next)
                entry.events.append(LiveEvent(id: id, time: time, what: happening))
                entry.next += 1
            }
            if entry.events.count > Self.maxEvents {
                entry.events.removeFirst(entry.events.count - Self.maxEvents * 3 / 4)
            }
            state.entries[job] = entry
        }
    }
}
