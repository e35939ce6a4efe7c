import API
import Foundation
import TestSupport
import Testing
import Threads
import Transport

@testable import Cluster
@testable import NodeRuntime
@testable import NodeState
@testable import Web

/// Tests how the API describes the state and readiness of members.
@Suite(.tags(.sockets), .serialized) struct MemberReportTests {
    private func member(
        _ id: UInt64, _ name: String, _ status: MemberStatus = .alive, isDialOnly: Bool = false
    ) -> Member {
        var engine = EngineState(fingerprint: Digest(1, 2, 3, 4), slots: 8, memory: 1)
        engine.reachability = Reachability()
        engine.reachability?.isDialOnly = isDialOnly
        let version = Version(epoch: 1, incarnation: 0)
        let claim = AliveClaim(
            id: NodeID(short: id), start: StartID(bits: 1), version: version,
            address: Address("\(name):7480"),
            keys: [], engine: engine, name: name)
        let record = AliveRecord(claim: claim, sealed: [])
        return Member(record: record, status: status, version: version, now: .zero)
    }

    private func answer(
        _ member: Member, isDenied: Bool = false, local: Reachability = Reachability(),
        facts: NodeFacts? = nil
    ) -> MemberReport {
        let view = MemberView(
            member, seenBy: NetworkNode(NodeID(short: 99), local), isDenied: isDenied,
            at: .zero + .seconds(12))
        return MemberReport(view, facts: facts)
    }

    @Test func eachStateHasAnExplanation() {
        expectEqual(answer(member(1, "vm1")).why, "reachable")
        expectEqual(answer(member(1, "vm1", .suspect)).why, "no answer for 12 s")
        var dead = member(1, "vm1", .dead)
        expectEqual(answer(dead).why, "no answer for 12 s")
        dead.dialFailure = .refused
        expectEqual(answer(dead).why, "no answer for 12 s; its machine is up, but the node is not running")
        dead.hasShutDown = true
        expectEqual(answer(dead).why, "shut down")
        expectEqual(answer(member(1, "vm1", .left)).why, "removed from the cluster")
        expectEqual(answer(member(1, "vm1", .left), isDenied: true).why, "banned from the cluster")
        expectEqual([119, 150, 8000, 200_000].map(DurationText.of), ["119 s", "2 min", "2 h", "2 days"])
    }

    @Test func aMemberThatCannotBeDialledIsNotCalledReachable() {
        let dialOnly = member(1, "vm1", isDialOnly: true)
        expectEqual(answer(dialOnly).why, "dials out only")
        expectTrue(answer(dialOnly).isDialOnly == true && answer(dialOnly).isConnected == true)
        var local = Reachability()
        local.undialable[dialOnly.id] = .refused
        expectEqual(
            answer(member(1, "vm1"), local: local).why,
            "one-way link: this node cannot connect to it (refused)")
        local.isDialOnly = true
        let unconnected = answer(member(1, "vm1"), local: local)
        expectEqual(unconnected.why, "not connected to this node (refused), so its statistics are unknown")
        expectEqual(unconnected.isConnected, false)
    }

    @Test func clientsAreNotSentToADialOnlyNode() {
        let facts = NodeFacts(
            node: "", version: "", load: 0, cores: 1, memory: 0, memoryLimit: 1, slots: 1, running: 0,
            queued: 0, coordinates: 0, uptime: 0, web: "vm1:8480", pages: "http://vm1:8480", steals: [])
        expectEqual(answer(member(1, "vm1"), facts: facts).facts, facts)
        let withheld = answer(member(1, "vm1", isDialOnly: true), facts: facts).facts
        expectTrue(withheld?.slots == 1 && withheld?.web == nil && withheld?.pages == nil)
    }

    @Test func deadMembersReportNoCapacity() {
        let (alive, dead) = (answer(member(1, "vm1")), answer(member(1, "vm1", .dead)))
        #expect((alive.hasRoom, alive.slots) == (true, 8))
        #expect((dead.hasRoom, dead.slots) == (nil, nil))
    }

    @Test func membersAreReadByName() {
        let members = [member(1, "vm10"), member(2, ""), member(3, "vm2"), member(4, "VM1")].map {
            answer($0)
        }
        let list = MembersReport(
            node: "x", unordered: members,
            warnings: [ClusterWarning(SuspectedPartition(silent: 2, expected: 4))], now: 0)
        expectEqual(list.members.map(\.name), ["VM1", "vm2", "vm10", nil])
        expectEqual(list.warnings?.count, 1)
        expectEqual(list.warnings?[0].contains("2 of 4 nodes"), true)
    }

    @Test(.timeLimit(.minutes(1))) func aLoneNodeIsReadyAndSaysThatItIsAlone() async throws {
        let gone = try await WebTestNode()
        let seed = Address("127.0.0.1:\(gone.clusterPort)")
        try await gone.stop()
        let testNode = try await WebTestNode(seeds: [seed])
        try await eventually("the node is ready") { try await testNode.ask("/readyz").status == 200 }
        let ready = String(decoding: try await testNode.ask("/readyz").body, as: UTF8.self)
        #expect(ready.hasPrefix("ready\n"))
        #expect(ready.contains("found no other node at \(seed)"))
        let members = try JSONDecoder().decode(
            MembersReport.self, from: try await testNode.ask("/members").body)
        expectEqual(members.warnings?.count, 1)
        #expect(ready.contains(try unwrap(members.warnings?.first)))
        try await testNode.stop()
    }

    @Test(.timeLimit(.minutes(1))) func aNodeWithAnotherKeySaysSo() async throws {
        let other = try await WebTestNode()
        let seed = Address("127.0.0.1:\(other.clusterPort)")
        let testNode = try await WebTestNode(seeds: [seed], key: 6)
        func readiness() async throws -> (Int, String) {
            let answer = try await testNode.ask("/readyz")
            return (answer.status, String(decoding: answer.body, as: UTF8.self))
        }
        try await eventually("the node reports the other key") {
            try await readiness().1.contains("its cluster key differs from that of \(seed)")
        }
        try await expectEqual(readiness().0, 200, "keys may just be changing")
        let missed = testNode.node.network.links.missed
        missed.reached(seed)
        missed.failed(seed, .handshake(.noCommonKey), at: testNode.node.clock.now - MissedDials.timeout)
        let answer = try await readiness()
        expectEqual(answer.0, 503)
        #expect(answer.1.contains("cluster key"))
        try await eventually("the node reports the ban") {
            missed.failed(seed, .rejected, at: testNode.node.clock.now)
            return try await readiness().1.contains("it was banned")
        }
        try await testNode.stop()
        try await other.stop()
    }
}
