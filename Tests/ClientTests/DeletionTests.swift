import ArgumentParser
import Foundation
import TestSupport
import Testing

@testable import API
@testable import Client
@testable import arbutus

/// Tests the requests and the output of `arbutus rm`.
@Suite(.tags(.sockets), .serialized) struct DeletionTests {
    @Test(.timeLimit(.minutes(3))) func jobsAreDeletedInEachState() async throws {
        let cluster = try await ServingCluster()
        let api = client([try cluster.all[0].url])
        let scenes = try cluster.scenes(size: 64)
        let request = try JSONSerialization.data(withJSONObject: ["scenes": scenes, "indices": ["ndvi"]])
        let id = ClusterClient.newJobID()
        _ = try await api.submit(request, id: id)
        try await eventually("the job is complete") {
            try await api.job(id).job.state == "complete"
        }
        try await eventually("its size is known") { try await api.job(id).job.size != nil }
        let size = try unwrap(try await api.job(id).job.size)
        let deleted = try await api.delete(id, forced: false)
        let title = "ndvi of 33TWM 33TXM, 2024-07-10 to 2024-07-15"
        expectEqual(deleted, DeletionReport(jobID: id, title: title, size: size))
        try await expectEqual(api.jobs().jobs, [])
        await #expect(
            throws: ClientError.refused(
                status: 404, detail: "there is no job \(id) known to this node")
        ) { try await api.delete(id, forced: true) }

        // This job's scene does not exist. Deletion must work whether it is still waiting or has failed.
        let lost = try JSONSerialization.data(
            withJSONObject: ["scenes": [cluster.folder + "/lost"], "indices": ["ndvi"]])
        let waiting = ClusterClient.newJobID()
        _ = try await api.submit(lost, id: waiting)
        try await expectEqual(api.delete(waiting, forced: true).size, nil)
        try await expectEqual(api.jobs().jobs, [])
        try await cluster.stop()
    }

    @Test func itSaysWhatWasDeletedAndWhatStays() throws {
        var report = DeletionReport(jobID: "3450", title: "")
        expectEqual(RemoveCommand.sentence(report), "deleted job 3450")
        (report.title, report.size) = ("Snow", 12_300_000)
        report.copy = CopyReport(state: "copied", address: "s3://team/mosaics/3450/ab")
        expectEqual(
            RemoveCommand.sentence(report),
            "deleted job 3450 (Snow), 12.3 MB of mosaics; the copy in s3://team/mosaics/3450/ab stays")
        let command = try unwrap(
            try Arbutus.parseAsRoot(["rm", "3450", "ab12", "--force"]) as? RemoveCommand)
        expectTrue(command.ids == ["3450", "ab12"] && command.force)
        expectEqual(Arbutus.execute(["rm"]), ExitStatus.usage)
    }
}
