import Cluster
import Foundation
import NodeState
import Synchronization
import Threads

/// Suspends callers until the cluster protocol acknowledges their job, answers their request, or exits.
final class Waiters: Sendable {
    /// Identifies a submission by its job id and the digest of its request.
    struct Submission: Hashable {
        let job: JobID
        let request: Digest
    }

    private struct Submitter {
        let submission: Submission
        let continuation: CheckedContinuation<Result<Int, JobRefusal>, Never>
    }

    private struct State {
        var submissions: [UInt64: Submitter] = [:]
        var requests: [UInt64: CheckedContinuation<UserAnswer?, Never>] = [:]
        /// The latest request number. It starts at random, because coordinators remember their answers to the
        /// numbers used before this node restarted.
        var lastNumber = UInt64.random(in: 0...(.max >> 1))
        var exit: ExitReason?
        var exitWaiters: [CheckedContinuation<Void, Never>] = []
        var departureWaiters: [CheckedContinuation<Departure, Never>] = []
        var departure: Departure?
        var keyRefusal: KeyRefusal?
    }

    private let clock: NodeClock
    private let state = Mutex(State())

    init(clock: NodeClock) { self.clock = clock }

    // MARK: Waiting

    /// Waits until a job is acknowledged, and returns the number of replicas of its record.
    ///
    /// - Parameters:
    ///   - span: how long to wait.
    ///   - begin: hands the job to the protocol; called when the waiter is registered.
    func copies(
        of submission: Submission, within span: Duration, begin: () -> Void
    ) async -> Result<Int, JobRefusal> {
        await withCheckedContinuation { continuation in
            let number = state.withLock { state in
                state.lastNumber += 1
                state.submissions[state.lastNumber] = Submitter(
                    submission: submission, continuation: continuation)
                return state.lastNumber
            }
            begin()
            clock.after(span) {
                let timedOut = self.state.withLock { $0.submissions.removeValue(forKey: number) }
                timedOut?.continuation.resume(returning: .failure(.unconfirmed(submission.job)))
            }
        }
    }

    /// The answer to a request, or nil if there was none in time.
    func answer(within span: Duration, begin: (UInt64) -> Void) async -> UserAnswer? {
        await withCheckedContinuation { continuation in
            let number = state.withLock { state in
                state.lastNumber += 1
                state.requests[state.lastNumber] = continuation
                return state.lastNumber
            }
            begin(number)
            clock.after(span) {
                self.answered(number, nil)
            }
        }
    }

    /// Waits until the protocol has exited, or for `span` at most.
    func ended(within span: Duration) async {
        await withCheckedContinuation { continuation in
            let isOver = state.withLock { state in
                if state.exit == nil { state.exitWaiters.append(continuation) }
                return state.exit != nil
            }
            if isOver { return continuation.resume() }
            clock.after(span) {
                self.resumeExitWaiters()
            }
        }
    }

    /// The reason why the protocol exited, or nil while it runs.
    var exit: ExitReason? { state.withLock { $0.exit } }

    /// Waits until the node's process should exit, and returns the reason.
    func departure() async -> Departure {
        await withCheckedContinuation { continuation in
            let known = state.withLock { state in
                if state.departure == nil { state.departureWaiters.append(continuation) }
                return state.departure
            }
            if let known { continuation.resume(returning: known) }
        }
    }

    /// Returns and clears the last refusal of a key request.
    func takeKeyRefusal() -> KeyRefusal? {
        state.withLock { $0.keyRefusal.take() }
    }

    // MARK: Resuming

    func keysRefused(_ refusal: KeyRefusal) { state.withLock { $0.keyRefusal = refusal } }

    func depart(_ departure: Departure) {
        let waiting = state.withLock { state in
            state.departure = state.departure ?? departure
            defer { state.departureWaiters = [] }
            return state.departureWaiters
        }
        for waiter in waiting { waiter.resume(returning: departure) }
    }

    /// Resumes the waiters of a submission with its replica count or its refusal.
    func submitted(_ submission: Submission, _ result: Result<Int, JobRefusal>) {
        let waiting = state.withLock { state in
            let waiting = state.submissions.filter { $0.value.submission == submission }
            for number in waiting.keys { state.submissions.removeValue(forKey: number) }
            return waiting.values
        }
        for waiter in waiting { waiter.continuation.resume(returning: result) }
    }

    func answered(_ number: UInt64, _ answer: UserAnswer?) {
        state.withLock { $0.requests.removeValue(forKey: number) }?.resume(returning: answer)
    }

    /// - Parameter departure: why the process should exit, or nil if the shutdown was requested.
    func exited(_ reason: ExitReason, departure: Departure?) {
        state.withLock { $0.exit = reason }
        resumeExitWaiters()
        if let departure { depart(departure) }
    }

    private func resumeExitWaiters() {
        let exitWaiters = state.withLock { exchange(&$0.exitWaiters, with: []) }
        for end in exitWaiters { end.resume() }
    }
}
