import Testing

@testable import Cluster

/// Mosaics outlive the nodes that hold them.
@Suite struct OutputCopiesTests {
    /// A complete job whose outputs these nodes have.
    private func ended(on holders: [UInt64]) -> JobHeader {
        let term = Term(counter: 1, node: node(9), start: 1)
        var reign = Reign(term: term)
        reign.phase = .ended
        let state = RunState(run: .first, manifest: .complete(outputs: digest(1)), author: term)
        return JobHeader(
            id: job(1), title: "t", request: digest(2), reign: reign, state: state,
            outputHolders: holders.map(node))
    }

    private func view(_ me: UInt64, alive: [UInt64]) -> PeerView {
        PeerView(me: node(me), peers: alive.map { Peer(id: node($0), start: 1, fingerprint: engine) })
    }

    /// The book of a node that knows one header.
    private func book(_ header: JobHeader) -> JobTable {
        var book = JobTable()
        _ = book.update(header, now: at(0))
        return book
    }

    @Test func theFirstLiveHolderHasAnotherNodeCopyAfterADeath() {
        let header = ended(on: [1, 2])
        var copies = OutputCopies()
        copies.changed(header, view(1, alive: [1, 2, 3]), now: at(0))
        #expect(copies.nextDeadline == nil)
        copies.viewChanged(book(header), view(1, alive: [1, 3]), now: at(10))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(10)).isEmpty)
        #expect(copies.nextDeadline == at(11))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(11)).map(\.node) == [node(3)])
        // Asked again in case the copy broke off, until the header names the new holder.
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(21)).map(\.node) == [node(3)])
        copies.changed(ended(on: [1, 2, 3]), view(1, alive: [1, 3]), now: at(22))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(40)).isEmpty)
    }

    @Test func whatWasJustPublishedIsCopiedAtOnce() {
        var copies = OutputCopies()
        copies.changed(ended(on: [1]), view(1, alive: [1, 2]), now: at(5))
        #expect(copies.nextDeadline == at(5))
        #expect(copies.advance(view(1, alive: [1, 2]), now: at(5)).map(\.node) == [node(2)])
        copies.changed(ended(on: [1, 2]), view(1, alive: [1, 2]), now: at(9))
        #expect(copies.advance(view(1, alive: [1, 2]), now: at(30)).isEmpty)
    }

    @Test func theSecondHolderLeavesItToTheFirst() {
        let header = ended(on: [1, 2, 3])
        var copies = OutputCopies()
        copies.changed(header, view(2, alive: [1, 2]), now: at(0))
        #expect(copies.nextDeadline == nil)
    }

    @Test func aCopierThatDiesIsReplacedAtOnce() {
        let header = ended(on: [1, 2])
        var copies = OutputCopies()
        copies.changed(header, view(1, alive: [1, 3, 4]), now: at(0))
        let first = copies.advance(view(1, alive: [1, 3, 4]), now: at(1)).map(\.node)
        #expect(first.count == 1)
        let rest = [UInt64(3), 4].filter { node($0) != first.first }
        copies.viewChanged(book(header), view(1, alive: [1] + rest), now: at(2))
        #expect(copies.advance(view(1, alive: [1] + rest), now: at(2)).map(\.node) == rest.map(node))
    }

    @Test func aFullListOfHoldersForgetsOneThatIsGone() throws {
        let header = ended(on: [1, 2, 3, 4])
        let new = try #require(header.naming(node(5), view(5, alive: [3, 4, 5])))
        #expect(new.outputHolders == [2, 3, 4, 5].map(node))
        // The list with the node that left replaces the old one wherever they meet.
        #expect(header.merged(with: new).outputHolders == new.outputHolders)
        #expect(new.merged(with: header).outputHolders == new.outputHolders)
        #expect(new.rumour.tellsNews(to: header))
        #expect(!header.rumour.tellsNews(to: new))
        #expect(header.naming(node(5), view(5, alive: [1, 2, 3, 4, 5])) == nil)
    }

    /// Every holder dies, one after the other, the last nodes that were there at the job's end among them.
    @Test func aMosaicOutlivesManyDeathsOneByOne() throws {
        var world = TestWorld(seed: 5, nodes: 9, plan: testPlan(24))
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        let outputs = InterleavingTests.expected
        for round in 0..<7 {
            let end = 70 + Double(round) * 20
            world.run(until: end)
            let holders = world.alive.sorted().filter { world.disks[$0]?.outputs.contains(outputs) == true }
            #expect(holders.count >= 2, "before death \(round + 1)")
            let seen = try #require(world.alive.sorted().last.flatMap { world.nodes[$0] })
            let named = try #require(seen.book[job(1)]?.seen(in: seen.view).outputHolders)
            #expect(named.filter(holders.contains).count >= 2, "before death \(round + 1)")
            world.kill(try #require(holders.first), seenAfter: 4)
        }
        #expect(world.trouble == [])
    }

    @Test func aNodeWhoseMosaicsAreGoneIsNotNamed() {
        var machine = NodeJobs(view: view(1, alive: [1, 2]), slots: 1)
        _ = machine.restore(
            ended(on: [1, 2]), plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero,
            now: at(0))
        #expect(machine.book[job(1)]?.outputHolders == [node(2)])
    }
}
