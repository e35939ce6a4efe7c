import TestSupport
import Testing

@testable import Cluster

/// Tests how job headers, the summaries of jobs that all nodes share, are ordered, merged and validated.
struct HeaderTests {
    let low = Term(counter: 1, node: node(1), start: 1)
    let high = Term(counter: 2, node: node(2), start: 1)

    func header(_ term: Term, _ manifest: RunOutcome, run: UInt32 = 1, author: Term? = nil) -> JobHeader {
        var reign = TermState(term: term)
        reign.phase = .running
        return JobHeader(
            id: job(1), title: "t", request: digest(1), termState: reign,
            state: RunState(run: RunID(run), outcome: manifest, author: author ?? term))
    }

    @Test func termsAreOrderedByCounterNodeAndStart() {
        #expect(Term(counter: 1, node: node(9), start: 9) < Term(counter: 2, node: node(1), start: 1))
        #expect(Term(counter: 2, node: node(1), start: 9) < Term(counter: 2, node: node(2), start: 1))
        #expect(Term(counter: 2, node: node(2), start: 1) < Term(counter: 2, node: node(2), start: 2))
    }

    @Test func runStatesAreOrderedFromRunningToComplete() {
        let ascending: [RunState] = [
            RunState(run: RunID(1), outcome: .running, author: low),
            RunState(run: RunID(1), outcome: .running, author: high),
            RunState(run: RunID(1), outcome: .cancelled, author: low),
            RunState(run: RunID(1), outcome: .partial(done: 3, outputs: nil), author: high),
            RunState(run: RunID(1), outcome: .partial(done: 4, outputs: digest(1)), author: low),
            RunState(run: RunID(1), outcome: .partial(done: 4, outputs: digest(1)), author: high),
            RunState(run: RunID(1), outcome: .complete(outputs: digest(1)), author: low),
            RunState(run: RunID(2), outcome: .running, author: low),
        ]
        for (a, b) in zip(ascending, ascending.dropFirst()) {
            #expect(a < b)
            #expect(!(b < a))
        }
    }

    @Test func theTermDecidesWhoCoordinatesAndTheManifestTheState() {
        let done = header(low, .complete(outputs: digest(5)))
        let running = header(high, .running)
        let merged = done.merged(with: running)
        expectEqual(merged, running.merged(with: done))
        expectEqual(merged.term, high)
        expectEqual(merged.state, done.state)
        expectEqual(merged.merged(with: done), merged)
    }

    @Test func aPartialOfALowerTermDoesNotStopARunningHigherTerm() {
        let merged = header(high, .running).merged(with: header(low, .partial(done: 2, outputs: digest(5))))
        expectEqual(merged.state.outcome, .partial(done: 2, outputs: digest(5)))
        #expect(merged.isLive)
        #expect(!header(low, .partial(done: 2, outputs: digest(5))).isLive)
        #expect(!header(high, .running).merged(with: header(low, .cancelled)).isLive)
    }

    /// Two clients gave the same ID to different requests. Every node picks the same one, even if the other
    /// has outputs.
    @Test func allNodesPickTheSameOfTwoRequests() {
        func other(_ term: Term, _ manifest: RunOutcome) -> JobHeader {
            var other = header(term, manifest)
            (other.title, other.request) = ("other", digest(2))
            return other
        }
        for (a, b, request) in [
            (header(low, .running), other(high, .running), digest(2)),
            (header(high, .running), other(low, .running), digest(1)),
            (header(low, .complete(outputs: digest(5))), other(high, .running), digest(2)),
        ] {
            expectEqual(a.merged(with: b).request, request)
            expectEqual(a.merged(with: b), b.merged(with: a))
        }
    }

    @Test func mergingIsCommutativeAssociativeAndIdempotent() {
        var generator = TestGenerator(7)
        let manifests: [RunOutcome] = [
            .running, .cancelled, .partial(done: 1, outputs: nil), .partial(done: 2, outputs: digest(3)),
            .complete(outputs: digest(4)),
        ]
        func random() -> JobHeader {
            let terms = [low, high, Term(counter: 2, node: node(1), start: 3)]
            let term = terms[Int(generator.next() % 3)]
            var header = header(
                term, manifests[Int(generator.next() % 5)], run: UInt32(1 + generator.next() % 2),
                author: terms[Int(generator.next() % 3)])
            header.outputReplicas =
                header.state.outcome.outputs == nil ? [] : [node(1 + generator.next() % 6)]
            // Each coordinator may have been given another request under the id.
            header.request = digest(term == low ? 1 : term == high ? 2 : 3)
            return header
        }
        for _ in 0..<500 {
            let (a, b, c) = (random(), random(), random())
            expectEqual(a.merged(with: b), b.merged(with: a))
            expectEqual(a.merged(with: b).merged(with: c), a.merged(with: b.merged(with: c)))
            expectEqual(a.merged(with: b).merged(with: b), a.merged(with: b))
        }
    }

    @Test func hostileHeadersAreRefused() {
        var table = JobTable()
        var long = header(low, .running)
        long = JobHeader(
            id: long.id, title: String(repeating: "x", count: 5000), request: long.request,
            termState: long.termState,
            state: long.state)
        let absurd = header(Term(counter: .max, node: node(1), start: 1), .running)
        for (bad, why) in [(long, "job title over 800 bytes"), (absurd, "an invalid term")] {
            let aged = AgedHeader(header: bad, finishedFor: .zero)
            expectEqual(table.received(aged, from: node(2), now: at(0)), [.drop(node(2), reason: why)])
        }
        #expect(header(low, .running).encodedSize <= 400)
    }
}

/// Tests how nodes synchronise their job tables.
struct JobTableTests {
    func header(_ n: UInt64, _ manifest: RunOutcome = .running) -> JobHeader {
        let term = Term(counter: 1, node: node(1), start: 1)
        return JobHeader(
            id: job(n), title: "", request: digest(n), termState: TermState(term: term),
            state: RunState(run: .first, outcome: manifest, author: term))
    }

    @Test func aRumourPullsTheHeaderOnce() {
        var (a, b) = (JobTable(), JobTable())
        let new = header(1)
        expectEqual(a.update(new, now: at(0)), [.changed(new), .rumour(new.rumour)])
        expectEqual(b.heard(new.rumour, from: node(1), now: at(1)), [.send(.want([job(1)]), to: node(1))])
        let answer = a.received(.want([job(1)]), from: node(2), now: at(1))
        let aged = AgedHeader(header: new, finishedFor: .zero)
        expectEqual(answer, [.send(.headers([aged]), to: node(2))])
        expectEqual(
            b.received(.headers([aged]), from: node(1), now: at(1)), [.changed(new), .rumour(new.rumour)])
        expectEqual(b.received(.headers([aged]), from: node(1), now: at(1)), [])
        expectEqual(b.heard(new.rumour, from: node(1), now: at(1)), [])
    }

    @Test func theExchangeMakesTwoTablesEqual() {
        var (a, b) = (JobTable(), JobTable())
        for n in 0..<300 { _ = a.update(header(UInt64(n)), now: at(0)) }
        for n in 200..<500 { _ = b.update(header(UInt64(n)), now: at(0)) }
        var pending = a.compare(with: node(2)).map { (node(1), $0) }
        while let (from, action) = pending.first {
            pending.removeFirst()
            guard case .send(let message, let to) = action else { continue }
            let answers =
                to == node(2)
                ? b.received(message, from: from, now: at(1)) : a.received(message, from: from, now: at(1))
            pending += answers.map { (to, $0) }
        }
        expectEqual(a.all, b.all)
        expectEqual(a.count, 500)
        guard case .send(let root, _)? = a.compare(with: node(2)).first else {
            Issue.record("a comparison begins with no message")
            return
        }
        expectEqual(b.received(root, from: node(1), now: at(2)), [])
    }

    /// Runs one exchange that `a` starts, and returns the number of headers sent.
    private func exchange(_ a: inout JobTable, _ b: inout JobTable)
        -> Int
    {
        var pending = a.compare(with: node(2)).map { (node(1), $0) }[...]
        var count = 0
        while let (from, action) = pending.popFirst() {
            guard case .send(let message, let to) = action else { continue }
            if case .headers(let headers) = message { count += headers.count }
            let answers =
                to == node(2)
                ? b.received(message, from: from, now: at(1))
                : a.received(message, from: from, now: at(1))
            pending += answers.map { (to, $0) }
        }
        return count
    }

    @Test func replicaListsOfEqualLengthAreMerged() {
        var (a, b) = (JobTable(), JobTable())
        var ended = header(1, .cancelled)
        ended.outputReplicas = [node(1), node(2)]
        _ = a.update(ended, now: at(0))
        ended.outputReplicas = [node(1), node(3)]
        _ = b.update(ended, now: at(0))
        #expect(exchange(&a, &b) > 0)
        expectTrue(a[job(1)]?.outputReplicas == [node(1), node(2), node(3)] && a[job(1)] == b[job(1)])
        expectEqual(exchange(&a, &b), 0)
    }

    @Test func largeTablesExchangeOnlyTheirDifferences() {
        var (a, b) = (JobTable(), JobTable())
        for n in 0..<12_000 {
            _ = a.update(header(UInt64(n), .cancelled), finishedFor: .seconds(n * 10_000), now: at(0))
        }
        expectTrue(a.nextDeadline == nil && a.counts.cancelled == 12_000)
        let sent = (0..<17).map { _ in exchange(&b, &a) }
        expectTrue(b.count == 12_000 && sent.reduce(0, +) == 12_000)
        expectTrue(sent.allSatisfy { $0 < 1000 } && sent.last == 0)
        _ = a.update(header(20_000), now: at(1))
        _ = b.delete(job(5), now: at(1))
        #expect(exchange(&a, &b) < 16)
        expectTrue(a[job(5)]?.isDeleted == true && b[job(20_000)] != nil && a.counts == b.counts)
    }

    @Test func mergingDatesIsOrderIndependent() {
        let all = [
            nil, JobDates(created: 5, run: .first, started: 5),
            JobDates(created: 4, run: .first, finished: 9),
            JobDates(created: nil, run: RunID(2), started: 20),
        ]
        expectEqual(all.reduce(nil, JobDates.merged), JobDates(created: 4, run: RunID(2), started: 20))
        for a in all {
            for b in all {
                for c in all { expectEqual(JobDates.merged(.merged(a, b), c), .merged(b, .merged(c, a))) }
            }
        }
    }

    @Test func malformedExchangesDropThePeer() {
        var table = JobTable()
        let many = (0..<201).map { job(UInt64($0)) }
        expectEqual(
            table.received(.want(many), from: node(3), now: at(0)),
            [.drop(node(3), reason: "asks for 201 headers at once")])
        expectEqual(
            table.received(.buckets([1], answer: true), from: node(3), now: at(0)),
            [.drop(node(3), reason: "1 buckets instead of 256")])
    }
}
