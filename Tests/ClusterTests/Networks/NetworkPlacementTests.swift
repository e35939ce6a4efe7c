import TestSupport
import Testing

@testable import Cluster

/// Tests that tasks and files are kept away from unconnected pairs of nodes and from slow links.
struct NetworkPlacementTests {
    /// The nodes 1 and 2 cannot dial each other.
    private let cut: [UInt64: Reachability] = [1: .listing([2]), 2: .listing([1])]

    /// A new job that node 1 coordinates.
    private let header = JobHeader(
        id: job(1), title: "t", request: digest(1), term: Term(counter: 1, node: node(1), start: 1))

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
        expectEqual(view.assemblers(with: engine, AssemblyNeed()).map(\.id), [node(1), node(3)])
        expectEqual(view.replicaNodes(besides: [node(1)], bytes: 1).map(\.id), [node(3)])
        expectEqual(outputs(on: [1]).candidates(view), [node(3)])
        expectTrue(!view.canServeBlobs(node(2), 1) && view.canServeBlobs(node(3), 1))
    }

    @Test func aDialOnlyNodeGetsEveryRole() {
        let view = view([2: .dialOnly])
        expectEqual(view.assemblers(with: engine, AssemblyNeed()).count, 3)
        expectEqual(Set(outputs(on: [1]).candidates(view)), [node(2), node(3)])
    }

    @Test func twoNodesBehindOneFirewallDoNotGetBothReplicas() {
        let view = view([3: .listing([1, 2])])
        expectEqual(outputs(on: [1]).candidates(view), [node(3), node(2)])
        expectTrue(
            outputs(on: [1, 2]).verdict(view) == .copy && outputs(on: [1, 2]).candidates(view) == [node(3)])
        expectEqual(outputs(on: [1, 3]).verdict(view), .keep)
        let atOpenNode = PeerView(me: node(3), peers: view.peers)
        for number in 1...UInt64(20) {
            let three = ReplicaSet(
                job: job(number), name: digest(1), kind: .outputs, nodes: [1, 2, 3].map(node))
            expectEqual(three.verdict(atOpenNode), .keep)
        }
    }

    @Test func aCoordinatorGivesWayOnlyToANodeWithMoreConnections() {
        let views = [view(cut), view([1: .dialOnly, 2: .dialOnly]), view([1: .dialOnly])]
        let better = views.map { $0.betterConnected(among: $0.peers) }
        expectEqual(better, [[node(3)], [node(3)], []])
    }

    @Test func aNodeGetsNoTasksWhoseProviderItCannotReach() {
        let plan = plan(provider: 2)
        let outOfReach = [node(1), node(2), node(3)].map { view(cut).tasksOutOfReach(of: $0, in: plan) }
        expectEqual(outOfReach, [plan.all, TaskSet(), TaskSet()])
    }

    @Test func aSheetGoesOnlyToNodesThatCanGetItsScenes() {
        let sheets = (1...3).map { PlannedSheet(number: $0, key: digest(UInt64($0)), readers: [node(2)]) }
        let plan = JobPlan(digest: digest(1), fingerprint: engine, tasks: [], sheets: sheets)
        var assigner = ChildAssigner(.sheet, of: plan)
        assigner.placeSheets([0, 1, 2], of: header, JobTable(), view([2: .dialOnly, 3: .dialOnly]), at(0))
        expectEqual(assigner.children.flatMap(\.assignments).map(\.home), [node(2), node(1)])
    }

    @Test func aSheetWhoseReplicasAreUnconnectedIsMadeAgain() {
        let sheet = PlannedSheet(number: 1, key: digest(1))
        let plan = JobPlan(digest: digest(1), fingerprint: engine, tasks: [], sheets: [sheet])
        let assigner = ChildAssigner(.sheet, of: plan)
        var made = header
        made.origin = ChildOrigin(parent: job(2), number: 1, key: .sheet(sheet.key), run: .first)
        made.state = RunState(run: .first, outcome: .complete(outputs: digest(5)), author: made.term)
        made.outputReplicas = [node(2)]
        #expect(assigner.findSheet(0, among: [made], .first, view(cut)) == nil)
        made.outputReplicas = [node(2), node(3)]
        expectEqual(assigner.findSheet(0, among: [made], .first, view(cut))?.job, made)
    }

    @Test func planningThatWaitsForAnUnconnectedNodeNamesTheLinkAndHandsOver() {
        let view = view(cut)
        var coordinator = Coordinator(accepting: header, hasObjectStore: false, now: at(0))
        coordinator.hasTurn = true
        _ = coordinator.persisted(term: header.term, plan: nil, log: nil, view, now: at(0))
        _ = coordinator.kept(
            by: node(3), isNewest: true, plan: nil, done: TaskSet(), checksum: 0, view, now: at(0.1))
        #expect(coordinator.isPlanning)
        let wait = JobReason("waiting for node 2", code: .waitingForNodes, nodes: [node(2)])
        let actions = coordinator.planWaits(wait, run: .first, view, now: at(0.2))
        expectEqual(coordinator.header.reason, .noLink(between: node(1), and: node(2)))
        expectEqual(actions.last, coordinator.record.send(.order(.handOver(coordinator.header)), to: node(3)))
    }

    @Test func aGuestThatCannotHandItsJobOverNamesTheLink() {
        var peers = view(cut).peers
        peers[0].isGuest = true
        peers[2].isGuest = true
        var record = ReplicatedRecord(of: header, start: 1, hasObjectStore: false, now: at(0))
        var succession = Succession()
        _ = succession.advance(&record, isGranting: false, PeerView(me: node(1), peers: peers), now: at(0))
        expectEqual(record.header.reason, .noLink(between: node(1), and: node(2)))
        peers[1].hasRoom = false
        _ = succession.advance(&record, isGranting: false, PeerView(me: node(1), peers: peers), now: at(1))
        expectTrue(record.header.termState.phase == .waitingForRoom && record.header.reason.isEmpty)
    }

    @Test func onlyANodeThatIsCutOffFromTheCoordinatorTakesOver() {
        let term = Term(counter: 1, node: node(2), start: 1)
        let header = JobHeader(id: job(1), title: "t", request: digest(1), term: term)
        var watch = TakeOver(term: term, now: at(0))
        expectEqual(watch.advance(header, view(cut), now: at(0)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: false), nil)
        let isolated = view([1: .listing([2, 3]), 2: .listing([1]), 3: .listing([1])])
        expectEqual(watch.advance(header, isolated, now: at(1)), [])
        expectEqual(watch.advance(header, isolated, now: at(1) + TakeOver.cutOffDelay), [.takeOver])
    }

    @Test func oneReplicaIsOnANodeThatCanBeDialled() {
        let view = view([1: .dialOnly, 2: .dialOnly])
        expectEqual(outputs(on: [1, 2]).verdict(view), .copy)
        expectEqual(outputs(on: [1, 2]).candidates(view), [node(3)])
        expectEqual(outputs(on: [1, 3]).verdict(view), .keep)
    }

    @Test func slowNodesAreLeftOutUnlessTheyAreNeeded() {
        let view = view(slow: [2, 3])
        let all = [node(1), node(2), node(3)]
        expectEqual(view.withoutSlowNodes(all, for: testPlan(2)), [node(1)])
        expectEqual(view.withoutSlowNodes(all, for: plan(provider: 3)), [node(1), node(3)])
        expectEqual(view.withoutSlowNodes([node(2)], for: testPlan(2)), [node(2)])
    }

    @Test func aSlowNodeIsTheLastChoiceForAReplica() {
        expectEqual(outputs(on: [1]).candidates(view(slow: [2])), [node(3), node(2)])
        expectEqual(outputs(on: [1]).candidates(view(slow: [3])), [node(2), node(3)])
    }
}
