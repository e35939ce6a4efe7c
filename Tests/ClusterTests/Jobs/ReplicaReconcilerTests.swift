import TestSupport
import Testing

@testable import Cluster

/// Tests that the outputs of a finished job are brought to exactly two replicas.
struct ReplicaReconcilerTests {
    private var reconciler = ReplicaReconciler(start: 1)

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

    private func view(_ me: UInt64, alive: [UInt64], _ change: (inout Peer) -> Void = { _ in }) -> PeerView {
        let peers = alive.map { number in
            var peer = Peer(id: node(number), start: 1, fingerprint: engine)
            peer.disks = DiskStates(folderID: number)
            change(&peer)
            return peer
        }
        return PeerView(me: node(me), peers: peers)
    }

    private func replicas(_ nodes: [UInt64], _ kind: ReplicaSet.Kind = .outputs) -> ReplicaSet {
        ReplicaSet(job: job(1), name: digest(1), kind: kind, nodes: nodes.map(node))
    }

    /// Returns the nodes that are asked for a copy at a time.
    private mutating func copiers(_ view: PeerView, at seconds: Double) -> [NodeID] {
        reconciler.advance(view, now: at(seconds)).compactMap {
            if case .copy(_, _, let node) = $0 { node } else { nil }
        }
    }

    /// Returns the nodes that would delete their replica, given what each of them sees.
    private func trimmers(_ nodes: [UInt64], _ change: (inout Peer) -> Void = { _ in }) -> [UInt64] {
        nodes.filter {
            if case .trim = replicas(nodes).verdict(view($0, alive: nodes, change)) { true } else { false }
        }
    }

    @Test mutating func theFirstLiveReplicaNodeRequestsANewReplicaAfterADeath() {
        reconciler.update(job(1), to: replicas([1, 2]), view(1, alive: [1, 2, 3]), now: at(0))
        expectEqual(reconciler.nextDeadline, nil)
        let after = view(1, alive: [1, 3])
        reconciler.update(job(1), to: replicas([1, 2]), after, now: at(10))
        expectTrue(copiers(after, at: 10) == [] && reconciler.nextDeadline == at(11))
        expectEqual(copiers(after, at: 11), [node(3)])
        // The request repeats in case the copy broke off, until the header lists the new replica.
        expectEqual(copiers(after, at: 21), [node(3)])
        reconciler.update(job(1), to: replicas([1, 2, 3]), after, now: at(22))
        expectEqual(copiers(after, at: 40), [])
    }

    @Test mutating func newOutputsAreReplicatedAtOnce() {
        let both = view(1, alive: [1, 2])
        reconciler.update(job(1), to: replicas([1]), both, now: at(5))
        expectEqual(reconciler.nextDeadline, at(5))
        expectEqual(copiers(both, at: 5), [node(2)])
    }

    @Test func theSecondReplicaNodeLeavesRepairToTheFirst() {
        let isFailing = { (peer: inout Peer) in if peer.id == node(2) { peer.disks?.mosaics = .failing } }
        expectEqual(replicas([1, 2, 3]).verdict(view(2, alive: [1, 2])), .keep)
        expectEqual(
            [1, 2].map { replicas([1, 2]).verdict(view($0, alive: [1, 2, 3], isFailing)) }.count {
                $0 == .copy
            }, 1)
    }

    @Test mutating func aCopierThatDiesIsReplacedAtOnce() {
        reconciler.update(job(1), to: replicas([1]), view(1, alive: [1, 3, 4]), now: at(0))
        let first = copiers(view(1, alive: [1, 3, 4]), at: 1)
        let rest = [UInt64(3), 4].filter { node($0) != first.first }
        _ = reconciler.viewChanged(view(1, alive: [1] + rest), now: at(2))
        expectTrue(first.count == 1 && copiers(view(1, alive: [1] + rest), at: 2) == rest.map(node))
    }

    @Test mutating func aNodeThatFailsToCopyIsReplacedAtOnceAndAskedLast() throws {
        let all = view(1, alive: [1, 2, 3])
        reconciler.update(job(1), to: replicas([1]), all, now: at(0))
        let first = try unwrap(copiers(all, at: 0).first)
        reconciler.copyFailed(job(1), name: digest(1), on: first, now: at(0.1))
        let second = copiers(all, at: 0.1)
        expectTrue(second.count == 1 && second != [first])
        reconciler.update(job(1), to: nil, all, now: at(1))
        reconciler.update(job(1), to: replicas([1]), all, now: at(2))
        expectEqual(copiers(all, at: 2), second)
    }

    @Test mutating func aSilentCopierIsPassedOver() {
        let all = view(1, alive: [1, 2, 3])
        reconciler.update(job(1), to: replicas([1], .unpublished(bytes: 1000)), all, now: at(1))
        let first = copiers(all, at: 1)
        expectTrue(first.count == 1 && copiers(all, at: 20) == first)
        expectEqual(Set(first + copiers(all, at: 31)), [node(2), node(3)])
    }

    @Test func onlyTheNodesBehindTheFirstTwoGiveWay() {
        expectEqual(trimmers([1, 2]), [])
        expectTrue(trimmers([1, 2, 3]).count == 1 && trimmers([1, 2, 3, 4]).count == 2)
        expectEqual(trimmers([1, 2, 3]) { if $0.id == node(1) { $0.disks?.mosaics = .hung } }, [])
        expectEqual(trimmers([1, 2, 3]) { if $0.id == node(1) { $0.isDraining = true } }, [])
    }

    @Test func nodesThatShareAFolderHaveOneReplica() {
        let share = { (peer: inout Peer) in if peer.id <= node(3) { peer.disks?.folderID = 7 } }
        let all = view(1, alive: [1, 2, 3, 4], share)
        expectTrue(replicas([1, 2]).verdict(all) == .copy && replicas([1, 2]).candidates(all) == [node(4)])
        expectEqual(trimmers([1, 2, 4], share), [])
    }

    @Test func aFullListOfOneFolderMakesRoomForAnotherFolder() {
        let all = view(5, alive: [1, 2, 3, 4, 5, 6]) { if $0.id != node(5) { $0.disks?.folderID = 7 } }
        expectEqual(
            ended(on: [1, 2, 3, 4]).addingReplicaNode(node(5), all)?.outputReplicas, [1, 2, 3, 5].map(node))
        expectEqual(ended(on: [1, 2, 3, 4]).addingReplicaNode(node(6), all), nil)
    }

    @Test func supersededFilesAreNotCopied() {
        expectEqual(replicas([1], .superseded).verdict(view(1, alive: [1, 2])), .forget)
    }

    /// A node that returns may copy a partition before it hears of the variant that has replaced it.
    @Test func aThirdReplicaOfSupersededFilesIsTrimmed() throws {
        let all = view(try unwrap(trimmers([1, 2, 3]).first), alive: [1, 2, 3])
        expectEqual(
            replicas([1, 2, 3], .superseded).verdict(all), replicas([1, 2, 3], .outputs).verdict(all))
    }

    @Test mutating func aReplicaIsDeletedAfterTwoConfirmationsOfOneRound() throws {
        let me = try unwrap(trimmers([1, 2, 3]).first)
        let all = view(me, alive: [1, 2, 3])
        func ask(_ reconciler: inout ReplicaReconciler, at seconds: Double) -> UInt64 {
            reconciler.advance(all, now: at(seconds)).compactMap {
                if case .confirm(_, _, _, let round) = $0 { round } else { nil }
            }.first ?? 0
        }
        func confirm(_ reconciler: inout ReplicaReconciler, _ other: Int, _ round: UInt64) -> Bool {
            reconciler.confirmed(job(1), name: digest(1), by: all.others[other], round: round)
                == [.trim(job(1), name: digest(1))]
        }
        var queue = reconciler
        queue.update(job(1), to: replicas([1, 2, 3]), all, now: at(0))
        let first = ask(&queue, at: 0)
        var trims = [confirm(&queue, 0, first), confirm(&queue, 0, first)]
        let second = ask(&queue, at: 5)
        trims += [confirm(&queue, 1, first), confirm(&queue, 1, second)]
        // This node promises a draining node to keep the files.
        queue.vouched(for: job(1))
        trims.append(confirm(&queue, 0, second))
        let third = ask(&queue, at: 10)
        trims += [confirm(&queue, 0, third), confirm(&queue, 1, third)]
        expectEqual(trims, [false, false, false, false, false, false, true])
    }

    @Test func aDiskConfirmsNothingSoonAfterAFault() {
        var diskProbation = DiskProbation(afterFault: .seconds(600))
        var local = view(1, alive: [1]).localPeer
        diskProbation.note(local, now: at(0))
        expectTrue(!diskProbation.isOver(now: at(29)) && diskProbation.isOver(now: at(30)))
        local.disks?.mosaics = .failing
        diskProbation.note(local, now: at(40))
        local.disks?.mosaics = .ok
        diskProbation.note(local, now: at(100))
        expectTrue(!diskProbation.isOver(now: at(699)) && diskProbation.isOver(now: at(700)))
        local.disks?.folderID = 9
        diskProbation.note(local, now: at(800))
        expectTrue(!diskProbation.isFolderKnown(now: at(829)) && diskProbation.isFolderKnown(now: at(830)))
    }

    @Test func aFullReplicaListDropsADeadNode() throws {
        let header = ended(on: [1, 2, 3, 4])
        let new = try unwrap(header.addingReplicaNode(node(5), view(5, alive: [3, 4, 5])))
        expectEqual(new.outputReplicas, [2, 3, 4, 5].map(node))
        // The new list wins a merge in either direction.
        expectEqual(header.merged(with: new).outputReplicas, new.outputReplicas)
        expectEqual(new.merged(with: header).outputReplicas, new.outputReplicas)
        #expect(new.rumour.mayAddInformation(to: header))
        #expect(!header.rumour.mayAddInformation(to: new))
        expectEqual(header.addingReplicaNode(node(5), view(5, alive: [1, 2, 3, 4, 5])), nil)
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
            let seen = try unwrap(world.alive.sorted().last.flatMap { world.nodes[$0] })
            let named = try unwrap(seen.jobTable[job(1)]?.seen(in: seen.view).outputReplicas)
            #expect(named.filter(replicas.contains).count >= 2, "before death \(round + 1)")
            world.kill(try unwrap(replicas.first), seenAfter: 4)
        }
        expectEqual(world.violations, [])
    }

    @Test func aNodeWhoseMosaicsAreGoneIsNotNamed() {
        var machine = NodeJobs(view: view(1, alive: [1, 2]), slots: 1)
        _ = machine.restore(
            ended(on: [1, 2]), plan: nil, done: [], blobs: [], hasOutputs: false, finishedFor: .zero,
            now: at(0))
        expectEqual(machine.jobTable[job(1)]?.outputReplicas, [node(2)])
    }
}
