import API
import Basics
import Cluster
import Foundation
import Requests
import TestSupport
import Testing
import Wire

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests that a finished mosaic stays available while nodes are drained, removed and replaced.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(3))) struct ReplacedNodesTests {
    private func request(_ group: NodeGroup, sheets: Int?) throws -> MosaicRequest {
        var request = try TestScene.request(group.folder + "/s", columns: 600, rows: 40)
        request.sheets = sheets
        return request
    }

    /// Returns the digests of all of a job's files as a node serves them, and one pixel's value, which also
    /// requires the plan.
    private func servedContent(_ id: JobID, at node: ClusterNode) async throws -> [String] {
        let job = try unwrap(await node.job(id))
        var digests: [String] = []
        for part in [job] + (try await node.sheets.all(of: job).map(\.job)) {
            digests += try await node.outputs(of: part).map(\.digest).sorted()
        }
        let area = try unwrap(try await node.plans.grid(of: job)?.area)
        let point = try await node.pixels.point(
            longitude: (area.west + area.east) / 2, latitude: (area.south + area.north) / 2, of: job)
        return digests + ["\(try #require(point).values.map(\.value))"]
    }

    @Test(arguments: [nil, 512]) func aMosaicSurvivesItsNodesAndALostJournal(sheets: Int?) async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        let (id, _) = try await a.submit(try request(group, sheets: sheets))
        try await expectEqual(a.end(of: id).state, .complete)
        let before = try await servedContent(id, at: a)
        let c = try await group.start("c")
        for node in [a, b] {
            try await eventually("it sees the new one") { await node.members().count == 2 }
        }
        for node in [a, b] { try await node.drains.begin(node.id, forced: false) }
        for node in [a, b] {
            await expectEqual(node.departure(), .drained)
            await group.stop(node)
        }
        try await expectEqual(servedContent(id, at: c), before)

        await group.stop(c)
        try group.deleteJournal(of: "c")
        let again = try await group.start("c")
        await expectEqual(again.jobs().map(\.id), [id])
        try await expectEqual(servedContent(id, at: again), before)
        await group.stop()
    }

    @Test func aDrainIsCalledOffAndADeadMemberRemoved() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        try await eventually("they see each other") { await a.members().count == 1 }
        let (id, _) = try await b.submit(try request(group, sheets: nil))
        try await eventually("both have the mosaic") { await b.job(id)?.outputReplicas.count == 2 }
        // Either node could leave, but not both at once.
        for node in [a, b] { node.loop.post(.job(.drain(.begin(forced: false)))) }
        try await eventually("both say why they wait") {
            let facts = await Result.of {
                [try await a.peerQueries.facts(of: a.id), try await a.peerQueries.facts(of: b.id)]
            }
            guard case .success(let all) = facts else { return false }
            return all.contains { $0?.facts.drain?.contains("\(id), are only on node") == true }
                || all.contains { $0?.facts.drain == nil }
        }
        try await a.drains.cancel(of: a.id)
        #expect(a.isReady)
        try await eventually("b knows that a stays") {
            await b.members().first?.record.claim.engine?.isDraining == false
        }
        try await a.drains.begin(b.id, forced: false)
        await expectEqual(b.departure(), .drained)
        // The node dies before it announces that it has left.
        await group.stop(b)
        try await eventually("it is dead") { await a.members().first?.status == .dead }
        try await expectEqual(a.drains.begin(b.id, forced: false), .removed)
        await expectEqual(a.members().first?.status, .left)
        await group.stop()
    }

    @Test func aPlanWaitsOnlyForNodesThatMayHaveItsScene() {
        func away(_ id: UInt64, _ roots: [String], silentSince: Instant? = nil) -> Absentee {
            var engine = EngineState(fingerprint: Digest(1, 1, 1, 1), slots: 1)
            engine.sceneRoots = roots.map(OfflineProviders.hash)
            return Absentee(id: NodeID(short: id), silentSince: silentSince, engine: engine)
        }
        let late = Instant(nanoseconds: 9)
        let absentees = OfflineProviders(
            absentees: [away(1, ["/data", "/own"]), away(2, []), away(3, ["/data"], silentSince: late)],
            liveRoots: [OfflineProviders.hash("/data")])
        func awaited(_ file: String, since: Int64 = 10, listedBy: [UInt64] = []) -> [UInt64] {
            absentees.sharing(
                file, listedBy: listedBy.map(NodeID.init(short:)), since: Instant(nanoseconds: since)
            )
            .awaited.map(\.short)
        }
        expectTrue(awaited("/dta/S2A") == [] && awaited("/owner/S2A") == [] && awaited("/data/S2X") == [])
        expectEqual(awaited("/own/2024/S2A"), [1])
        expectEqual(awaited("/data/S2A", since: 5), [3])
        expectEqual(awaited("/data/S2A", listedBy: [1]), [1])
        let mirrored = { (listed: [(path: String, nodes: [String])]) in
            absentees.absentees.filter { absentees.isMirrored($0, listed: listed) }.map(\.id.short)
        }
        expectEqual(mirrored([("/data/A", ["4", "5"]), ("/data/B", ["4", "5"]), ("/x/C", ["4"])]), [2, 3])
        expectTrue(mirrored([("/data/A", ["4", "5"]), ("/data/B", ["4"])]) == [2] && mirrored([]) == [2])
        expectTrue(WireBulk.flaw(ofPath: "/data/../S2A") != nil && WireBulk.flaw(ofPath: "/data/a..b") == nil)
    }
}
