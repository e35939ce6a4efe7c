import Basics
import Foundation
import Hummingbird
import NodeRuntime
import TestSupport
import Testing

@testable import ObjectStorage
@testable import Web

/// Tests that the API reports a mosaic's copy in object storage, and redirects to it.
@Suite(.tags(.sockets), .timeLimit(.minutes(2))) struct CopyRoutesTests {
    @Test func theAPIReportsAStoredCopyAndRedirectsToIt() async throws {
        let folder = NSTemporaryDirectory() + "arbutus-team-" + UUID().uuidString
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let store = StoreSettings(try StoreAddress("file://" + folder), url: "https://maps.example.org")
        try await FinishedMosaic.withClient(store: store) { client, mosaic in
            try await eventually("the mosaic is copied") {
                try await client.json("/jobs/\(mosaic.job)")["copy"]?["state"]?.text == "copied"
            }
            let copy = try unwrap(try await client.json("/jobs/\(mosaic.job)")["copy"]?["address"]?.text)
            #expect(copy.hasPrefix("file://\(folder)/\(mosaic.job)/"))
            let item = try await client.json("/stac/collections/mosaics/items/\(mosaic.job)")
            let asset = try unwrap(item["assets"]?["ndvi"])
            expectEqual(asset["href"]?.text?.hasSuffix("/artifacts/\(mosaic.job)/ndvi.tif"), true)
            expectEqual(asset["alternate"]?["store"]?["href"]?.text, copy + "/ndvi.tif")

            let link = try await client.get("/copies?address=\(copy)/ndvi.tif")
            expectEqual(link.status, .temporaryRedirect)
            let place = copy.split(separator: "/").suffix(2).joined(separator: "/")
            expectEqual(link.headers[.location], "https://maps.example.org/\(place)/ndvi.tif")
            try await expectEqual(client.get("/copies?address=file:///etc/passwd").status, .notFound)
            try await expectEqual(client.get("/copies").status, .badRequest)
        }
    }
}
