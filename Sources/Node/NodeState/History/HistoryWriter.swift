import Cluster

/// Writes a coordinator's chapter of a job's history from the job's headers and from sights of its tasks.
/// Pure: time comes with each event, in seconds since 1970.
struct HistoryWriter: Sendable {
    private struct Running: Hashable {
        let task: Int
        let node: NodeID
    }

    /// How much of the time before a look is free on each slot of a place. Several tasks of a slot may have
    /// ended since the last look: they lie one before the other.
    private typealias Fronts = [Int: [Int]]

    private(set) var chapter: HistoryChapter
    private var header: JobHeader?
    private var done = TaskSet()
    private var run: UInt32 = 0
    /// Work that was seen to begin.
    private var open: [Running: Double] = [:]
    private var lastAttempt = 0
    private var (waiting, givenUp) = (TaskSet(), TaskSet())
    /// Results on their way to this node, since when.
    private var pulls: [TaskID: Double] = [:]
    /// Until when each slot of a place is taken, in milliseconds since the chapter's begin.
    private var lanes: [Int: [Int]] = [:]
    private var places: [NodeID: Int] = [:]
    private var lost: Set<String> = []

    /// - Parameter known: the chapter as far as an earlier process wrote it.
    init(_ header: JobHeader, known: HistoryChapter?, at time: Double) {
        chapter =
            known ?? HistoryChapter(term: header.term.counter, node: "\(header.term.node)", begin: time)
        run = known?.steps.last?.run ?? 0
        for (number, place) in chapter.places.enumerated() {
            if let id = NodeID(hexadecimal: place.node) { places[id] = number }
        }
    }

    var isOver: Bool { header.map { !$0.isLive } ?? false }

    // MARK: The job

    /// The job's header is new or changed.
    ///
    /// - Returns: whether anybody would notice.
    mutating func heard(_ new: JobHeader, at time: Double) -> Bool {
        let old = header
        header = new
        let number = new.state.run.number
        let before = chapter.steps.count
        func step(_ kind: HistoryStep.Kind, _ text: String? = nil) -> HistoryStep {
            HistoryStep(time: time, kind: kind, run: number, text: text)
        }
        if chapter.steps.isEmpty { chapter.add(step(.begin)) }
        if number != run, run != 0 {
            chapter.add(step(.run))
            (done, waiting, givenUp) = (TaskSet(), TaskSet(), TaskSet())
        }
        run = number
        if new.isLive {
            if new.reign.phase != old?.reign.phase { chapter.add(step(.phase, "\(new.reign.phase)")) }
            if new.reason.hinders, new.reason != old?.reason { chapter.add(step(.wait).with(new.reason)) }
        } else if old?.isLive != false {
            close(at: time)
            let reason = new.reason.isEmpty ? "" : ": \(new.reason)"
            var end = step(.end, new.jobState.rawValue + reason)
            end.code = new.jobState.rawValue
            chapter.add(end)
        }
        return chapter.steps.count != before
    }

    /// A member is in another state.
    mutating func heard(_ member: MemberNews, at time: Double) {
        let isBack = member.state == "alive" && lost.contains(member.node)
        let isLost = HistoryStep.tellsLoss(member.state)
        guard isLost ? lost.insert(member.node).inserted : isBack else { return }
        if isBack { lost.remove(member.node) }
        chapter.add(
            HistoryStep(time: time, kind: .member, run: run, node: member.node, text: member.state))
    }

    mutating func stole(_ news: StealNews, at time: Double) {
        chapter.add(
            HistoryStep(
                time: time, kind: .steal, run: run, node: news.thief, other: news.victim, count: news.count))
    }

    mutating func reads(_ scenes: [HistoryChapter.SceneName]) {
        chapter.sceneCount = scenes.count
        chapter.scenes = Array(scenes.prefix(HistoryChapter.maxScenes))
    }

    /// What operators call nodes, as far as it is known.
    mutating func name(_ names: [String: String]) {
        var told = Set(chapter.places.map(\.node))
        told.insert(chapter.node)
        for step in chapter.steps {
            told.formUnion([step.node, step.other].compactMap(\.self))
        }
        // An error from below may name any node.
        let texts = Set(chapter.steps.compactMap(\.text)).joined(separator: " ")
        told.formUnion(names.keys.filter { chapter.names[$0] == nil && texts.contains($0) })
        for node in told where chapter.names[node] == nil {
            chapter.names[node] = names[node]
        }
    }

    // MARK: Tasks

    /// The coordinator's sight of the tasks.
    ///
    /// - Parameter slots: of the nodes that have a part in the job.
    mutating func see(_ sight: JobSnapshot, slots: [NodeID: Int], at time: Double) {
        guard sight.header.state.run.number == run else { return }
        chapter.tasks = max(chapter.tasks, sight.count)
        for (node, count) in slots.sorted(by: { $0.key < $1.key }) {
            let number = place(node)
            chapter.places[number].slots = max(1, count)
        }
        var fronts: Fronts = [:]
        let new = sight.done.subtracting(done)
        finished(new, makers: sight.fresh, took: sight.took, at: time, &fronts)
        failed(sight.attempts, at: time, &fronts)
        troubled(sight, at: time)
        let now = Set(
            sight.shares.flatMap { share in
                share.running.filter { !sight.done.contains($0.task) }.map {
                    Running(task: $0.task.index, node: share.node)
                }
            })
        for key in now where open[key] == nil { open[key] = time }
        for key in open.keys.filter({ !now.contains($0) }).sorted(by: Self.isBefore) {
            end(key, as: .unfinished, at: time, &fronts)
        }
        settle(fronts, at: time)
    }

    /// All results are here: those that no sight showed are told by their makers.
    mutating func assembles(_ makers: [TaskID: Maker], missing: TaskSet, at time: Double) {
        let all = TaskSet(0, chapter.tasks).subtracting(missing).subtracting(done)
            .union(TaskSet(makers.keys.sorted()).subtracting(done))
        var fronts: Fronts = [:]
        finished(
            all, makers: makers.mapValues(\.node), took: makers.mapValues(\.took), at: time, &fronts)
        settle(fronts, at: time)
    }

    private mutating func finished(
        _ tasks: TaskSet, makers: [TaskID: NodeID], took: [TaskID: Span], at time: Double,
        _ fronts: inout Fronts
    ) {
        // Who takes a job over knows of these results only that they are there.
        let isInherited = done.isEmpty && chapter.term > 1 && run == 1
        done = done.union(tasks)
        for task in tasks.tasks {
            let maker = makers[task]
            if let maker { open[Running(task: task.index, node: maker)] = nil }
            for key in open.keys.filter({ $0.task == task.index }).sorted(by: Self.isBefore) {
                end(key, as: maker == nil ? .rendered : .copy, at: time, &fronts)
            }
            guard let maker else { continue }
            let place = place(maker)
            if let took = took[task] {
                lay(.rendered, task, place, for: took.seconds, until: time, &fronts)
            } else if !isInherited {
                let now = milliseconds(time)
                chapter.add(HistoryWork(.reused, place: place, task: task.index, begin: now, end: now))
            }
        }
    }

    /// Puts work onto the slot with the most room before `time`.
    private mutating func lay(
        _ kind: HistoryWork.Kind, _ task: TaskID, _ place: Int, for seconds: Double, until time: Double,
        _ fronts: inout Fronts
    ) {
        let taken = taken(place)
        var front = fronts[place] ?? []
        while front.count < taken.count { front.append(milliseconds(time)) }
        let lane = taken.indices.max { front[$0] - taken[$0] < front[$1] - taken[$1] } ?? 0
        // Work is seen to end a little after it did: it may reach into what was seen before, but it took
        // what it took.
        let end = front[lane]
        let begin = end - Int(min(seconds, 1e9) * 1000)
        chapter.add(
            HistoryWork(kind, place: place, lane: lane, task: task.index, begin: begin, end: end))
        front[lane] = begin
        fronts[place] = front
    }

    /// Until when each slot of a place is taken.
    private func taken(_ place: Int) -> [Int] {
        let known = lanes[place] ?? []
        return known + Array(repeating: 0, count: max(0, chapter.places[place].slots - known.count))
    }

    private mutating func settle(_ fronts: Fronts, at time: Double) {
        let now = milliseconds(time)
        for (place, front) in fronts {
            lanes[place] = zip(front, taken(place)).map { $0 < now ? now : $1 }
        }
    }

    private mutating func failed(_ attempts: [FailedAttempt], at time: Double, _ fronts: inout Fronts) {
        for attempt in attempts where attempt.number > lastAttempt {
            lastAttempt = attempt.number
            end(Running(task: attempt.task.index, node: attempt.node), as: .failed, at: time, &fronts)
            var step = HistoryStep(time: time, kind: .attempt, run: run, node: "\(attempt.node)")
            step.task = attempt.task.index
            chapter.add(step.with(attempt.reason))
        }
    }

    private mutating func troubled(_ sight: JobSnapshot, at time: Double) {
        func add(_ tasks: TaskSet, _ kind: HistoryStep.Kind) {
            for task in tasks.tasks.prefix(1000) {
                let step = HistoryStep(time: time, kind: kind, run: run, task: task.index)
                chapter.add(sight.reasons[task].map(step.with) ?? step)
            }
        }
        add(sight.waiting.subtracting(waiting), .input)
        add(sight.givenUp.subtracting(givenUp), .failed)
        (waiting, givenUp) = (sight.waiting, sight.givenUp)
    }

    private mutating func end(
        _ key: Running, as kind: HistoryWork.Kind, at time: Double, _ fronts: inout Fronts
    ) {
        guard let began = open.removeValue(forKey: key) else { return }
        lay(kind, TaskID(key.task), place(key.node), for: time - began, until: time, &fronts)
    }

    private mutating func close(at time: Double) {
        var fronts: Fronts = [:]
        for key in open.keys.sorted(by: Self.isBefore) { end(key, as: .unfinished, at: time, &fronts) }
        settle(fronts, at: time)
        pulls = [:]
    }

    // MARK: Transfers

    mutating func asksFor(_ task: TaskID, at time: Double) { pulls[task] = pulls[task] ?? time }

    /// A result is here.
    mutating func got(_ task: TaskID, from node: NodeID, at time: Double) {
        guard let began = pulls.removeValue(forKey: task) else { return }
        chapter.add(
            HistoryWork(
                .transfer, place: place(node), task: task.index, begin: milliseconds(began),
                end: milliseconds(time)))
    }

    // MARK: The chapter

    /// The chapter with what runs at the moment.
    func snapshot(at time: Double) -> HistoryChapter {
        var now = chapter
        var free: [Int: [Int]] = [:]
        for (key, began) in open.sorted(by: { Self.isBefore($0.key, $1.key) }) {
            guard let place = places[key.node] else { continue }
            let taken = taken(place)
            var lanes = free[place] ?? taken.indices.sorted { (taken[$0], $0) < (taken[$1], $1) }
            let lane = lanes.isEmpty ? 0 : lanes.removeFirst()
            free[place] = lanes
            now.add(
                HistoryWork(
                    .running, place: place, lane: lane, task: key.task,
                    begin: max(taken[lane], milliseconds(began)), end: milliseconds(time)))
        }
        return now
    }

    /// The chapter as it is written and sent; the next version of it.
    mutating func next() -> HistoryChapter {
        // The number between two versions belongs to the snapshots that other nodes ask for, and may keep.
        chapter.revision += 2
        return chapter
    }

    private mutating func place(_ node: NodeID) -> Int {
        if let place = places[node] { return place }
        places[node] = chapter.places.count
        chapter.places.append(HistoryChapter.Place(node: "\(node)", slots: 1))
        return chapter.places.count - 1
    }

    private func milliseconds(_ time: Double) -> Int { Int(max(0, min(time - chapter.begin, 1e9)) * 1000) }

    private static func isBefore(_ a: Running, _ b: Running) -> Bool { (a.task, a.node) < (b.task, b.node) }
}
