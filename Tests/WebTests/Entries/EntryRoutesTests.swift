import Basics
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NIOFoundationEssentialsCompat
import TestSupport
import Testing
import Writers

@testable import Web

/// Tests the routes for map entries and uploads, with the requests that the web UI sends.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(1))) struct EntryRoutesTests {
    private struct Browser {
        let client: RouterClient

        func send(
            _ method: HTTPRequest.Method, _ path: String, _ body: String = "", _ headers: HTTPFields = [:]
        ) async throws -> (answer: RouterClient.Answer, json: JSONValue?) {
            let answer = try await client.executeRequest(
                uri: path, method: method, headers: headers, body: ByteBuffer(string: body))
            let isJSON = answer.headers[.contentType]?.contains("json") == true
            guard isJSON else { return (answer, nil) }
            let json = try JSONValue(parsing: answer.body.readableBytesView)
            return (answer, json)
        }

        /// Uploads a file in two pieces; the second one comes after a break.
        func upload(_ bytes: [UInt8], _ name: String) async throws -> String {
            let begun = try await client.executeRequest(
                uri: "/uploads", method: .post,
                headers: [
                    HTTPField.Name("Upload-Length")!: "\(bytes.count)",
                    HTTPField.Name("Upload-Metadata")!:
                        "filename \(Data(name.utf8).base64EncodedString()),filetype aW1hZ2UvcG5n",
                ])
            expectEqual(begun.status, .created)
            let place = try unwrap(begun.headers[.location])
            let offset = HTTPField.Name("Upload-Offset")!
            let first = try await client.executeRequest(
                uri: place, method: .patch, headers: [offset: "0"], body: ByteBuffer(bytes: bytes.prefix(20)))
            expectEqual(first.status, .noContent)
            let wrong = try await client.executeRequest(
                uri: place, method: .patch, headers: [offset: "3"], body: ByteBuffer(bytes: [1]))
            expectEqual(wrong.status, .conflict)
            let standing = try await client.executeRequest(uri: place, method: .head)
            expectEqual(standing.headers[offset], "20")
            let last = try await client.executeRequest(
                uri: place, method: .patch, headers: [offset: "20"],
                body: ByteBuffer(bytes: bytes.dropFirst(20)))
            expectEqual(last.status, .ok, "\(String(buffer: last.body))")
            let answer = try JSONValue(parsing: last.body.readableBytesView)
            expectEqual(answer["name"]?.text, name)
            return try unwrap(answer["file"]?.text)
        }
    }

    private func withBrowser(_ body: (Browser) async throws -> Void) async throws {
        let testNode = try await WebTestNode()
        try await body(Browser(client: RouterClient(testNode.server)))
        try await testNode.stop()
    }

    private func feature(_ name: String, _ more: String = "", id: String? = nil) -> String {
        """
        {"type": "Feature", \(id.map { "\"id\": \"\($0)\", " } ?? "")"geometry": {"type": "Point",
         "coordinates": [15.4, 47.1]}, "properties": {"name": "\(name)"\(more)}}
        """
    }

    private static func seen(_ json: JSONValue?) -> HTTPFields {
        [.ifMatch: "\"\(json?["properties"]?["version"]?.text ?? "")\""]
    }

    @Test func anEntryIsAddedChangedAndDeleted() async throws {
        try await withBrowser { browser in
            let id = "5f0c1f0e-8a55-4c1e-9d5c-0c8a4e1b2a3d"
            let text = feature("<b>Landslide</b>", ", \"creator\": \"Ann\", \"date\": \"2024-07-01\"", id: id)
            let added = try await browser.send(.post, "/entries", text)
            expectEqual(added.answer.status, .created)
            expectEqual(added.answer.headers[.location], "/entries/\(id)")
            expectEqual(added.json?["id"]?.text, id)
            expectEqual(added.json?["properties"]?["name"]?.text, "<b>Landslide</b>")
            expectEqual(added.json?["properties"]?["copies"]?.number, 1)
            // An answer may get lost.
            let again = try await browser.send(.post, "/entries", text)
            expectEqual(again.json?["properties"]?["version"], added.json?["properties"]?["version"])

            let path = "/entries/\(id)"
            try await expectEqual(browser.send(.put, path, feature("Rockfall")).answer.status.code, 428)
            let ann = try await browser.send(.put, path, feature("Rockfall"), Self.seen(added.json))
            expectEqual(ann.json?["properties"]?["others"]?.list, [])
            let bob = try await browser.send(.put, path, feature("Mudflow"), Self.seen(added.json))
            let others = bob.json?["properties"]?["others"]?.list
            expectEqual(others?.compactMap { $0["properties"]?["name"]?.text }, ["Rockfall"])
            let both = [bob.json, ann.json].map { $0?["properties"]?["version"]?.text ?? "" }
            let joined = try await browser.send(
                .put, path, feature("Flow"), [.ifMatch: both.map { "\"\($0)\"" }.joined(separator: ", ")])
            expectEqual(joined.json?["properties"]?["others"]?.list, [])

            let late = try await browser.send(.delete, path, "", Self.seen(ann.json))
            expectTrue(late.answer.status == .ok && late.json?["properties"]?["name"]?.text == "Flow")
            try await expectEqual(
                browser.send(.delete, path, "", Self.seen(joined.json)).answer.status, .noContent)
            try await expectEqual(browser.send(.get, path).answer.status, .notFound)
            try await expectEqual(browser.send(.post, "/entries", text).answer.status, .gone)
        }
    }

    @Test func theListIsFilteredAndExported() async throws {
        try await withBrowser { browser in
            let table =
                "name,lat,lon,date\nHut,47.1,15.4,2024-07-01\nSpring,47.2,15.5,2023-01-05\nFar,10,20,\n"
            let read = try await browser.send(.post, "/entries/import?name=places.csv&creator=Ann+Lee", table)
            expectTrue(read.answer.status == .ok && read.json?["entries"]?.list?.count == 3)
            let twice = try await browser.send(.post, "/entries/import?name=places.csv&creator=Bob", table)
            expectTrue(twice.json?["entries"]?.list == [] && twice.json?["standing"]?.number == 3)
            expectEqual(
                twice.json?["warnings"]?.list?.first?.text,
                "3 entries are already on the map and were not added again.")
            for (query, names) in [
                ("", ["Hut", "Spring", "Far"]), ("?bbox=15,47,16,48", ["Hut", "Spring"]),
                ("?datetime=2024", ["Hut"]), ("?q=spr", ["Spring"]),
                ("?creator=Ann+Lee&limit=1&offset=2", ["Far"]),
                ("?kind=line", []), ("?shared=true", []),
            ] {
                let found = try await browser.send(.get, "/entries\(query)")
                let features = found.json?["features"]?.list
                expectEqual(features?.compactMap { $0["properties"]?["name"]?.text }, names, "\(query)")
            }
            for query in ["?bbox=1,2,3", "?kind=x", "?limit=0", "?datetime=x", "?shared=1"] {
                try await expectEqual(
                    browser.send(.get, "/entries\(query)").answer.status, .badRequest, "\(query)")
            }
            let file = try await browser.send(.get, "/entries/export?format=kml&q=hut").answer
            #expect(String(buffer: file.body).contains("<name>Hut</name>"))
            expectEqual(file.headers[.contentDisposition], "attachment; filename=\"entries.kml\"")
            try await expectEqual(browser.send(.get, "/share").json?["database"]?.text, "none")
        }
    }

    @Test func photosAndOverlaysAreUploadedAndShown() async throws {
        try await withBrowser { browser in
            let planes =
                [UInt8](repeating: 90, count: 600 * 400 * 3) + [UInt8](repeating: 255, count: 600 * 400)
            let picture = try SmallImage.png(columns: 600, rows: 400, planes: planes)
            let file = try await browser.upload(picture, "map é.png")
            try await expectEqual(browser.send(.get, "/entries/files/\(file)/x").answer.status, .notFound)
            let photo = try await browser.send(
                .post, "/entries",
                feature("Photo", ", \"photos\": [{\"file\": \"\(file)\", \"name\": \"a.png\"}]"))
            let shown = photo.json?["properties"]?["photos"]?.list?.first
            expectTrue(shown?["width"]?.number == 600 && shown?["height"]?.number == 400)
            let href = try unwrap(shown?["href"]?.text)
            try await expectEqual(browser.send(.get, href).answer.headers[.contentType], "image/png")
            let small = try await browser.send(.get, href + "?size=small").answer
            expectTrue(
                small.status == .ok && Array(buffer: small.body)[16..<24] == [0, 0, 1, 64, 0, 0, 0, 213])

            let hung = try await browser.send(
                .post, "/entries",
                """
                {"type": "Feature", "geometry": null, "properties": {"name": "Old map", "overlay":
                 {"file": "\(file)", "corners": [[15, 48], [16, 47]]}}}
                """)
            expectEqual(hung.answer.status, .created, "\(String(buffer: hung.answer.body))")
            let overlay = hung.json?["properties"]?["overlay"]
            expectEqual(overlay?["bounds"]?.numbers, [15, 47, 16, 48])
            expectEqual(hung.json?["properties"]?["kind"]?.text, "overlay")
            let address = try unwrap(overlay?["picture"]?.text)
            try await expectEqual(browser.send(.get, address).answer.status, .ok)

            // A VRT would make GDAL read other files.
            let vrt = Array("<VRTDataset rasterXSize=\"1\" rasterYSize=\"1\"></VRTDataset>".utf8)
            let begun = try await browser.client.executeRequest(
                uri: "/uploads", method: .post, headers: [HTTPField.Name("Upload-Length")!: "\(vrt.count)"])
            let refused = try await browser.client.executeRequest(
                uri: try unwrap(begun.headers[.location]), method: .patch,
                headers: [HTTPField.Name("Upload-Offset")!: "0"], body: ByteBuffer(bytes: vrt))
            expectEqual(refused.status, .badRequest)
        }
    }
}
