import ArgumentParser
import Engine
import Foundation
import NodeRuntime
import TestSupport
import Testing

@testable import API
@testable import Client
@testable import arbutus

/// `arbutus rm`: what it asks of a node, and what it says.
@Suite(.tags(.sockets), .serialized) struct DeletionTests {
    @Test(.timeLimit(.minutes(3))) func jobsAreDeletedInEachState() async throws {
        let stations = try await Stations()
        let asking = client([try stations.all[0].url])
        let scenes = try stations.scenes()
        let request = try JSONSerialization.data(withJSONObject: ["scenes": scenes, "indices": ["ndvi"]])
        let id = ClusterClient.newJobID()
        _ = try await asking.submit(request, id: id)
        try await eventually("the job is complete", within: 60) {
            try await asking.job(id).job.state == "complete"
        }
        let size = try #require(try await asking.job(id).job.size)
        let deleted = try await asking.delete(id, forced: false)
        let title = "ndvi of 33TWM 33TXM, 2024-07-10 to 2024-07-15"
        #expect(deleted == DeletionReport(jobID: id, title: title, size: size))
        #expect(try await asking.jobs().jobs == [])
        await #expect(
            throws: ClientError.refused(
                status: 404, detail: "there is no job \(id) known to this node")
        ) { try await asking.delete(id, forced: true) }

        // Nobody has its scene; whether it still waits for that does not matter.
        let lost = try JSONSerialization.data(
            withJSONObject: ["scenes": [stations.folder + "/lost"], "indices": ["ndvi"]])
        let waiting = ClusterClient.newJobID()
        _ = try await asking.submit(lost, id: waiting)
        #expect(try await asking.delete(waiting, forced: true).size == nil)
        #expect(try await asking.jobs().jobs == [])
        try await stations.stop()
    }

    @Test func itSaysWhatWasDeletedAndWhatStays() throws {
        var report = DeletionReport(jobID: "3450", title: "")
        #expect(RemoveCommand.sentence(report) == "deleted job 3450")
        (report.title, report.size) = ("Snow", 12_300_000)
        report.copy = CopyReport(state: "copied", address: "s3://team/mosaics/3450/ab")
        #expect(
            RemoveCommand.sentence(report)
                == "deleted job 3450 (Snow), 12.3 MB of mosaics; the copy in s3://team/mosaics/3450/ab stays")
        let command = try #require(
            try Arbutus.parseAsRoot(["rm", "3450", "ab12", "--force"]) as? RemoveCommand)
        #expect(command.ids == ["3450", "ab12"] && command.force)
        #expect(Arbutus.execute(["rm"]) == ExitStatus.usage)
    }
}
