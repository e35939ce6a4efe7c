import API
import Foundation
import TestSupport
import Testing

@testable import Client

/// Tests that a corrupt output file is detected and repaired, both by a check and by a download.
@Suite(.tags(.sockets), .serialized) struct DamagedCopyTests {
    @Test(.timeLimit(.minutes(3))) func checksAndDownloadsTriggerRepair() async throws {
        let cluster = try await ServingCluster(1)
        let api = client([try cluster.all[0].url])
        let id = ClusterClient.newJobID()
        _ = try await api.submit(try JSONEncoder().encode(["scenes": cluster.scenes(size: 64)]), id: id)
        _ = try await JobWatch(api, job: id).run { _ in }
        let offered = try await api.value([String: OutputReport].self, .anywhere("/jobs/\(id)/results"))
        let digest = try unwrap(offered["ndvi.tif"]?.checksum).dropFirst(8)
        let file = URL(filePath: "\(cluster.folder)/n0/mosaics/files/\(digest)")
        let bytes = try Data(contentsOf: file)
        let corrupt = bytes.dropLast(1) + [~bytes[bytes.count - 1]]

        try corrupt.write(to: file)
        try await expectEqual(api.checkCopies(of: id).map(\.files), [["ndvi.tif"]])
        try expectEqual(Data(contentsOf: file), bytes)

        try corrupt.write(to: file)
        // Even a client that verifies no checksum gets the right bytes, once the only replica is rebuilt.
        var download = ClusterClient.Call.anywhere("/artifacts/\(id)/ndvi.tif")
        download.fields["Range"] = "bytes=100-"
        let rest = try? await api.data(download).0
        #expect(rest.map { $0 == bytes.dropFirst(100) } != false)
        try await eventually("it is repaired") { (try? Data(contentsOf: file)) == bytes }

        // Another node may have listed the provenance.json of its own assembly. No other file may differ.
        for (name, mayDiffer) in [("provenance.json", true), ("mosaic.json", false)] {
            var listed = try unwrap(offered[name])
            listed.checksum = offered["ndvi.tif"]?.checksum
            let fetched = try? await FileTransfer(api, listed, to: "\(cluster.folder)/\(name)").run { _ in }
            expectEqual(fetched?.bytes, (mayDiffer ? listed.size : nil))
        }

        let metrics = String(decoding: try await api.data(.anywhere("/metrics")).0, as: UTF8.self)
        #expect(metrics.contains("arbutus_mosaics{copies=\"1\"} 1\n"))
        #expect(metrics.contains("arbutus_jobs_waiting{reason=\"input\"} 0\n"))
        try await expectEqual(api.jobs(["state": "complete", "limit": "1"]).jobs.map(\.jobID), [id])
        try await expectEqual(api.jobs(["since": "2100-01-01T00:00:00Z"]).jobs, [])
        await #expect(throws: ClientError.self) { try await api.jobs(["limit": "none"]) }
        try await cluster.stop()
    }
}
