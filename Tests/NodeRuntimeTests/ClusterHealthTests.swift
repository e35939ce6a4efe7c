import API
import TestSupport
import Testing

@testable import Cluster
@testable import NodeState

/// Tests the answer to "can I lose a node now?", and the events of the cluster page.
struct ClusterHealthTests {
    private let one = NodeID(short: 1)
    private let two = NodeID(short: 2)
    private let three = NodeID(short: 3)
    private let engine = Digest(1, 2, 3, 4)

    private var members: [Peer] {
        [one, two, three].map { id in
            var peer = Peer(id: id, start: 1, fingerprint: engine)
            peer.disks = DiskStates(folderID: id.short)
            return peer
        }
    }

    private func job(
        on node: NodeID, standby: [NodeID] = [], needs: JobRequirements? = JobRequirements(memory: 0)
    ) -> JobHeader {
        var header = JobHeader(
            id: JobID(high: 1, low: 1), title: "Alps", request: engine,
            term: Term(counter: 1, node: node, start: 1))
        (header.termState.recordReplicas, header.termState.fingerprint) = (standby, engine)
        header.termState.requirements = needs
        return header
    }

    private func answer(
        _ running: [JobHeader] = [], results: [[NodeID]: Int] = [:],
        change: (inout [Peer]) -> Void = { _ in }
    ) -> String {
        var members = members
        change(&members)
        let risk = FailureRisk(
            running: running, results: results,
            view: PeerView(me: members[members.count - 1].id, peers: members))
        let answer = Resilience(risk, names: [one: "vm1", two: "vm2", three: "vm3"])
        expectEqual(answer.canLoseNode, answer.text.hasPrefix("Yes."))
        return answer.text
    }

    @Test func aReplicatedClusterCanLoseAnyNode() {
        let running = [job(on: one, standby: [two])]
        #expect(answer(running, results: [[one, two]: 3]).hasPrefix("Yes."))
        let risk = FailureRisk(
            running: running, results: [[one, two]: 3], view: PeerView(me: one, peers: members))
        expectEqual(Responsibilities(risk[one]).jobs.map(\.title), ["Alps"])
        expectEqual([one, two, three].map { Responsibilities(risk[$0]).recordReplicas }, [0, 1, 0])
        expectEqual([one, two, three].map { Responsibilities(risk[$0]).resultReplicas }, [3, 3, 0])
    }

    @Test func theOnlyNodeBetweenTwoDialOnlyNodesMustStay() {
        func text(dialOnly: Set<Int>) -> String {
            answer(results: [[one, two]: 1]) { members in
                for index in members.indices {
                    members[index].reachability = Reachability()
                    members[index].reachability?.isDialOnly = dialOnly.contains(index)
                }
            }
        }
        #expect(text(dialOnly: [2]).hasPrefix("Yes."))
        expectEqual(text(dialOnly: [1, 2]), "No. Without vm1, no node would be connected to all the others.")
    }

    @Test func aReplicaOnAFailedNodeDoesNotCount() {
        expectEqual(
            answer([job(on: one, standby: [two])], results: [[one, two]: 3]) { $0[0].status = .dead },
            "No. vm2 is the only node that can continue 1 running job and has the only replica of 3 "
                + "finished results. Any other node may fail.")
        #expect(
            answer(results: [[one]: 1]) { $0[0].status = .dead }
                .hasSuffix("available result is stored twice. All replicas of 1 finished result are offline.")
        )
    }

    @Test func aJobNeedsTheLastNodeWithItsEngine() {
        let text = answer([job(on: one, standby: [two])]) { members in
            (members[0].fingerprint, members[1].fingerprint) = (Digest(5, 5, 5, 5), Digest(5, 5, 5, 5))
        }
        #expect(text.hasPrefix("No. vm3 is the only node that can continue 1 running job."))
    }

    @Test(arguments: [DiskState.failing, .hung, .missing]) func aReplicaOnABadDiskDoesNotCount(
        state: DiskState
    ) {
        let faulty = answer(results: [[one, two]: 1]) { $0[0].disks?.mosaics = state }
        let full = answer(results: [[one, two]: 1]) { $0[0].disks?.mosaics = .full }
        expectTrue(
            faulty.hasPrefix("No. vm2 has the only replica of 1 finished result.") && full.hasPrefix("Yes."))
    }

    @Test func aSharedFolderIsNotCalledTwoReplicas() {
        let text = answer(results: [[one, two]: 1]) { $0[0].disks?.folderID = 2 }
        expectTrue(text.contains("in a folder that these nodes share") && !text.contains("stored twice"))
    }

    @Test func aJobNeedsTheLastNodeWithItsMemoryPythonOrScenes() {
        let onlyThird = "No. vm3 is the only node that can continue 1 running job."
        for needs in [
            JobRequirements(memory: 100), JobRequirements(memory: 0, python: 7),
            JobRequirements(memory: 0, readers: [[three]]),
        ] {
            let text = answer([job(on: one, standby: [two], needs: needs)]) { members in
                (members[0].memory, members[1].memory, members[2].python) = (99, 99, 7)
            }
            #expect(text.hasPrefix(onlyThird), "\(needs)")
        }
        #expect(answer([job(on: one, standby: [two], needs: nil)]).hasPrefix("No. It is not known yet"))
    }

    @Test func theClockThatIsFarOffIsNamed() {
        expectEqual(ClusterWarning.clocks([("a", 0), ("b", 50), ("c", -5)]), [])
        let warnings = ClusterWarning.clocks([("a", 0), ("b", 10_800), ("c", 10_801)])
        expectTrue(
            warnings.count == 1
                && warnings[0].hasPrefix("The clock of node a is 3 h behind the other clocks."))
        let tie = ClusterWarning.clocks([("a", 0), ("b", 1), ("c", 10_800), ("d", 10_801)])
        expectTrue(tie.count == 1 && tie[0].hasPrefix("The clock of node a is 3 h behind that of node d."))
    }

    @Test func guestsDoNotReplaceTheLastRegularNode() {
        expectEqual(answer { $0.removeLast(2) }, "No. vm1 is the only live node.")
        expectEqual(
            answer { ($0[0].isGuest, $0[2].isGuest) = (true, true) },
            "No. vm2 is the only live node that is not a guest.")
    }

    @Test func eachChangeOfAMemberIsOneEvent() {
        var timeline = ClusterTimeline()
        func note(_ node: NodeID, _ status: MemberStatus, start: UInt64 = 1, drains: Bool = false) {
            let state = ClusterTimeline.MemberState(
                status: status, start: StartID(bits: start), isDraining: drains)
            timeline.note(node, name: "vm\(node.short)", state, isLocal: node == one, at: 0)
        }
        note(one, .alive)
        note(two, .alive)
        timeline.hasTriedSeeds = true
        for status: MemberStatus in [.alive, .alive, .suspect, .alive, .suspect, .dead] {
            note(three, status)
        }
        timeline.noteTakeover(of: job(on: two), from: three, at: 0)
        expectEqual(timeline.events.last?.text, "vm2 took over the job \"Alps\" from vm3.")
        note(three, .alive, start: 2)
        note(three, .alive, start: 3)
        for drains in [true, true, false, true] { note(two, .alive, drains: drains) }
        note(two, .left)
        expectEqual(
            timeline.events.map(\.kind),
            [
                .started, .found, .joined, .suspected, .recovered, .suspected, .died, .takeover, .returned,
                .restarted, .draining, .drainCancelled, .draining, .left,
            ])
        for start in 0..<UInt64(ClusterTimeline.maxEvents) { note(three, .alive, start: 10 + start) }
        expectEqual(timeline.events.map(\.number), Array(15..<15 + ClusterTimeline.maxEvents))
    }
}
