import API
import Cluster
import Foundation
import NodeRuntime
import NodeState
import TestSupport
import Testing

@testable import Client
@testable import arbutus

/// Tests key rotation, banning, draining and verification on real nodes over HTTP.
@Suite(.tags(.sockets), .serialized) struct OperationTests {
    @Test(.timeLimit(.minutes(2))) func aKeyIsRotatedWithoutAStop() async throws {
        let cluster = try await ServingCluster(2, token: "secret word")
        let api = client([try cluster.all[0].url, try cluster.all[1].url], token: "secret word")
        let first = try await api.keys().keys
        expectEqual(first.map(\.isInUse), [true])
        let old = try unwrap(first.first?.id)
        let name = try await api.installKey(String(repeating: "ab", count: 32))
        // Installing a key is idempotent.
        try await expectEqual(api.installKey(String(repeating: "ab", count: 32)), name)
        await #expect {
            try await api.retireKey(old, forced: false)
        } throws: { "\($0)".contains("is active") }
        // The call waits until every live node has the key.
        try await expectEqual(api.useKey(name).keys.first { $0.id == name }?.isInUse, true)
        let other = client([try cluster.all[1].url], token: "secret word")
        try await eventually("the other node uses the key") {
            try await other.keys().keys.first { $0.id == name }?.isInUse == true
        }
        let left = try await other.retireKey(old, forced: false).keys
        expectEqual(left.first { $0.id == old }?.stage, "retired")
        await #expect {
            try await other.useKey(old)
        } throws: { "\($0)".contains("cannot be used again") }
        await #expect {
            try await other.useKey("12345678")
        } throws: { "\($0)".contains("key 12345678 is not installed") }
        // The nodes still hear each other, under the new key alone.
        for testNode in cluster.all {
            try await eventually("node \(testNode.node.id) sees the other") {
                await testNode.node.members().map(\.status) == [.alive]
            }
        }
        let stranger = client([try cluster.all[0].url])
        await #expect(throws: ClientError.self) { try await stranger.keys() }
        try await cluster.stop()
    }

    @Test(.timeLimit(.minutes(2))) func aDeniedNodeIsShutOut() async throws {
        let cluster = try await ServingCluster(3)
        let (first, second, lost) = (cluster.all[0].node, cluster.all[1].node, cluster.all[2].node)
        let api = client([try cluster.all[0].url])
        let secret = String(repeating: "cd", count: 32)
        await #expect {
            try await api.deny("\(first.id)", secret: secret)
        } throws: { "\($0)".contains("cannot ban itself") }
        let keys = try await api.deny("\(lost.id)", secret: secret).keys
        expectEqual(keys.map(\.isInUse).count { $0 }, 1)
        expectEqual(keys.first { !$0.isInUse }?.stage, "narrowed")
        for (node, other) in [(first, second), (second, first)] {
            try await eventually("node \(node.id) calls the denied one left, and hears the other") {
                let seen = Dictionary(uniqueKeysWithValues: await node.members().map { ($0.id, $0.status) })
                return seen[lost.id] == .left && seen[other.id] == .alive
            }
        }
        try await eventually("the denied node hears nobody") {
            await lost.members().allSatisfy { $0.status != .alive }
        }
        await expectEqual(first.members().first { $0.id == lost.id }?.status, .left)
        try await cluster.stop()
    }

    @Test func aKeyIsNotSentInClear() async throws {
        let far = client([try NodeURL("http://192.0.2.1:8480")])
        await #expect {
            try await far.installKey("ab")
        } throws: { "\($0)".contains("unencrypted") }
        #expect(try NodeURL("https://c.example.org").isConfidential)
        #expect(try NodeURL("http://[::1]:8480").isConfidential)
        #expect(try NodeURL("http://127.0.0.2:8480").isConfidential)
        #expect(try !NodeURL("http://vm1:8480").isConfidential)
        #expect(try !NodeURL("http://127.example.org:8480").isConfidential)
    }

    @Test(.timeLimit(.minutes(3)), arguments: [nil, 512])
    func aDrainedCoordinatorHandsItsJobOn(sheets: Int?) async throws {
        let cluster = try await ServingCluster(3)
        let api = client([try cluster.all[1].url, try cluster.all[2].url])
        let request = try JSONSerialization.data(
            withJSONObject: [
                "scenes": try cluster.scenes(size: 300), "indices": ["ndvi", "ndsi"],
                "sheets": sheets ?? NSNull(),
            ] as [String: Any])
        let direct = client([try cluster.all[0].url])
        let id = ClusterClient.newJobID()
        _ = try await direct.submit(request, id: id)
        let leaver = cluster.all[0].node
        try await api.drain("\(leaver.id)", forced: false)
        await expectEqual(leaver.departure(), .drained)
        await cluster.all[0].stopServing()
        await leaver.shutDown(.left)
        var watch = DrainWatch(api, node: "\(leaver.id)")
        try await expectEqual(watch.run(), 0)
        let last = try await JobWatch(api, job: id).run { _ in }
        expectEqual(last.ending, .done)
        try await expectEqual(
            api.nodeID(from: "\(cluster.all[2].node.id)".prefix(12).lowercased()),
            "\(cluster.all[2].node.id)")
        await #expect {
            try await api.drain("\(leaver.id)", forced: false)
        } throws: { "\($0)".contains("left") }
        try await cluster.stop()
    }

    @Test(.timeLimit(.minutes(2))) func outputsKeepTheirLastNode() async throws {
        let cluster = try await ServingCluster()
        let api = client([try cluster.all[0].url])
        let request = try JSONSerialization.data(withJSONObject: ["scenes": try cluster.scenes(size: 130)])
        let id = ClusterClient.newJobID()
        try await expectEqual(api.submit(request, id: id), 1)
        try await expectEqual(JobWatch(api, job: id).run { _ in }.ending, .done)
        let counted = await api.withTasks([try await api.job(id).job])[0]
        expectTrue(counted.tasksTotal == 1 && counted.tasksPercent == 100)
        let node = "\(cluster.all[0].node.id)"
        await #expect {
            try await api.drain(node, forced: false)
        } throws: { "\($0)".contains("\(id), are only on node \(node)") }
        try await api.drain(node, forced: true)
        await expectEqual(cluster.all[0].node.departure(), .drained)
        try await cluster.stop()
    }

    @Test(.timeLimit(.minutes(3))) func otherNodesReproduceTheTasks() async throws {
        let cluster = try await ServingCluster(2)
        let api = client([try cluster.all[1].url])
        let request = try JSONSerialization.data(withJSONObject: ["scenes": try cluster.scenes(size: 200)])
        let id = ClusterClient.newJobID()
        _ = try await api.submit(request, id: id)
        try await expectEqual(JobWatch(api, job: id).run { _ in }.ending, .done)
        let report = try await api.verify(id, share: 1) { _ in }
        expectTrue(report.drawn == report.total && report.drawn > 0)
        #expect(report.tasks.allSatisfy { $0.isEqual == true && $0.maker != nil && $0.maker != $0.checker })
        expectEqual(Set(report.tasks.map(\.task)).count, report.drawn)
        // The scenes change. The verifying node, which reads them from the other node, reports that they no
        // longer match the plan.
        for scene in try cluster.scenes(size: 200, seed: 2) {
            #expect(FileManager.default.fileExists(atPath: scene))
        }
        let other = try await api.verify(id, share: 1) { _ in }
        expectEqual(other.tasks.count, report.total)
        #expect(other.tasks.allSatisfy { $0.isEqual != true && $0.reason?.contains("cannot read") == true })
        await #expect {
            _ = try await api.verify(id, share: 2) { _ in }
        } throws: { "\($0)".contains("invalid fraction '2.0'") }
        try await cluster.stop()
    }

    @Test func fractionsAreParsed() throws {
        try expectEqual(VerifyCommand.share("1%"), 0.01)
        try expectEqual(VerifyCommand.share("12.5 %"), 0.125)
        try expectEqual(VerifyCommand.share("0.5"), 0.5)
        try expectEqual(VerifyCommand.share("all"), 1)
        for text in ["", "0", "101%", "-1%", "half", "nan"] {
            #expect(throws: (any Error).self, "\(text)") { try VerifyCommand.share(text) }
        }
    }
}
