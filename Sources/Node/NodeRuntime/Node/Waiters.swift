import Cluster
import Foundation
import Synchronization

/// Users of this node who wait for the protocol's word: on a job that they handed in, on a request, on the
/// node's end.
final class Waiters: Sendable {
    /// A request that was handed in under a job's id.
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
        /// The number of who came to wait last. Begins anywhere: coordinators remember what they answered to
        /// the numbers of this node's last start.
        var last = UInt64.random(in: 0...(.max >> 1))
        var exit: ExitReason?
        var ends: [CheckedContinuation<Void, Never>] = []
        var departures: [CheckedContinuation<Departure, Never>] = []
        var departure: Departure?
        var keyRefusal: KeyRefusal?
    }

    private let state = Mutex(State())

    // MARK: Waiting

    /// The copies of a job's record once it is acknowledged.
    ///
    /// - Parameters:
    ///   - span: how long to wait.
    ///   - begin: hands the job to the protocol; called when the waiter stands.
    func copies(
        of submission: Submission, within span: Duration, begin: () -> Void
    ) async -> Result<Int, JobRefusal> {
        await withCheckedContinuation { continuation in
            let number = state.withLock { state in
                state.last += 1
                state.submissions[state.last] = Submitter(submission: submission, continuation: continuation)
                return state.last
            }
            begin()
            DispatchQueue.global().asyncAfter(deadline: .now() + span / .seconds(1)) {
                let late = self.state.withLock { $0.submissions.removeValue(forKey: number) }
                late?.continuation.resume(returning: .failure(.unconfirmed(submission.job)))
            }
        }
    }

    /// The answer to a request; nil when there was none in time.
    func answer(within span: Duration, begin: (UInt64) -> Void) async -> UserAnswer? {
        await withCheckedContinuation { continuation in
            let number = state.withLock { state in
                state.last += 1
                state.requests[state.last] = continuation
                return state.last
            }
            begin(number)
            DispatchQueue.global().asyncAfter(deadline: .now() + span / .seconds(1)) {
                self.answered(number, nil)
            }
        }
    }

    /// The node has said goodbye, or some time has passed.
    func ended(within span: Duration) async {
        await withCheckedContinuation { continuation in
            let isOver = state.withLock { state in
                if state.exit == nil { state.ends.append(continuation) }
                return state.exit != nil
            }
            if isOver { return continuation.resume() }
            DispatchQueue.global().asyncAfter(deadline: .now() + span / .seconds(1)) { self.release() }
        }
    }

    /// Why the node stopped by itself; nil while it runs.
    var exit: ExitReason? { state.withLock { $0.exit } }

    /// Why this node's process is to end; returns when there is such a reason.
    func departure() async -> Departure {
        await withCheckedContinuation { continuation in
            let known = state.withLock { state in
                if state.departure == nil { state.departures.append(continuation) }
                return state.departure
            }
            if let known { continuation.resume(returning: known) }
        }
    }

    /// The last refusal of a request about keys, which is forgotten.
    func takeKeyRefusal() -> KeyRefusal? {
        state.withLock { state in
            defer { state.keyRefusal = nil }
            return state.keyRefusal
        }
    }

    // MARK: Words

    func keysRefused(_ refusal: KeyRefusal) { state.withLock { $0.keyRefusal = refusal } }

    func depart(_ departure: Departure) {
        let waiting = state.withLock { state in
            state.departure = state.departure ?? departure
            defer { state.departures = [] }
            return state.departures
        }
        for waiter in waiting { waiter.resume(returning: departure) }
    }

    /// What became of a submission: on how many disks its job is, or why it is not taken.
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

    /// - Parameter departure: why the process is to end; nil: because it was told to.
    func exited(_ reason: ExitReason, departure: Departure?) {
        state.withLock { $0.exit = reason }
        release()
        if let departure { depart(departure) }
    }

    private func release() {
        let ends = state.withLock { state in
            defer { state.ends = [] }
            return state.ends
        }
        for end in ends { end.resume() }
    }
}
