import Testing

@testable import Cluster

/// Tests that the outputs of a finished job are replicated again when nodes that store them die.
@Suite struct OutputReplicatorTests {
    /// Returns the header of a complete job whose outputs are on these nodes.
    private func ended(on replicas: [UInt64]) -> JobHeader {
        let term = Term(counter: 1, node: node(9), start: 1)
        var reign = TermState(term: term)
        reign.phase = .ended
        let state = RunState(run: .first, outcome: .complete(outputs: digest(1)), author: term)
        return JobHeader(
            id: job(1), title: "t", request: digest(2), termState: reign, state: state,
            outputReplicas: replicas.map(node))
    }

    private func view(_ me: UInt64, alive: [UInt64]) -> PeerView {
        PeerView(me: node(me), peers: alive.map { Peer(id: node($0), start: 1, fingerprint: engine) })
    }

    /// Returns a job table with one header.
    private func table(_ header: JobHeader) -> JobTable {
        var table = JobTable()
        _ = table.update(header, now: at(0))
        return table
    }

    @Test func theFirstLiveReplicaNodeRequestsANewReplicaAfterADeath() {
        let header = ended(on: [1, 2])
        var copies = OutputReplicator()
        copies.changed(header, view(1, alive: [1, 2, 3]), now: at(0))
        #expect(copies.nextDeadline == nil)
        copies.viewChanged(table(header), view(1, alive: [1, 3]), now: at(10))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(10)).isEmpty)
        #expect(copies.nextDeadline == at(11))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(11)).map(\.node) == [node(3)])
        // The request repeats in case the copy broke off, until the header lists the new replica.
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(21)).map(\.node) == [node(3)])
        copies.changed(ended(on: [1, 2, 3]), view(1, alive: [1, 3]), now: at(22))
        #expect(copies.advance(view(1, alive: [1, 3]), now: at(40)).isEmpty)
    }

    @Test func newOutputsAreReplicatedAtOnce() {
        var copies = OutputReplicator()
        copies.changed(ended(on: [1]), view(1, alive: [1, 2]), now: at(5))
        #expect(copies.nextDeadline == at(5))
        #expect(copies.advance(view(1, alive: [1, 2]), now: at(5)).map(\.node) == [node(2)])
        copies.changed(ended(on: [1, 2]), view(1, alive: [1, 2]), now: at(9))
        #expect(copies.advance(view(1, alive: [1, 2]), now: at(30)).isEmpty)
    }

    @Test func theSecondReplicaNodeLeavesRepairToTheFirst() {
        let header = ended(on: [1, 2, 3])
        var copies = OutputReplicator()
        copies.changed(header, view(2, alive: [1, 2]), now: at(0))
        #expect(copies.nextDeadline == nil)
    }

    @Test func aCopierThatDiesIsReplacedAtOnce() {
        let header = ended(on: [1, 2])
        var copies = OutputReplicator()
        copies.changed(header, view(1, alive: [1, 3, 4]), now: at(0))
        let first = copies.advance(view(1, alive: [1, 3, 4]), now: at(1)).map(\.node)
        #expect(first.count == 1)
        let rest = [UInt64(3), 4].filter { node($0) != first.first }
        copies.viewChanged(table(header), view(1, alive: [1] + rest), now: at(2))
        #expect(copies.advance(view(1, alive: [1] + rest), now: at(2)).map(\.node) == rest.map(node))
    }

    @Test func aFullReplicaListDropsADeadNode() throws {
        let header = ended(on: [1, 2, 3, 4])
        let new = try #require(header.addingReplicaNode(node(5), view(5, alive: [3, 4, 5])))
        #expect(new.outputReplicas == [2, 3, 4, 5].map(node))
        // The new list wins a merge in either direction.
        #expect(header.merged(with: new).outputReplicas == new.outputReplicas)
        #expect(new.merged(with: header).outputReplicas == new.outputReplicas)
        #expect(new.rumour.mayAddInformation(to: header))
        #expect(!header.rumour.mayAddInformation(to: new))
        #expect(header.addingReplicaNode(node(5), view(5, alive: [1, 2, 3, 4, 5])) == nil)
    }

    /// The replica nodes die one after the other, including all that had the outputs when the job ended.
    @Test func aMosaicOutlivesManyDeathsOneByOne() throws {
        var world = TestWorld(seed: 5, nodes: 9, plan: testPlan(24))
        InterleavingTests.submit(&world, at: node(1))
        world.run(until: 60) { !InterleavingTests.isOver($0) }
        let outputs = InterleavingTests.expected
        for round in 0..<7 {
            let end = 70 + Double(round) * 20
            world.run(until: end)
            let replicas = world.alive.sorted().filter { world.disks[$0]?.outputs.contains(outputs) == true }
            #expect(replicas.count >= 2, "before death \(round + 1)")
            let seen = try #require(world.alive.sorted().last.flatMap { world.nodes[$0] })
            let named = try #require(seen.jobTable[job(1)]?.seen(in: seen.view).outputReplicas)
            #expect(named.filter(replicas.contains).count >= 2, "before death \(round + 1)")
            world.kill(try #require(replicas.first), seenAfter: 4)
        }
        #expect(world.violations == [])
    }

    @Test func aNodeWhoseMosaicsAreGoneIsNotNamed() {
        var machine = NodeJobs(view: view(1, alive: [1, 2]), slots: 1)
        _ = machine.restore(
            ended(on: [1, 2]), plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero,
            now: at(0))
        #expect(machine.jobTable[job(1)]?.outputReplicas == [node(2)])
    }
}
