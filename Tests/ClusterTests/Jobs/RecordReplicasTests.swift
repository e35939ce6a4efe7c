import TestSupport
import Testing

@testable import Cluster

/// Returns a node's view of a cluster of the nodes 1 to `count`. The nodes in `noRoom` have a full disk.
func view(_ count: Int, dead: [UInt64] = [], noRoom: [UInt64] = [], me: UInt64 = 1) -> PeerView {
    PeerView(
        me: node(me),
        peers: (1...UInt64(count)).map {
            Peer(
                id: node($0), start: 1, status: dead.contains($0) ? .dead : .alive, fingerprint: engine,
                slots: 1,
                hasRoom: !noRoom.contains($0))
        })
}

extension RecordReplicas {
    /// Simulates a candidate's confirmation that it has stored the job's first record.
    mutating func confirmed(_ peer: NodeID, _ view: PeerView, now: Instant) -> [Action] {
        confirmed(by: peer, isNewest: true, plan: nil, done: nil, view, needing: nil, now: now)
    }
}

/// Tests how a coordinator chooses and replaces the nodes that store replicas of a job's record.
struct RecordReplicasTests {
    let fiveNodes = view(5)
    /// The candidates, ranked by rendezvous hashing.
    var order: [NodeID] { fiveNodes.ranked(for: job(1)).map(\.id) }

    @Test func theFirstTwoCandidatesThatConfirmKeepTheRecord() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        expectEqual(
            replicas.storedHere(fiveNodes, needing: nil, now: at(0)), [.ask(order[0]), .ask(order[1])])
        expectEqual(replicas.nextDeadline, at(0.5))
        expectEqual(
            replicas.confirmed(order[1], fiveNodes, now: at(0.1)),
            [
                .changed([order[1]]), .acknowledged(copies: 2),
            ])
        expectEqual(replicas.confirmed(order[1], fiveNodes, now: at(0.1)), [])
        expectEqual(
            replicas.confirmed(order[0], fiveNodes, now: at(0.2)),
            [.changed([order[1], order[0]]), .acknowledged(copies: 3)])
    }

    @Test func theNextCandidateIsAskedAfterHalfASecond() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        _ = replicas.storedHere(fiveNodes, needing: nil, now: at(0))
        expectEqual(replicas.advance(fiveNodes, needing: nil, now: at(0.4)), [])
        expectEqual(
            replicas.advance(fiveNodes, needing: nil, now: at(0.5)), [.ask(order[2]), .ask(order[3])])
        // Late confirmations count, but no more than two replica nodes are chosen.
        _ = replicas.confirmed(order[0], fiveNodes, now: at(0.6))
        _ = replicas.confirmed(order[2], fiveNodes, now: at(0.7))
        expectEqual(replicas.confirmed(order[1], fiveNodes, now: at(0.8)), [])
        expectEqual(replicas.ids, [order[0], order[2]])
    }

    @Test func aSingleNodeReplicatesToTheFirstPeerThatJoins() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        expectEqual(replicas.storedHere(view(1), needing: nil, now: at(0)), [.acknowledged(copies: 1)])
        expectEqual(replicas.advance(view(2), needing: nil, now: at(60)), [.ask(node(2))])
        expectEqual(
            replicas.confirmed(node(2), view(2), now: at(61)),
            [
                .changed([node(2)]), .acknowledged(copies: 2),
            ])
    }

    @Test func aSilentReplicaNodeIsReplacedByTheNextThatConfirms() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        _ = replicas.storedHere(fiveNodes, needing: nil, now: at(0))
        _ = replicas.confirmed(order[0], fiveNodes, now: at(0.1))
        _ = replicas.confirmed(order[1], fiveNodes, now: at(0.1))
        _ = replicas.confirmed(order[1], fiveNodes, now: at(2.9))
        expectEqual(replicas.nextDeadline, at(3.1))
        expectEqual(replicas.advance(fiveNodes, needing: nil, now: at(3.1)), [.ask(order[2])])
        expectEqual(replicas.ids, [order[0], order[1]])
        expectEqual(replicas.confirmed(order[2], fiveNodes, now: at(3.2)), [.changed([order[2], order[1]])])
    }

    @Test func candidatesThatRefuseOrLackSpaceAreSkipped() {
        var replicas = RecordReplicas(job: job(1), now: at(0))
        let crowded = view(5, noRoom: [order[0].short])
        expectEqual(replicas.storedHere(crowded, needing: nil, now: at(0)), [.ask(order[1]), .ask(order[2])])
        expectEqual(replicas.refused(by: order[1], crowded, needing: nil, now: at(0.1)), [.ask(order[3])])
        expectEqual(
            replicas.storedHere(crowded, needing: digest(1), now: at(0.2)), [.acknowledged(copies: 1)])
    }
}

/// Tests when a node takes over a job from a coordinator that has gone silent.
struct TakeOverTests {
    let term = Term(counter: 1, node: node(3), start: 1)

    func header(keepers: [NodeID] = [node(1), node(2)]) -> JobHeader {
        var reign = TermState(term: term)
        reign.recordReplicas = keepers
        return JobHeader(
            id: job(1), title: "", request: digest(1), termState: reign,
            state: RunState(run: .first, outcome: .running, author: term))
    }

    @Test func theFirstReplicaNodeProbesBrieflyAndTakesOver() {
        var watch = TakeOver(term: term, now: at(0))
        let three = view(3)
        expectEqual(watch.nextDeadline(isRecordReplica: true), at(3))
        expectEqual(watch.advance(header(), three, now: at(2.9)), [])
        expectEqual(
            watch.advance(header(), three, now: at(3)),
            [
                .probe(through: node(3)), .probe(through: node(2)),
            ])
        expectEqual(watch.nextDeadline(isRecordReplica: true), at(3.3))
        expectEqual(watch.advance(header(), three, now: at(3.3)), [.takeOver])
    }

    @Test func theSecondReplicaNodeWaitsLonger() {
        var watch = TakeOver(term: term, now: at(0))
        let keepers = [node(2), node(1)]
        expectEqual(watch.advance(header(keepers: keepers), view(3), now: at(3)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: true), at(3.3))
        expectEqual(watch.advance(header(keepers: keepers), view(3), now: at(3.3)).count, 2)
    }

    @Test func anAnswerFromTheCoordinatorPreventsTheTakeOver() {
        var watch = TakeOver(term: term, now: at(0))
        _ = watch.advance(header(), view(3), now: at(3))
        watch.heard(term, now: at(3.1))
        expectEqual(watch.advance(header(), view(3), now: at(3.3)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: true), at(6.1))
        // An answer with a lower term is ignored.
        _ = watch.advance(header(), view(3), now: at(6.1))
        watch.heard(Term(counter: 0, node: node(3), start: 1), now: at(6.2))
        expectEqual(watch.advance(header(), view(3), now: at(6.4)), [.takeOver])
    }

    @Test func twoNodesDecideAlone() {
        var watch = TakeOver(term: Term(counter: 1, node: node(2), start: 1), now: at(0))
        var reign = TermState(term: Term(counter: 1, node: node(2), start: 1))
        reign.recordReplicas = [node(1)]
        let header = JobHeader(
            id: job(1), title: "", request: digest(1), termState: reign,
            state: RunState(run: .first, outcome: .running, author: reign.term))
        expectEqual(watch.advance(header, view(2), now: at(3)), [.probe(through: node(2))])
        expectEqual(watch.advance(header, view(2), now: at(3.3)), [.takeOver])
    }

    @Test func aRefusedConnectionSkipsTheTimeout() {
        var watch = TakeOver(term: term, now: at(0))
        expectEqual(watch.linkRefused(header(), view(3), now: at(0.5)).count, 2)
        expectEqual(watch.advance(header(), view(3), now: at(0.8)), [.takeOver])
    }

    @Test func othersActOnlyWhenCoordinatorAndReplicaNodesAreDead() {
        let me = view(6, dead: [3, 1], me: 4)
        var watch = TakeOver(term: term, now: at(0))
        expectEqual(watch.advance(header(), me, now: at(60)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: false), nil)
        let all = view(6, dead: [3, 1, 2], me: 4)
        let rank = all.rank(for: job(1))
        let actions = watch.advance(header(), all, now: at(61))
        expectEqual(actions, (rank == 0 ? [.takeOver] : []))
        if rank > 0 { expectEqual(watch.nextDeadline(isRecordReplica: false), at(61 + 0.3 * Double(rank))) }
        expectTrue(rank == 0 || watch.advance(header(), all, now: at(62)) == [.takeOver])
    }

    /// A node that has just started knows no peers yet, and must not take over the jobs of healthy nodes.
    @Test func anUnknownNodeIsNotAssumedDead() {
        let alone = view(4, me: 4)
        let lonely = PeerView(me: node(4), peers: alone.peers.filter { $0.id == node(4) })
        var watch = TakeOver(term: term, now: at(0))
        expectEqual(watch.advance(header(), lonely, now: at(1)), [])
        expectEqual(watch.nextDeadline(isRecordReplica: false), at(4))
        expectEqual(watch.advance(header(), alone, now: at(2)), [])
        expectEqual(watch.advance(header(), lonely, now: at(3)), [])
        expectEqual(watch.advance(header(), lonely, now: at(6)), [.takeOver])
    }
}
