import Cluster
import Scenes
import Synchronization
import Threads

/// Throttles the progress reports of planning. The interval grows, because each report is gossiped.
final class PlanningReports: Sendable {
    private static let firstPause = Duration.seconds(2)
    private static let longestPause = Duration.seconds(10)

    private let clock: NodeClock
    private let state: Mutex<(next: NodeClock.Instant, pause: Duration)>
    private let steps = Mutex<[PlanningProgress.Step: Int]>([:])

    init(clock: NodeClock) {
        self.clock = clock
        state = Mutex((clock.now + Self.firstPause, Self.firstPause))
    }

    /// The number of files and scenes processed so far.
    var count: Int { steps.withLock { $0.values.reduce(0, +) } }

    func advanced(to progress: PlanningProgress) {
        steps.withLock { $0[progress.step] = max($0[progress.step] ?? 0, progress.done) }
    }

    func isDue() -> Bool {
        state.withLock { state in
            guard clock.now >= state.next else { return false }
            let pause = min(Self.longestPause, state.pause * 1.5)
            state = (clock.now + pause, pause)
            return true
        }
    }
}

extension JobReason {
    init(_ progress: PlanningProgress) {
        let code: Code =
            switch progress.step {
            case .finding: .findingScenes
            case .opening: .openingFiles
            case .checking: .checkingScenes
            }
        self.init("\(progress)", code: code, tally: Tally(progress.done, of: progress.total))
    }
}
