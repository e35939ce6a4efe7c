import API
import Engine
import Foundation
import NodeRuntime
import TestSupport
import Testing

@testable import Client

/// Tests the client against real nodes with their HTTP API.
@Suite(.tags(.sockets), .serialized) struct ClusterClientTests {
    private let unknownID = String(repeating: "0", count: 32)

    @Test(.timeLimit(.minutes(1))) func errorsHaveHelpfulMessages() async throws {
        let cluster = try await ServingCluster(token: "secret word")
        let url = try cluster.all[0].url
        let anonymous = client([url])
        await #expect(
            throws: ClientError.refused(
                status: 404, detail: "there is no job \(unknownID) known to this node")
        ) { try await anonymous.job(unknownID) }
        await #expect {
            try await anonymous.submit(Data("{}".utf8), id: unknownID)
        } throws: { error in
            "\(error)".hasPrefix("writing needs the node's token") && "\(error)".contains("--token-file")
        }
        let authorized = client([url], token: "secret word")
        await #expect {
            try await authorized.submit(Data("{}".utf8), id: unknownID)
        } throws: { error in
            guard case ClientError.refused(400, let detail) = error else { return false }
            return detail.contains("scene")
        }
        await #expect(throws: ClientError.self) { try await authorized.jobID(from: "xyz") }
        await #expect {
            try await authorized.jobID(from: "abcd")
        } throws: { "\($0)".contains("abcd") }
        try await cluster.stop()
    }

    @Test(.timeLimit(.minutes(1))) func theNextNodeIsAskedWhenOneIsDead() async throws {
        let cluster = try await ServingCluster()
        let dead = try NodeURL("http://127.0.0.1:1")
        let living = try cluster.all[0].url
        let api = client([dead, living])
        try await expectEqual(api.members().members.node, "\(cluster.all[0].node.id)")
        expectEqual(api.node, living)
        await cluster.all[0].stopServing()
        await #expect {
            try await api.jobs()
        } throws: { error in
            guard case ClientError.noNode(let reasons) = error else { return false }
            return reasons.count == 2 && reasons[1] == "http://127.0.0.1:1: nothing listens at this address"
        }
        try await cluster.stop()
    }

    /// The first node knows nothing of the job, as after a divided network.
    @Test(.timeLimit(.minutes(2))) func aMosaicIsFetchedFromTheNextNode() async throws {
        let (without, with) = (try await ServingCluster(), try await ServingCluster())
        let urls = [try without.all[0].url, try with.all[0].url]
        let request = try JSONSerialization.data(
            withJSONObject: ["scenes": try with.scenes(size: 64), "indices": ["ndvi"]])
        let id = ClusterClient.newJobID()
        _ = try await client([urls[1]]).submit(request, id: id)
        try await expectEqual(JobWatch(client([urls[1]]), job: id).run { _ in }.ending, .done)
        let files = try await JobFetch(client(urls), job: id, into: with.folder + "/out").run { _ in }
        #expect(files.contains { $0.name == "ndvi.tif" })
        await #expect {
            try await JobFetch(client(urls), job: unknownID, into: with.folder + "/none").run { _ in }
        } throws: { error in
            guard case ClientError.refused(404, let detail) = error else { return false }
            return urls.allSatisfy { detail.contains("\($0): there is no job") }
        }
        try await without.stop()
        try await with.stop()
    }

    /// These nodes require the token for reading, so every request must carry it.
    @Test(.timeLimit(.minutes(3))) func aJobFromSubmissionToFiles() async throws {
        let cluster = try await ServingCluster(2, token: "secret word", isPrivate: true)
        let urls = [try cluster.all[1].url, try cluster.all[0].url]
        let anonymous = client(urls)
        await #expect {
            try await anonymous.jobs()
        } throws: { error in
            "\(error)".hasPrefix("reading needs the node's token") && "\(error)".contains("--token-file")
        }
        let api = client(urls, token: "secret word")
        let scenes = try cluster.scenes()
        let request = try JSONSerialization.data(withJSONObject: ["scenes": scenes, "indices": ["ndvi"]])
        let id = ClusterClient.newJobID()
        #expect(try await api.submit(request, id: id) >= 2)
        // A repetition is the same job.
        #expect(try await api.submit(request, id: id) >= 1)
        try await expectEqual(api.jobs().jobs.map(\.jobID), [id])
        try await expectEqual(api.jobID(from: String(id.prefix(6)).uppercased()), id)
        // The node that was asked dies while the job is watched.
        let watch = JobWatch(api, job: id)
        async let last = watch.run { _ in }
        await cluster.all[1].stopServing()
        try await expectEqual(last.ending, .done)

        let out = cluster.folder + "/out"
        try FileManager.default.createDirectory(atPath: out, withIntermediateDirectories: false)
        try Data("own".utf8).write(to: URL(filePath: out + "/ndvi.png"))
        let former = PreviousOutputs(in: out)
        let fetch = JobFetch(api, job: id, into: out) { _ = former.setAside($0) }
        let files = try await fetch.run { _ in }
        try expectEqual(Data(contentsOf: URL(filePath: out + "/ndvi.png~")), Data("own".utf8))
        try FileManager.default.removeItem(atPath: out + "/ndvi.png~")
        #expect(Set(files.map(\.name)).isSuperset(of: ["ndvi.tif", "ndvi.png", "mosaic.json"]))
        #expect(files.allSatisfy { !$0.wasHere })
        let whole = try Data(contentsOf: URL(filePath: out + "/ndvi.tif"))
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: out).count, files.count)

        // A retry replaces what the first attempt wrote, and keeps no copy of it.
        try Data("of a lost assembly".utf8).write(to: URL(filePath: out + "/provenance.json"))
        _ = try await fetch.run { _ in }
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: out).count, files.count)

        // Nothing is fetched twice, and damage is noticed.
        try Data("other".utf8).write(to: URL(filePath: out + "/ndvi.tif"))
        let again = try await JobFetch(api, job: id, into: out).run { _ in }
        expectEqual(again.filter { !$0.wasHere }.map(\.name), ["ndvi.tif"])
        try expectEqual(Data(contentsOf: URL(filePath: out + "/ndvi.tif")), whole)
        try await checkResumption(api, id, out, whole)
        try await cluster.stop()
    }

    /// Both replica nodes stop at once; the third node has some task results, and finds the scenes.
    @Test(.timeLimit(.minutes(3))) func aMosaicThatNoLiveNodeHasIsAssembledAgain() async throws {
        let cluster = try await ServingCluster(3)
        let scenes = try cluster.scenes()
        let request = try JSONSerialization.data(withJSONObject: ["scenes": scenes, "indices": ["ndvi"]])
        let first = client([try cluster.all[0].url])
        let id = ClusterClient.newJobID()
        _ = try await first.submit(request, id: id)
        _ = try await JobWatch(first, job: id).run { _ in }
        var holders: [String] = []
        try await eventually("two nodes have the mosaic") {
            holders = try await first.job(id).job.holders
            return holders.count == 2
        }
        let whole = try await fetched(first, id, to: cluster.folder + "/before")

        let gone = cluster.all.filter { holders.contains("\($0.node.id)") }
        let left = try unwrap(cluster.all.first { !holders.contains("\($0.node.id)") })
        try await eventually("the third node knows where the mosaic is") {
            let report = try? await client([left.url]).job(id)
            return report?.job.holders.count == 2
        }
        expectEqual(gone.count, 2)
        for testNode in gone { await testNode.stopServing() }
        await withTaskGroup { group in
            for node in gone.map(\.node) { group.addTask { await node.shutDown() } }
        }
        let last = client([try left.url])
        try await eventually("the mosaic counts as lost") { try await last.job(id).job.lacksReplicas }
        var revival = OutputRecovery(last, job: id)
        (revival.timeout, revival.restartTimeout) = (2, 2)
        let job = try await revival.run { _ in }
        expectTrue(job.ending == .done && job.run == 2)
        expectEqual(job.holders, ["\(left.node.id)"])
        try await expectEqual(fetched(last, id, to: cluster.folder + "/after"), whole)
        try await cluster.stop()
    }

    private func fetched(_ client: ClusterClient, _ id: String, to folder: String) async throws -> Data {
        _ = try await JobFetch(client, job: id, into: folder).run { _ in }
        return try Data(contentsOf: URL(filePath: folder + "/ndvi.tif"))
    }

    /// What is left of an interrupted fetch is continued, and thrown away when it is damaged.
    private func checkResumption(_ api: ClusterClient, _ id: String, _ out: String, _ whole: Data)
        async throws
    {
        let checksum = try Multihash.blake2b(ofFile: out + "/ndvi.tif")
        let part = out + "/.ndvi.tif.\(checksum.suffix(12)).part"
        for (left, from) in [
            (whole.prefix(1000), 1000), (Data(repeating: 7, count: whole.count), whole.count),
        ] {
            try FileManager.default.removeItem(atPath: out + "/ndvi.tif")
            try left.write(to: URL(filePath: part))
            let outdated = out + "/.ndvi.tif.000000000000.part"
            try left.write(to: URL(filePath: outdated))
            defer { #expect(!FileManager.default.fileExists(atPath: outdated)) }
            let least = Minimum()
            _ = try await JobFetch(api, job: id, into: out).run { progress in
                if progress.file == "ndvi.tif" { least.take(progress.bytesDone) }
            }
            try expectEqual(Data(contentsOf: URL(filePath: out + "/ndvi.tif")), whole, "left \(from) bytes")
            #expect(!FileManager.default.fileExists(atPath: part))
        }
    }

    /// The smallest number seen.
    private final class Minimum: @unchecked Sendable {
        private let lock = NSLock()
        private(set) var value = Int.max
        func take(_ number: Int) { lock.withLock { value = min(value, number) } }
    }

    @Test(.timeLimit(.minutes(1))) func aDamagedCopyIsNeverPutInPlace() async throws {
        let folder = NSTemporaryDirectory() + "arbutus-transfer-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let cluster = try await ServingCluster()
        let api = client([try cluster.all[0].url])
        // The bytes of this address never have that checksum.
        let output = OutputReport(
            href: "/healthz", type: "text/plain", size: 3,
            checksum: "a0e40220" + String(repeating: "0", count: 64))
        await #expect {
            _ = try await FileTransfer(api, output, to: folder + "/x").run { _ in }
        } throws: { "\($0)".contains("does not match its checksum") }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder).isEmpty)
        try await cluster.stop()
        try FileManager.default.removeItem(atPath: folder)
    }
}
