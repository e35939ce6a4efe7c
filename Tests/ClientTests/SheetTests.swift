import API
import Foundation
import TestSupport
import Testing

@testable import Client
@testable import arbutus

/// Tests fetching and reading a mosaic that real nodes have cut into several files (sheets).
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(4))) struct SheetTests {
    /// Runs a command of the program, which blocks its thread.
    private func arbutus(_ words: [String]) async -> Int32 {
        await withCheckedContinuation { continuation in
            Thread { continuation.resume(returning: Arbutus.execute(words)) }.start()
        }
    }

    private func json(_ path: String, _ api: ClusterClient) async throws -> [String: Any] {
        let bytes = try await api.data(ClusterClient.Call(path)).0
        return try unwrap(try JSONSerialization.jsonObject(with: bytes) as? [String: Any])
    }

    /// Writes a clip and a field. The clip is a strip that is wider than an overview, with a gap that
    /// contains a whole sheet. The field straddles two sheets.
    private func places(in scene: String, _ folder: String) throws -> (options: [String], field: String) {
        let name = URL(filePath: scene).lastPathComponent + ".json"
        let item = try JSONSerialization.jsonObject(with: Data(contentsOf: URL(filePath: "\(scene)/\(name)")))
        let box = try unwrap((item as? [String: Any])?["bbox"] as? [Double])
        let middle = (box[1] + box[3]) / 2
        func write(_ spans: [(Double, Double)], as name: String) throws -> String {
            let polygons = spans.map { from, to in
                let (west, east) = (box[0] + from * (box[2] - box[0]), box[0] + to * (box[2] - box[0]))
                let (south, north) = (middle, middle + 0.0002)
                return [[[west, south], [east, south], [east, north], [west, north], [west, south]]]
            }
            try JSONSerialization.data(withJSONObject: ["type": "MultiPolygon", "coordinates": polygons])
                .write(to: URL(filePath: "\(folder)/\(name)"))
            return "\(folder)/\(name)"
        }
        let clip = try write([(0.01, 0.3), (0.9, 0.99)], as: "clip.geojson")
        return (
            [scene, "--clip", clip, "--resolution", "0.4", "--mask", "none"],
            try write([(0.15, 0.28)], as: "field.geojson")
        )
    }

    @Test func itHasThePixelsOfOneFileWhereverItIsRead() async throws {
        let cluster = try await ServingCluster()
        let (folder, url) = (cluster.folder, try cluster.all[0].url)
        let (api, node) = (client([url]), ["--node", url.text])
        let (options, field) = try places(in: try cluster.scenes()[0], folder)
        func table(of mosaic: String) async throws -> [Substring] {
            await expectEqual(arbutus(["table", mosaic, "--fields", field, "--out", mosaic + "-table"]), 0)
            return try String(contentsOfFile: mosaic + "-table/ndvi.csv", encoding: .utf8).split(
                separator: "\n")
        }
        await expectEqual(
            arbutus(["run"] + options + ["--out", folder + "/one", "--store", folder + "/store"]), 0)
        let expected = try await table(of: folder + "/one")
        await expectEqual(arbutus(["submit"] + options + ["--sheets", "1024", "--watch"] + node), 0)
        let jobs = try await api.jobs().jobs
        let id = try #require(jobs.count == 1 ? jobs.first?.jobID : nil)

        // The files are fetched into the folder of an earlier mosaic.
        await expectEqual(arbutus(["fetch", id, "--out", folder + "/one"] + node), 0)
        #expect(!FileManager.default.fileExists(atPath: folder + "/one/ndvi.tif"))
        try await expectEqual(table(of: folder + "/one"), expected)

        // The node's own VRT names the same files.
        let assets =
            try await json("/stac/collections/mosaics/items/\(id)", api)["assets"]
            as? [String: [String: Any]]
        #expect(assets?["ndvi"]?["href"] as? String == "\(url.text)/artifacts/\(id)/ndvi.vrt")
        #expect(assets?["ndvi-overview"]?["roles"] as? [String] == ["overview"])
        try await api.data(.anywhere("/artifacts/\(id)/ndvi.vrt")).0.write(
            to: URL(filePath: folder + "/one/ndvi.vrt"))
        try await expectEqual(table(of: folder + "/one"), expected)
        let served = try await api.data(.anywhere("/artifacts/\(id)/sheets/1-0/ndvi.tif")).0
        expectEqual(served, FileManager.default.contents(atPath: folder + "/one/sheets/1-0/ndvi.tif"))

        let sheet = try await api.sheets(of: id).sheets[0].jobID
        await #expect { try await api.delete(sheet, forced: true) } throws: {
            "\($0)".contains("(a sheet) of job \(id)")
        }
        try await cluster.stop()
    }

    /// Whatever the first node answers, the others are asked.
    @Test func fetchPassesANodeInTrouble() async throws {
        let cluster = try await ServingCluster()
        let url = try cluster.all[0].url
        let request = try JSONSerialization.data(withJSONObject: [
            "scenes": try cluster.scenes(size: 64), "sheets": 512,
        ])
        let id = ClusterClient.newJobID()
        _ = try await client([url]).submit(request, id: id)
        try await expectEqual(JobWatch(client([url]), job: id).run { _ in }.ending, .done)
        for status in [500, 502, 403, 404, 200] {
            let troubled = try MockServer { _ in .init(status: status) }
            let nodes = ["--node", troubled.address, "--node", url.text]
            let out = cluster.folder + "/out-\(status)"
            await expectEqual(arbutus(["fetch", String(id.prefix(8)), "--out", out] + nodes), 0, "\(status)")
            #expect(FileManager.default.fileExists(atPath: out + "/sheets/0-0/ndvi.tif"), "\(status)")
            let api = client([try NodeURL(troubled.address), url])
            try await expectEqual(api.sheets(of: id).sheets.count, 1, "\(status)")
        }
        try await cluster.stop()
    }
}
