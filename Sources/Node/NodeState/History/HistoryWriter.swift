package import Cluster

/// Builds one coordinator's part of a job's history (a `HistoryChapter`) from job headers and task
/// events. It is pure: each call passes the time, in seconds since 1970.
package struct HistoryWriter: Sendable {
    private struct Running: Hashable {
        let task: Int
        let node: NodeID
    }

    /// Results reach the coordinator with varying delays, so the bars on one slot may overlap by this much.
    private static let jitterMilliseconds = 50

    package private(set) var chapter: HistoryChapter
    private var header: JobHeader?
    private var done = TaskSet()
    private var run: UInt32 = 0
    /// The start times of the running tasks.
    private var runningSince: [Running: Double] = [:]

    /// The start times of the result downloads in progress.
    private var downloadStarts: [TaskID: Double] = [:]
    /// The time until which each slot is busy, by node index, in milliseconds since the chapter began.
    private var slotsBusyUntil: [Int: [Int]] = [:]
    /// The index of each node in `chapter.participants`.
    private var participants: [NodeID: Int] = [:]
    private var lost: Set<String> = []

    /// - Parameter known: the chapter that was stored before a restart, if any.
    package init(_ header: JobHeader, known: HistoryChapter?, at time: Double) {
        chapter =
            known ?? HistoryChapter(term: header.term.counter, node: "\(header.term.node)", begin: time)
        run = known?.steps.last?.run ?? 0
        for (number, participant) in chapter.participants.enumerated() {
            if let id = NodeID(hexadecimal: participant.node) { participants[id] = number }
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
            done = TaskSet()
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

    package mutating func recordScenes(_ scenes: [HistoryChapter.SceneName]) {
        chapter.sceneCount = scenes.count
        chapter.scenes = Array(scenes.prefix(HistoryChapter.maxScenes))
    }

    /// Records the names of the nodes that the chapter mentions.
    package mutating func recordNames(_ names: [String: String]) {
        var mentioned = Set(chapter.participants.map(\.node))
        mentioned.insert(chapter.node)
        for step in chapter.steps {
            mentioned.formUnion([step.node, step.other].compactMap(\.self))
        }
        // An error message may mention any node.
        for text in Set(chapter.steps.compactMap(\.text)) {
            mentioned.formUnion(text.split { !$0.isHexDigit }.map(String.init))
        }
        for node in mentioned where chapter.names[node] == nil {
            chapter.names[node] = names[node]
        }
    }

    // MARK: Tasks

    /// Records what has happened to the tasks, and returns whether that added a step or work.
    package mutating func record(_ report: TaskReport, at time: Double) -> Bool {
        guard report.run.number == run else { return false }
        let before = (chapter.steps.count, chapter.work.count)
        for event in report.events {
            switch event {
            case .planned(let count): chapter.tasks = max(chapter.tasks, count)
            case .inherited(let results): recordReuse(results, at: time)
            case .joined(let node, let slots):
                let participant = participant(node)
                chapter.participants[participant].slots = max(1, slots)
            case .fellSilent(let node): end(as: .unfinished, at: time) { $0.node == node }
            case .stolen(let tasks, let victim, let thief):
                chapter.add(
                    HistoryStep(
                        time: time, kind: .steal, run: run, node: "\(thief)", other: "\(victim)",
                        count: tasks.count))
            case .started(let task, let node, _):
                if !done.contains(task) { runningSince[Running(task: task.index, node: node)] = time }
            case .stopped(let task, let node):
                end(Running(task: task.index, node: node), as: .unfinished, at: time)
            case .finished(let task, let node, let took): finished(task, on: node, took: took, at: time)
            case .failed(let task, let node, let reason):
                end(Running(task: task.index, node: node), as: .failed, at: time)
                let step = HistoryStep(
                    time: time, kind: .attempt, run: run, node: "\(node)", task: task.index)
                chapter.add(step.with(reason))
            case .waits(let task, let reason):
                chapter.add(HistoryStep(time: time, kind: .input, run: run, task: task.index).with(reason))
            case .givenUp(let task, let reason):
                chapter.add(HistoryStep(time: time, kind: .failed, run: run, task: task.index).with(reason))
            case .claimed, .released, .retried, .recovered: break
            }
        }
        return before != (chapter.steps.count, chapter.work.count)
    }

    private mutating func finished(_ task: TaskID, on node: NodeID, took: Span?, at time: Double) {
        done.insert(task)
        let began = runningSince.removeValue(forKey: Running(task: task.index, node: node))
        end(as: .copy, at: time) { $0.task == task.index }
        if let seconds = took?.seconds ?? began.map({ time - $0 }) {
            addWork(.rendered, task, on: node, for: seconds, until: time)
        } else if !isTakeover {
            addReuse(task, on: node, at: time)
        }
    }

    /// Whether results without a duration were computed under an earlier coordinator of this run.
    private var isTakeover: Bool { chapter.term > 1 && run == 1 }

    /// Records the results that a resumed job reuses.
    private mutating func recordReuse(_ results: [InheritedResult], at time: Double) {
        for result in results where !done.contains(result.task) {
            guard let node = result.node else { continue }
            done.insert(result.task)
            if !isTakeover { addReuse(result.task, on: node, at: time) }
        }
    }

    private mutating func addReuse(_ task: TaskID, on node: NodeID, at time: Double) {
        let now = milliseconds(time)
        chapter.add(
            HistoryWork(.reused, participant: participant(node), task: task.index, begin: now, end: now))
    }

    /// Adds work that ends now to the slot that became free last before it began, or else became free first.
    private mutating func addWork(
        _ kind: HistoryWork.Kind, _ task: TaskID, on node: NodeID, for seconds: Double, until time: Double
    ) {
        let participant = participant(node)
        let end = milliseconds(time)
        let begin = end - Int(min(seconds, 1e9) * 1000)
        var busyUntil = busyUntil(participant)
        let isEarlier = { [busyUntil] (one: Int, other: Int) in busyUntil[one] < busyUntil[other] }
        let free = busyUntil.indices.filter { busyUntil[$0] <= begin + Self.jitterMilliseconds }
        let lane = free.max(by: isEarlier) ?? busyUntil.indices.min(by: isEarlier) ?? 0
        chapter.add(
            HistoryWork(kind, participant: participant, lane: lane, task: task.index, begin: begin, end: end))
        busyUntil[lane] = end
        slotsBusyUntil[participant] = busyUntil
    }

    /// Returns the time until which each slot of a node is busy.
    private func busyUntil(_ participant: Int) -> [Int] {
        let known = slotsBusyUntil[participant] ?? []
        let missing = chapter.participants[participant].slots - known.count
        return known + Array(repeating: 0, count: max(0, missing))
    }

    private mutating func end(_ key: Running, as kind: HistoryWork.Kind, at time: Double) {
        guard let began = runningSince.removeValue(forKey: key) else { return }
        addWork(kind, TaskID(key.task), on: key.node, for: time - began, until: time)
    }

    private mutating func end(as kind: HistoryWork.Kind, at time: Double, where isOver: (Running) -> Bool) {
        for key in runningSince.keys.filter(isOver).sorted(by: Self.isBefore) { end(key, as: kind, at: time) }
    }

    private mutating func close(at time: Double) {
        end(as: .unfinished, at: time) { _ in true }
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
                .transfer, participant: participant(node), task: task.index, begin: milliseconds(began),
                end: milliseconds(time)))
    }

    // MARK: The chapter

    /// Returns the chapter including the tasks that are still running.
    package func snapshot(at time: Double) -> HistoryChapter {
        var copy = chapter
        var free: [Int: [Int]] = [:]
        for (key, began) in runningSince.sorted(by: { Self.isBefore($0.key, $1.key) }) {
            guard let participant = participants[key.node] else { continue }
            let busyUntil = busyUntil(participant)
            var lanes =
                free[participant] ?? busyUntil.indices.sorted { (busyUntil[$0], $0) < (busyUntil[$1], $1) }
            let lane = lanes.isEmpty ? 0 : lanes.removeFirst()
            free[participant] = lanes
            copy.add(
                HistoryWork(
                    .running, participant: participant, lane: lane, task: key.task,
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

    private mutating func participant(_ node: NodeID) -> Int {
        if let participant = participants[node] { return participant }
        participants[node] = chapter.participants.count
        chapter.participants.append(HistoryChapter.Participant(node: "\(node)", slots: 1))
        return chapter.participants.count - 1
    }

    private func milliseconds(_ time: Double) -> Int { Int(max(0, min(time - chapter.begin, 1e9)) * 1000) }

    private static func isBefore(_ a: Running, _ b: Running) -> Bool { (a.task, a.node) < (b.task, b.node) }
}
