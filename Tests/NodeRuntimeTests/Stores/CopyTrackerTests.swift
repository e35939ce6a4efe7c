import Cluster
import Testing

@testable import NodeRuntime

/// Which of the nodes that hold a job's outputs copies them, and when.
@Suite struct CopyTrackerTests {
    private let a = NodeID(short: 1)
    private let b = NodeID(short: 2)
    private let c = NodeID(short: 3)
    private let begin = ContinuousClock.now

    private func standing(_ state: CopyStanding.State, because reason: String? = nil) -> CopyStanding {
        CopyStanding(state: state, address: "s3://b/1", reason: reason)
    }

    private func job(_ number: UInt64) -> JobHeader {
        let term = Term(counter: 1, node: a, start: 6)
        var reign = Reign(term: term)
        reign.phase = .ended
        return JobHeader(
            id: JobID(high: number, low: 0), title: "", request: Digest(1, 2, 3, 4), reign: reign,
            state: RunState(run: .first, manifest: .complete(outputs: Digest(5, 6, 7, 8)), author: term))
    }

    @Test func theFirstHolderCopies() {
        #expect(CopyTracker.turn(of: a, among: [a, b], told: [b: standing(.waiting)]) == .copy)
        #expect(
            CopyTracker.turn(of: b, among: [a, b], told: [a: standing(.waiting)])
                == .leave(standing(.waiting)))
        #expect(CopyTracker.turn(of: c, among: [a, b], told: [:]) == .wait)
    }

    @Test func anotherGoesOnWhenItIsGoneOrCannot() {
        #expect(CopyTracker.turn(of: b, among: [b], told: [:]) == .copy)
        let hindered = standing(.waiting, because: "there are no credentials")
        #expect(CopyTracker.turn(of: b, among: [a, b], told: [a: hindered]) == .copy)
        // A node without a store of that address says nothing.
        #expect(CopyTracker.turn(of: b, among: [a, b], told: [:]) == .copy)
    }

    @Test func nobodyCopiesWhatAnotherDoesOrHasDone() {
        for state in [CopyStanding.State.copying, .copied] {
            let other = standing(state)
            #expect(CopyTracker.turn(of: a, among: [a, b], told: [b: other]) == .leave(other))
        }
    }

    @Test func aStoreThatIsAwayIsAskedLessAndLess() {
        var (book, now) = (CopyTracker(), begin)
        var pauses: [Duration] = []
        for _ in 0..<9 {
            #expect(book.due([job(1)], now: now) { _ in ("1", "s3://b/1") }.count == 1)
            #expect(book.take(.copy, job(1).id, now: now) == true)
            guard let pause = book.storeFailed(job(1).id, "away", now: now) else { break }
            pauses.append(pause)
            #expect(book.standing(of: job(1).id) == standing(.waiting, because: "away"))
            #expect(book.take(.copy, job(1).id, now: now + pause / 2) == false)
            now += pause + .seconds(15)
        }
        #expect(pauses == [5, 10, 20, 40, 80, 160, 320, 600, 600].map { .seconds($0) })
        #expect(book.take(.copy, job(1).id, now: now) == true)
        book.succeeded(job(1).id)
        #expect(book.standing(of: job(1).id) == standing(.copied))
        #expect(book.copied == ["1"])
    }

    @Test func whatIsCopiedIsNotLookedForAgain() {
        var book = CopyTracker(copied: ["1", "gone"])
        let due = book.due([job(1), job(2)], now: begin) { ("\($0.id.high)", "s3://b/\($0.id.high)") }
        #expect(due.map(\.id) == [job(2).id])
        #expect(book.copied == ["1"])
        #expect(book.standing(of: job(1).id)?.state == .copied)
    }

    @Test func fewAreCopiedAtATime() {
        var book = CopyTracker()
        let jobs = (1...3).map { job($0) }
        #expect(book.due(jobs, now: begin) { ("\($0.id.high)", "") }.count == 3)
        let begun = jobs.map { book.take(.copy, $0.id, now: begin) }
        #expect(begun == [true, true, false])
    }
}
