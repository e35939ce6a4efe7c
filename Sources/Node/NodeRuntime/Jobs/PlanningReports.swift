import Cluster
import Scenes
import Synchronization

/// Says when a long planning tells the cluster how far it is: ever more rarely, since each report is
/// gossiped.
final class PlanningReports: Sendable {
    private static let firstPause = Duration.seconds(2)
    private static let longestPause = Duration.seconds(30)

    private let state = Mutex((next: ContinuousClock.now + firstPause, pause: firstPause))

    private let steps = Atomic(0)

    /// How many files and scenes planning has come past.
    var count: Int { steps.load(ordering: .relaxed) }

    func advanced() { steps.add(1, ordering: .relaxed) }

    func isDue() -> Bool {
        state.withLock { state in
            guard .now >= state.next else { return false }
            let pause = min(Self.longestPause, state.pause * 1.5)
            state = (.now + pause, pause)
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
