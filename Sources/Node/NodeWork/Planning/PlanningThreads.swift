import Cluster
import Foundation
import Threads

/// Plans each job on its own thread, so that a job with thousands of scenes does not block others.
///
/// Most plans are quick, and a burst of them finishes sooner with little concurrency. A new plan therefore
/// waits briefly for recently started ones, but not for long-running ones.
final class PlanningThreads: Sendable {
    private struct State {
        var waiting: [(job: JobID, plan: @Sendable () -> Void)] = []
        /// The start time of each job's current attempt. A job has only one attempt at a time.
        var running: [JobID: NodeClock.Instant] = [:]
        var isClosed = false
    }

    private let state = Monitor(State())

    /// - Parameter turn: how long a plan keeps the next one waiting.
    init(turn: Duration = .milliseconds(250), clock: NodeClock) {
        let thread = Thread { [state] in
            // Lower the priority in favour of gossip (setpriority(2)). Child threads inherit it.
            _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
            while let (job, plan) = Self.next(state, turn, clock) {
                let thread = Thread {
                    plan()
                    state.change { $0.running[job] = nil }
                }
                thread.name = "arbutus planning"
                thread.stackSize = 4 << 20
                thread.start()
            }
        }
        thread.name = "arbutus plans"
        thread.start()
    }

    /// Waits for the next plan to start, or returns nil after shutdown.
    private static func next(
        _ state: Monitor<State>, _ turn: Duration, _ clock: NodeClock
    ) -> (job: JobID, plan: @Sendable () -> Void)? {
        _ = clock.wait(on: state, atMost: turn) { state in
            state.isClosed || state.running.values.allSatisfy { clock.now - $0 >= turn } ? true : nil
        }
        return state.wait { state -> (job: JobID, plan: @Sendable () -> Void)?? in
            guard !state.isClosed else { return .some(nil) }
            guard let index = state.waiting.firstIndex(where: { state.running[$0.job] == nil }) else {
                return nil
            }
            state.running[state.waiting[index].job] = clock.now
            return state.waiting.remove(at: index)
        }
    }

    /// Runs an attempt at a job's plan.
    func start(_ job: JobID, _ plan: @escaping @Sendable () -> Void) {
        state.change { if !$0.isClosed { $0.waiting.append((job, plan)) } }
    }

    /// Drops the queued plans, and waits for the running ones to end unless a read hangs.
    func shutDown() {
        state.change {
            $0.isClosed = true
            $0.waiting = []
        }
        while state.wait(atMost: .seconds(3), for: { $0.running.isEmpty ? true : nil }) == nil,
            !HungReads.mayExist
        {}
    }
}
