import Testing

@testable import Cluster

/// Tests that tasks and files are kept away from unconnected pairs of nodes and from slow links.
@Suite struct NetworkPlacementTests {
    /// The nodes 1 and 2 cannot dial each other.
    private let cut: [UInt64: Reachability] = [1: .listing([2]), 2: .listing([1])]

    /// Returns the view that node 1 has of three nodes.
    private func view(_ findings: [UInt64: Reachability] = [:], slow: [UInt64] = []) -> PeerView {
        let peers = (1...3 as ClosedRange<UInt64>).map { number in
            var peer = Peer(id: node(number), start: 1, fingerprint: engine)
            peer.disks = DiskStates(folderID: number)
            peer.reachability = findings[number] ?? Reachability()
            return peer
        }
        var view = PeerView(me: node(1), peers: peers)
        for number in slow { _ = view.linkRates.beginMeasuring(node(number), now: .zero) }
        return view
    }

    /// Returns a plan of two tasks whose inputs only one node has.
    private func plan(provider: UInt64) -> JobPlan {
        let task = PlannedTask(key: digest(1), cost: 1, inputBytes: 100)
        let inputs = InputGroup(provider: node(provider), readers: [NodeID](), bytes: [100, 100])
        return JobPlan(digest: digest(2), fingerprint: engine, tasks: [task, task], inputs: [inputs])
    }

    private func outputs(on nodes: [UInt64]) -> ReplicaSet {
        ReplicaSet(job: job(1), name: digest(1), kind: .outputs, nodes: nodes.map(node))
    }

    @Test func anUnconnectedNodeGetsNoRole() {
        let view = view(cut)
        #expect(view.assemblers(with: engine, AssemblyNeed()).map(\.id) == [node(1), node(3)])
        #expect(view.replicaNodes(besides: [node(1)], bytes: 1).map(\.id) == [node(3)])
        #expect(outputs(on: [1]).candidates(view) == [node(3)])
        #expect(!view.canServeBlobs(node(2), 1) && view.canServeBlobs(node(3), 1))
    }

    @Test func aDialOnlyNodeGetsEveryRole() {
        let view = view([2: .dialOnly])
        #expect(view.assemblers(with: engine, AssemblyNeed()).count == 3)
        #expect(Set(outputs(on: [1]).candidates(view)) == [node(2), node(3)])
    }

    @Test func aCoordinatorGivesWayOnlyToANodeWithMoreConnections() {
        let views = [view(cut), view([1: .dialOnly, 2: .dialOnly]), view([1: .dialOnly])]
        let better = views.map { $0.betterConnected(among: $0.peers) }
        #expect(better == [[node(3)], [node(3)], []])
    }

    @Test func aNodeGetsNoTasksWhoseProviderItCannotReach() {
        let plan = plan(provider: 2)
        let outOfReach = [node(1), node(2), node(3)].map { view(cut).tasksOutOfReach(of: $0, in: plan) }
        #expect(outOfReach == [plan.all, TaskSet(), TaskSet()])
    }

    @Test func oneReplicaIsOnANodeThatCanBeDialled() {
        let view = view([1: .dialOnly, 2: .dialOnly])
        #expect(outputs(on: [1, 2]).verdict(view) == .copy)
        #expect(outputs(on: [1, 2]).candidates(view) == [node(3)])
        #expect(outputs(on: [1, 3]).verdict(view) == .keep)
    }

    @Test func slowNodesAreLeftOutUnlessTheyAreNeeded() {
        let view = view(slow: [2, 3])
        let all = [node(1), node(2), node(3)]
        #expect(view.withoutSlowNodes(all, for: testPlan(2)) == [node(1)])
        #expect(view.withoutSlowNodes(all, for: plan(provider: 3)) == [node(1), node(3)])
        #expect(view.withoutSlowNodes([node(2)], for: testPlan(2)) == [node(2)])
    }

    @Test func aSlowNodeIsTheLastChoiceForAReplica() {
        #expect(outputs(on: [1]).candidates(view(slow: [2])) == [node(3), node(2)])
        #expect(outputs(on: [1]).candidates(view(slow: [3])) == [node(2), node(3)])
    }
}
