package import Cluster

/// Builds one coordinator's part of a job's history (a `HistoryChapter`) from job headers and snapshots of
/// the tasks. It is pure: each call passes the time, in seconds since 1970.
package struct HistoryWriter: Sendable {
    private struct Running: Hashable {
        let task: Int
        let node: NodeID
    }

    /// The end of the unfilled time on each slot, by node index. Several tasks may have ended on a slot since
    /// the last snapshot, so they are placed on the timeline backwards from the present.
    private typealias FreeUntil = [Int: [Int]]

    package private(set) var chapter: HistoryChapter
    private var header: JobHeader?
    private var done = TaskSet()
    private var run: UInt32 = 0
    /// The start times of the running tasks.
    private var runningSince: [Running: Double] = [:]
    private var lastAttempt = 0
    private var (waiting, givenUp) = (TaskSet(), TaskSet())
    /// The start times of the result downloads in progress.
    private var downloadStarts: [TaskID: Double] = [:]
    /// The time until which each slot is busy, by node index, in milliseconds since the chapter began.
    private var slotsBusyUntil: [Int: [Int]] = [:]
    /// The index of each node in `chapter.places`. Parameters named `place` are such indices.
    private var places: [NodeID: Int] = [:]
    private var lost: Set<String> = []

    /// - Parameter known: the chapter that was stored before a restart, if any.
    package init(_ header: JobHeader, known: HistoryChapter?, at time: Double) {
        chapter =
            known ?? HistoryChapter(term: header.term.counter, node: "\(header.term.node)", begin: time)
        run = known?.steps.last?.run ?? 0
        for (number, place) in chapter.places.enumerated() {
            if let id = NodeID(hexadecimal: place.node) { places[id] = number }
        }
    }

    package var isOver: Bool { header.map { !$0.isLive } ?? false }

    // MARK: The job

    /// Records a new or changed job header, and returns whether that added a step.
    package mutating func record(_ new: JobHeader, at time: Double) -> Bool {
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
            if new.termState.phase != old?.termState.phase {
                chapter.add(step(.phase, "\(new.termState.phase)"))
            }
            if new.reason.blocksWork, new.reason != old?.reason { chapter.add(step(.wait).with(new.reason)) }
        } else if old?.isLive != false {
            close(at: time)
            let reason = new.reason.isEmpty ? "" : ": \(new.reason)"
            var end = step(.end, new.jobState.rawValue + reason)
            end.code = new.jobState.rawValue
            chapter.add(end)
        }
        return chapter.steps.count != before
    }

    /// Records the loss or return of a member.
    package mutating func record(_ member: MemberUpdate, at time: Double) {
        let isBack = member.state == "alive" && lost.contains(member.node)
        let isLost = HistoryStep.isLoss(member.state)
        guard isLost ? lost.insert(member.node).inserted : isBack else { return }
        if isBack { lost.remove(member.node) }
        chapter.add(
            HistoryStep(time: time, kind: .member, run: run, node: member.node, text: member.state))
    }

    package mutating func record(_ news: StealUpdate, at time: Double) {
        chapter.add(
            HistoryStep(
                time: time, kind: .steal, run: run, node: news.thief, other: news.victim, count: news.count))
    }

    package mutating func recordScenes(_ scenes: [HistoryChapter.SceneName]) {
        chapter.sceneCount = scenes.count
        chapter.scenes = Array(scenes.prefix(HistoryChapter.maxScenes))
    }

    /// Records the names of the nodes that the chapter mentions.
    package mutating func recordNames(_ names: [String: String]) {
        var mentioned = Set(chapter.places.map(\.node))
        mentioned.insert(chapter.node)
        for step in chapter.steps {
            mentioned.formUnion([step.node, step.other].compactMap(\.self))
        }
        // An error message may mention any node.
        let texts = Set(chapter.steps.compactMap(\.text)).joined(separator: " ")
        mentioned.formUnion(names.keys.filter { chapter.names[$0] == nil && texts.contains($0) })
        for node in mentioned where chapter.names[node] == nil {
            chapter.names[node] = names[node]
        }
    }

    // MARK: Tasks

    /// Records a snapshot of the tasks. `slots` has the slot count of each participating node.
    package mutating func record(_ snapshot: JobSnapshot, slots: [NodeID: Int], at time: Double) {
        guard snapshot.header.state.run.number == run else { return }
        chapter.tasks = max(chapter.tasks, snapshot.count)
        for (node, count) in slots.sorted(by: { $0.key < $1.key }) {
            let number = place(node)
            chapter.places[number].slots = max(1, count)
        }
        var freeUntil: FreeUntil = [:]
        let new = snapshot.done.subtracting(done)
        finished(new, makers: snapshot.fresh, took: snapshot.took, at: time, &freeUntil)
        failed(snapshot.attempts, at: time, &freeUntil)
        recordFailures(snapshot, at: time)
        let running = Set(
            snapshot.shares.flatMap { share in
                share.running.filter { !snapshot.done.contains($0.task) }.map {
                    Running(task: $0.task.index, node: share.node)
                }
            })
        for key in running where runningSince[key] == nil { runningSince[key] = time }
        for key in runningSince.keys.filter({ !running.contains($0) }).sorted(by: Self.isBefore) {
            end(key, as: .unfinished, at: time, &freeUntil)
        }
        markSlotsBusy(freeUntil, at: time)
    }

    /// Records the start of the assembly, with the finished tasks that no snapshot showed.
    package mutating func assembles(_ makers: [TaskID: TaskExecution], missing: TaskSet, at time: Double) {
        let all = TaskSet(0, chapter.tasks).subtracting(missing).subtracting(done)
            .union(TaskSet(makers.keys.sorted()).subtracting(done))
        var freeUntil: FreeUntil = [:]
        finished(
            all, makers: makers.mapValues(\.node), took: makers.mapValues(\.took), at: time, &freeUntil)
        markSlotsBusy(freeUntil, at: time)
    }

    private mutating func finished(
        _ tasks: TaskSet, makers: [TaskID: NodeID], took: [TaskID: Span], at time: Double,
        _ freeUntil: inout FreeUntil
    ) {
        // After a takeover, the coordinator knows only that these results exist.
        let isInherited = done.isEmpty && chapter.term > 1 && run == 1
        done = done.union(tasks)
        for task in tasks.tasks {
            let worker = makers[task]
            if let worker { runningSince[Running(task: task.index, node: worker)] = nil }
            for key in runningSince.keys.filter({ $0.task == task.index }).sorted(by: Self.isBefore) {
                end(key, as: worker == nil ? .rendered : .copy, at: time, &freeUntil)
            }
            guard let worker else { continue }
            let place = place(worker)
            if let took = took[task] {
                addWork(.rendered, task, place, for: took.seconds, until: time, &freeUntil)
            } else if !isInherited {
                let now = milliseconds(time)
                chapter.add(HistoryWork(.reused, place: place, task: task.index, begin: now, end: now))
            }
        }
    }

    /// Places work on the slot with the longest free interval before `time`.
    private mutating func addWork(
        _ kind: HistoryWork.Kind, _ task: TaskID, _ place: Int, for seconds: Double, until time: Double,
        _ freeUntil: inout FreeUntil
    ) {
        let busyUntil = busyUntil(place)
        var freeEnds = freeUntil[place] ?? []
        while freeEnds.count < busyUntil.count { freeEnds.append(milliseconds(time)) }
        let lane = busyUntil.indices.max { freeEnds[$0] - busyUntil[$0] < freeEnds[$1] - busyUntil[$1] } ?? 0
        // The end of a task is observed late, so it may overlap earlier work. Its duration is kept.
        let end = freeEnds[lane]
        let begin = end - Int(min(seconds, 1e9) * 1000)
        chapter.add(
            HistoryWork(kind, place: place, lane: lane, task: task.index, begin: begin, end: end))
        freeEnds[lane] = begin
        freeUntil[place] = freeEnds
    }

    /// Returns the time until which each slot of a node is busy.
    private func busyUntil(_ place: Int) -> [Int] {
        let known = slotsBusyUntil[place] ?? []
        return known + Array(repeating: 0, count: max(0, chapter.places[place].slots - known.count))
    }

    /// Marks the slots that have just received work as busy until `time`.
    private mutating func markSlotsBusy(_ freeUntil: FreeUntil, at time: Double) {
        let now = milliseconds(time)
        for (place, freeEnds) in freeUntil {
            slotsBusyUntil[place] = zip(freeEnds, busyUntil(place)).map { freeEnd, busyEnd in
                freeEnd < now ? now : busyEnd
            }
        }
    }

    private mutating func failed(_ attempts: [FailedAttempt], at time: Double, _ freeUntil: inout FreeUntil) {
        for attempt in attempts where attempt.number > lastAttempt {
            lastAttempt = attempt.number
            end(Running(task: attempt.task.index, node: attempt.node), as: .failed, at: time, &freeUntil)
            var step = HistoryStep(time: time, kind: .attempt, run: run, node: "\(attempt.node)")
            step.task = attempt.task.index
            chapter.add(step.with(attempt.reason))
        }
    }

    private mutating func recordFailures(_ snapshot: JobSnapshot, at time: Double) {
        func add(_ tasks: TaskSet, _ kind: HistoryStep.Kind) {
            for task in tasks.tasks.prefix(1000) {
                let step = HistoryStep(time: time, kind: kind, run: run, task: task.index)
                chapter.add(snapshot.reasons[task].map(step.with) ?? step)
            }
        }
        add(snapshot.waiting.subtracting(waiting), .input)
        add(snapshot.givenUp.subtracting(givenUp), .failed)
        (waiting, givenUp) = (snapshot.waiting, snapshot.givenUp)
    }

    private mutating func end(
        _ key: Running, as kind: HistoryWork.Kind, at time: Double, _ freeUntil: inout FreeUntil
    ) {
        guard let began = runningSince.removeValue(forKey: key) else { return }
        addWork(kind, TaskID(key.task), place(key.node), for: time - began, until: time, &freeUntil)
    }

    private mutating func close(at time: Double) {
        var freeUntil: FreeUntil = [:]
        for key in runningSince.keys.sorted(by: Self.isBefore) {
            end(key, as: .unfinished, at: time, &freeUntil)
        }
        markSlotsBusy(freeUntil, at: time)
        downloadStarts = [:]
    }

    // MARK: Transfers

    package mutating func recordDownloadStart(_ task: TaskID, at time: Double) {
        downloadStarts[task] = downloadStarts[task] ?? time
    }

    /// Records a completed download of a result.
    package mutating func recordDownloadEnd(_ task: TaskID, from node: NodeID, at time: Double) {
        guard let began = downloadStarts.removeValue(forKey: task) else { return }
        chapter.add(
            HistoryWork(
                .transfer, place: place(node), task: task.index, begin: milliseconds(began),
                end: milliseconds(time)))
    }

    // MARK: The chapter

    /// Returns the chapter including the tasks that are still running.
    package func snapshot(at time: Double) -> HistoryChapter {
        var copy = chapter
        var free: [Int: [Int]] = [:]
        for (key, began) in runningSince.sorted(by: { Self.isBefore($0.key, $1.key) }) {
            guard let place = places[key.node] else { continue }
            let busyUntil = busyUntil(place)
            var lanes = free[place] ?? busyUntil.indices.sorted { (busyUntil[$0], $0) < (busyUntil[$1], $1) }
            let lane = lanes.isEmpty ? 0 : lanes.removeFirst()
            free[place] = lanes
            copy.add(
                HistoryWork(
                    .running, place: place, lane: lane, task: key.task,
                    begin: max(busyUntil[lane], milliseconds(began)), end: milliseconds(time)))
        }
        return copy
    }

    /// Returns the next revision of the chapter, for storing and sending.
    package mutating func nextRevision() -> HistoryChapter {
        // Skip one revision number, which is used for the interim snapshots that other nodes may store.
        chapter.revision += 2
        return chapter
    }

    private mutating func place(_ node: NodeID) -> Int {
        if let place = places[node] { return place }
        places[node] = chapter.places.count
        chapter.places.append(HistoryChapter.Participant(node: "\(node)", slots: 1))
        return chapter.places.count - 1
    }

    private func milliseconds(_ time: Double) -> Int { Int(max(0, min(time - chapter.begin, 1e9)) * 1000) }

    private static func isBefore(_ a: Running, _ b: Running) -> Bool { (a.task, a.node) < (b.task, b.node) }
}
