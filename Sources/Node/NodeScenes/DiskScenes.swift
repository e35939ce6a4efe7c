import Catalogues
import Foundation
package import Logging
import Requests
import Synchronization
package import Threads

/// Maintains the list of the scenes in a node's shared folders (scene roots). A low-priority thread rescans
/// the folders periodically.
package final class DiskScenes: Sendable {
    /// The pause between scans, which lets a new scene appear within a minute.
    private static let pause = Duration.seconds(15)
    /// The fraction of a core that checking for changes may use. With very many folders, scans are rarer.
    private static let cpuFraction = 0.05
    /// The interval in seconds at which a running scan publishes its results.
    private static let publishInterval = 2.0
    /// While tasks run, the thread sleeps for this multiple of the CPU time that it used.
    private static let busySleepFactor = 9.0

    private let name: String?
    /// The scanning thread holds this lock for its whole lifetime.
    private let scanner: Mutex<SceneScanner>
    private let clock: NodeClock
    private let logger: Logger
    private let list: Mutex<SceneList>
    private let isStopped = Monitor(false)
    private let ended = DispatchGroup()

    /// - Parameter name: the node's display name.
    package init(_ scanner: consuming sending SceneScanner, name: String?, clock: NodeClock, logger: Logger) {
        self.scanner = Mutex(scanner)
        self.name = name
        self.clock = clock
        self.logger = logger
        list = Mutex(SceneList(number: 2, name: name, scenes: [], problems: [], isWhole: false))
    }

    var current: SceneList { list.withLock { $0 } }

    /// Starts the scanning thread.
    ///
    /// - Parameter isBusy: whether the node runs tasks.
    package func start(isBusy: @escaping @Sendable () -> Bool) {
        ended.enter()
        let thread = Thread { [self] in
            // On Linux, 0 is the calling thread. Workers have niceness 5, and would starve it at 19.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
            scanner.withLock { scanRepeatedly($0, isBusy) }
            ended.leave()
        }
        thread.name = "arbutus scenes"
        thread.stackSize = 4 << 20
        thread.start()
    }

    /// Stops the scanning thread and waits for it, but gives up if it hangs on a disk.
    package func shutDown() {
        isStopped.change { $0 = true }
        guard ended.wait(timeout: .now() + 5) == .success else {
            return logger.warning("a disk with scenes does not answer; keeping the last list of scenes")
        }
        scanner.withLock { $0.close() }
    }

    // MARK: The thread

    private func scanRepeatedly(_ scanner: SceneScanner, _ isBusy: () -> Bool) {
        do { try scanner.loadIndex() } catch { logger.warning("\(error); reading all scenes again") }
        publish(scanner, isWhole: false)
        while true {
            var published = clock.now
            var last = SceneScanner.processorSeconds
            var checkingSeconds = 0.0
            let isDone = scanner.round { seconds in
                if seconds == nil { checkingSeconds += SceneScanner.processorSeconds - last }
                defer { last = SceneScanner.processorSeconds }
                if clock.now - published > .seconds(Self.publishInterval) {
                    if scanner.hasChanges { publish(scanner, isWhole: current.isWhole) }
                    published = clock.now
                }
                let sleepSeconds = isBusy() ? (seconds ?? 0) * Self.busySleepFactor : 0
                return shouldContinue(after: .seconds(min(sleepSeconds, 5)))
            }
            if scanner.hasChanges || isDone != current.isWhole {
                publish(scanner, isWhole: isDone || current.isWhole)
            }
            guard isDone, shouldContinue(after: max(Self.pause, .seconds(checkingSeconds / Self.cpuFraction)))
            else { return }
        }
    }

    /// Sleeps for `span`, and returns false if the node shuts down meanwhile.
    private func shouldContinue(after span: Duration) -> Bool {
        guard span > .zero else { return !isStopped.withLock { $0 } }
        return clock.wait(on: isStopped, atMost: span) { $0 ? true : nil } == nil
    }

    /// Publishes the scenes found so far as a new version of the list, and saves the index.
    private func publish(_ scanner: SceneScanner, isWhole: Bool) {
        var scenes: [FoundScene] = []
        var problems: [SceneProblem] = []
        for (path, listing) in scanner.listings.sorted(by: { $0.key < $1.key }) {
            scenes += listing.scenes
            if let reason = listing.problem { problems.append(SceneProblem(path: path, reason: reason)) }
        }
        let time = UInt64(max(0, clock.unixTime) * 1e6)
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
        do { try scanner.keep() } catch { logger.warning("\(error)") }
    }
}
