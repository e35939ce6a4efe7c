import Cluster
import Foundation
import Threads

/// Plans the jobs of a node, each on a thread of its own, so that none waits for another's thousand scenes.
///
/// Most plans take a moment, and a hundred that come together are made sooner a few at a time. So a plan
/// waits for its turn, but only for those that are young: one that has taken long holds nobody up.
final class PlanningThreads: Sendable {
    private struct State {
        var waiting: [(job: JobID, plan: @Sendable () -> Void)] = []
        /// Since when each job is planned. Its next attempt waits for that one.
        var running: [JobID: ContinuousClock.Instant] = [:]
        var isClosed = false
    }

    private let state = Monitor(State())

    /// - Parameter turn: how long a plan keeps the next one waiting.
    init(turn: Duration = .milliseconds(250)) {
        let thread = Thread { [state] in
            // Gossip gets a processor first (setpriority(2)); the threads that this one starts inherit that.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
            while let (job, plan) = Self.next(state, turn) {
                let thread = Thread {
                    plan()
                    state.change { $0.running[job] = nil }
                }
                (thread.name, thread.stackSize) = ("arbutus planning", 4 << 20)
                thread.start()
            }
        }
        thread.name = "arbutus plans"
        thread.start()
    }

    /// nil when it is shut down.
    private static func next(
        _ state: Monitor<State>, _ turn: Duration
    ) -> (job: JobID, plan: @Sendable () -> Void)? {
        _ = state.wait(atMost: turn) { state in
            state.isClosed || state.running.values.allSatisfy { .now - $0 >= turn } ? true : nil
        }
        return state.wait { state -> (job: JobID, plan: @Sendable () -> Void)?? in
            guard !state.isClosed else { return .some(nil) }
            guard let place = state.waiting.firstIndex(where: { state.running[$0.job] == nil }) else {
                return nil
            }
            state.running[state.waiting[place].job] = .now
            return state.waiting.remove(at: place)
        }
    }

    /// Runs an attempt at a job's plan.
    func start(_ job: JobID, _ plan: @escaping @Sendable () -> Void) {
        state.change { if !$0.isClosed { $0.waiting.append((job, plan)) } }
    }

    /// Drops what waits and returns when the running plans have ended, unless a read hangs.
    func shutDown() {
        state.change { ($0.isClosed, $0.waiting) = (true, []) }
        while state.wait(atMost: .seconds(3), for: { $0.running.isEmpty ? true : nil }) == nil,
            !HungReads.mayExist
        {}
    }
}
