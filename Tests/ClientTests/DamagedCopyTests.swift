import API
import Foundation
import NodeRuntime
import TestSupport
import Testing

@testable import Client

@Suite(.tags(.sockets), .serialized) struct DamagedCopyTests {
    @Test(.timeLimit(.minutes(3))) func whoeverFindsDamageHasItRepaired() async throws {
        let stations = try await Stations(1)
        let asking = client([try stations.all[0].url])
        let id = ClusterClient.newJobID()
        _ = try await asking.submit(try JSONEncoder().encode(["scenes": stations.scenes(size: 64)]), id: id)
        _ = try await JobWatch(asking, job: id).run { _ in }
        let offered = try await asking.value([String: OutputReport].self, .anywhere("/jobs/\(id)/results"))
        let digest = try #require(offered["ndvi.tif"]?.checksum).dropFirst(8)
        let file = URL(filePath: "\(stations.folder)/n0/mosaics/files/\(digest)")
        let bytes = try Data(contentsOf: file)
        let spoiled = bytes.dropLast(1) + [~bytes[bytes.count - 1]]

        try spoiled.write(to: file)
        #expect(try await asking.checkCopies(of: id)?.map(\.files) == [["ndvi.tif"]])
        #expect(try Data(contentsOf: file) == bytes)

        try spoiled.write(to: file)
        // A reader that checks nothing does not get all of it.
        await #expect(throws: (any Error).self) {
            try await asking.data(.anywhere("/artifacts/\(id)/ndvi.tif"))
        }
        try await eventually("it is repaired") { (try? Data(contentsOf: file)) == bytes }

        let metrics = String(decoding: try await asking.data(.anywhere("/metrics")).0, as: UTF8.self)
        #expect(metrics.contains("arbutus_mosaics{copies=\"1\"} 1\n"))
        #expect(metrics.contains("arbutus_jobs_waiting{reason=\"input\"} 0\n"))
        #expect(try await asking.jobs(["state": "complete", "limit": "1"]).jobs.map(\.jobID) == [id])
        #expect(try await asking.jobs(["since": "2100-01-01T00:00:00Z"]).jobs == [])
        await #expect(throws: ClientError.self) { try await asking.jobs(["limit": "none"]) }
        try await stations.stop()
    }
}
