import Foundation
import Logging
import Mosaic
import Scenes
import Synchronization
import Threads

/// Keeps the list of the scenes below a node's scene roots. One thread walks through the folders again and
/// again, behind everybody else who wants a processor.
final class DiskScenes: Sendable {
    /// Seconds between two walks: a new scene is known within a minute.
    private static let pause = Duration.seconds(15)
    /// Looking for changes may take so much of a processor; where there are very many folders, new scenes
    /// wait longer.
    private static let share = 0.05
    /// Seconds between two lists of one walk.
    private static let publishing = 2.0
    /// Beside running tasks the thread rests so many times as long as it used a processor.
    private static let restBesideTasks = 9.0

    private let name: String?
    /// The thread has it for as long as it runs.
    private let walk: Mutex<SceneWalk>
    private let logger: Logger
    private let list: Mutex<SceneList>
    private let isOver = Monitor(false)
    private let ended = DispatchGroup()

    /// - Parameter name: of the node, for people.
    init(_ walk: consuming sending SceneWalk, name: String?, logger: Logger) {
        self.walk = Mutex(walk)
        (self.name, self.logger) = (name, logger)
        list = Mutex(SceneList(number: 2, name: name, scenes: [], problems: [], isWhole: false))
    }

    /// The list now.
    var current: SceneList { list.withLock { $0 } }

    /// Begins to read.
    ///
    /// - Parameter isBusy: whether the node runs tasks.
    func start(isBusy: @escaping @Sendable () -> Bool) {
        ended.enter()
        let thread = Thread { [self] in
            // On Linux 0 is the calling thread. Workers have 5; with 19 it would stand still beside them.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
            walk.withLock { work($0, isBusy) }
            ended.leave()
        }
        thread.name = "arbutus scenes"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// Returns when the thread has ended, or hangs on a disk that does not answer.
    func shutDown() {
        isOver.change { $0 = true }
        guard ended.wait(timeout: .now() + 5) == .success else {
            return logger.warning("a disk with scenes does not answer; keeping the last list of scenes")
        }
        do { try walk.withLock { try $0.close() } } catch { logger.warning("\(error)") }
    }

    // MARK: The thread

    private func work(_ walk: SceneWalk, _ isBusy: () -> Bool) {
        do { try walk.recall() } catch { logger.warning("\(error); reading all scenes again") }
        publish(walk, isWhole: false)
        while true {
            var published = ContinuousClock.now
            var (last, looked) = (SceneWalk.processorSeconds, 0.0)
            let isDone = walk.round { seconds in
                if seconds == nil { looked += SceneWalk.processorSeconds - last }
                defer { last = SceneWalk.processorSeconds }
                if ContinuousClock.now - published > .seconds(Self.publishing) {
                    if walk.hasNews { publish(walk, isWhole: current.isWhole) }
                    published = .now
                }
                let rest = isBusy() ? (seconds ?? 0) * Self.restBesideTasks : 0
                return goesOn(after: .seconds(min(rest, 5)))
            }
            if walk.hasNews || isDone != current.isWhole {
                publish(walk, isWhole: isDone || current.isWhole)
            }
            guard isDone, goesOn(after: max(Self.pause, .seconds(looked / Self.share))) else { return }
        }
    }

    /// Waits; false when the node ends meanwhile.
    private func goesOn(after span: Duration) -> Bool {
        guard span > .zero else { return !isOver.withLock { $0 } }
        return isOver.wait(atMost: span) { $0 ? true : nil } == nil
    }

    /// Makes the list of what is known, and keeps that on the disk.
    private func publish(_ walk: SceneWalk, isWhole: Bool) {
        var scenes: [FoundScene] = []
        var problems: [SceneProblem] = []
        for (path, place) in walk.places.sorted(by: { $0.key < $1.key }) {
            scenes += place.scenes
            if let reason = place.problem { problems.append(SceneProblem(path: path, reason: reason)) }
        }
        let time = UInt64(max(0, Date().timeIntervalSince1970) * 1e6)
        let (old, new) = list.withLock { list in
            let old = list
            list = SceneList(
                number: max(list.number + 1, time), name: name, scenes: scenes, problems: problems,
                isWhole: isWhole)
            return (old, list)
        }
        if isWhole, !old.isWhole {
            logger.info(
                "listed the scenes of this node",
                metadata: ["scenes": "\(scenes.count)", "unreadable": "\(problems.count)"])
        }
        let known = Set(old.problems ?? [])
        let fresh = (new.problems ?? []).filter { !known.contains($0) }
        if let first = fresh.first {
            logger.notice(
                "not a scene: \(first.path): \(first.reason)", metadata: ["others": "\(fresh.count - 1)"])
        }
        do { try walk.keep() } catch { logger.warning("\(error)") }
    }
}
