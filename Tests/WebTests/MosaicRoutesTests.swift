import Basics
import Foundation
import HTTPTypes
import Hummingbird
import Requests
import TestSupport
import Testing

@testable import Web

/// Tests the routes that serve a finished mosaic: tiles, pixel values, files and STAC items.
@Suite(.tags(.sockets, .sharedFixture), .serialized, .timeLimit(.minutes(2)), SharedMosaics())
struct MosaicRoutesTests {
    private func place(_ client: RouterClient, _ job: String) async throws -> [Double] {
        try #require(try await client.json("/jobs/\(job)/tilejson.json")["center"]?.numbers)
    }

    @Test func tilesAreCacheableImages() async throws {
        try await SharedMosaics.withClient { client, mosaic in
            let jobs = "/jobs/\(mosaic.job)"
            let tile = try await client.get("\(jobs)/tiles/0/0/0.png")
            expectEqual(tile.status, .ok)
            expectEqual(tile.headers[.contentType], "image/png")
            expectEqual(Array(tile.body.readableBytesView.prefix(8)), [137, 80, 78, 71, 13, 10, 26, 10])
            let tag = try unwrap(tile.headers[.eTag])
            let again = try await client.get("\(jobs)/tiles/0/0/0.png", [.ifNoneMatch: tag])
            expectEqual(again.status, .notModified)
            expectEqual(again.body.readableBytes, 0)
            try await expectEqual(client.get("\(jobs)/tiles/0/0/0.png?index=ndvi").status, .ok)
            for wrong in ["0/1/0.png", "1/0/2.png", "-1/0/0.png", "99/0/0.png", "0/0/0.jpg", "0/0/x.png"] {
                try await expectEqual(client.get("\(jobs)/tiles/\(wrong)").status, .notFound, "\(wrong)")
            }
            try await expectEqual(client.get("\(jobs)/tiles/0/0/0.png?index=ndsi").status, .notFound)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func tilesTakeARangeAndAColourMap(sheets: Int?) async throws {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let center = try await place(client, mosaic.job)
            let latitude = center[1] * .pi / 180
            let (column, row) = (center[0] / 360 + 0.5, 0.5 - asinh(tan(latitude)) / (2 * .pi))
            let tiles = "/jobs/\(mosaic.job)/tiles/12/\(Int(column * 4096))/\(Int(row * 4096)).png"
            let original = try await client.get(tiles)
            let same = try await client.get("\(tiles)?range=-1,1&colormap=rdylgn")
            expectEqual(original.body, same.body)
            let other = try await client.get("\(tiles)?colormap=viridis")
            #expect(other.body != original.body)
            #expect(other.headers[.eTag] != original.headers[.eTag])
            for wrong in ["range=1,0", "range=0", "range=a,b", "range=1e300,2e300", "colormap=pink"] {
                try await expectEqual(client.get("\(tiles)?\(wrong)").status, .badRequest, "\(wrong)")
            }
            let named = try await client.json("/jobs/\(mosaic.job)/tilejson.json?range=0,0.5")
            expectEqual(named["tiles"]?.list?.first?.text?.hasSuffix("?range=0.0,0.5&colormap=rdylgn"), true)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func aHistogramCountsWhatIsSeen(sheets: Int?) async throws {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let path = "/jobs/\(mosaic.job)/histogram"
            let whole = try await client.json(path)
            let seen = try unwrap(whole["counts"]?.numbers).reduce(0, +)
            #expect(seen > 10_000)
            let (low, high) = (try unwrap(whole["low"]?.number), try unwrap(whole["high"]?.number))
            let usual = try unwrap(whole["usual"]?.numbers)
            expectTrue(low <= usual[0] && usual[0] < usual[1] && usual[1] <= high && low >= -1 && high <= 1)
            let beside = try await client.json("\(path)?bbox=0,0,1,1")
            expectEqual(beside["counts"]?.numbers, [])
            try await expectEqual(client.get("\(path)?bbox=0,0,1").status, .badRequest)
            try await expectEqual(client.get("\(path)?index=ndsi").status, .notFound)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func aPointHasAValueADateAndAReason(sheets: Int?) async throws
    {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let center = try await place(client, mosaic.job)
            let path = "/jobs/\(mosaic.job)/point/"
            let answer = try await client.json("\(path)\(center[0]),\(center[1])")
            expectEqual(answer["isFinished"], .flag(true))
            expectEqual(answer["crs"]?.text, "EPSG:32633")
            // The middle of 512 pixels; the geographic middle lies within a few of it.
            #expect(abs((answer["column"]?.number ?? 0) - 256) < 6)
            #expect(abs((answer["row"]?.number ?? 0) - 256) < 6)
            let value = try unwrap(answer["values"]?.list?.first)
            expectEqual(value["index"]?.text, "ndvi")
            let known = ["valid", "masked", "nodata", "undefined"]
            #expect(known.contains(try unwrap(value["reason"]?.text)))
            expectEqual(value["date"]?.text?.hasPrefix("2024-"), true)
            for (place, status) in [
                ("0,0", HTTPResponse.Status.notFound), ("here", .badRequest), ("1", .badRequest),
                ("500,10", .badRequest), ("10,91", .badRequest), ("nan,0", .badRequest),
            ] {
                try await expectEqual(client.get(path + place).status, status, "\(place)")
            }
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func filesComeWholeAndByRangeAndNoOtherOnes(sheets: Int?)
        async throws
    {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let folder = "/artifacts/\(mosaic.job)"
            let size = try unwrap(
                try await client.json("/jobs/\(mosaic.job)/results")["ndvi.tif"]?["file:size"]?.number)
            let whole = try await client.get("\(folder)/ndvi.tif")
            expectEqual(whole.status, .ok)
            expectEqual(whole.headers[.acceptRanges], "bytes")
            expectEqual(Double(whole.body.readableBytes), size)
            let head = try await client.get("\(folder)/ndvi.tif", [.range: "bytes=0-3"])
            expectEqual(head.status, .partialContent)
            expectEqual(head.headers[.contentRange], "bytes 0-3/\(Int(size))")
            expectEqual(Array(head.body.readableBytesView), [73, 73, 42, 0])
            let beyond = try await client.get("\(folder)/ndvi.tif", [.range: "bytes=\(Int(size))-"])
            expectEqual(beyond.status, .rangeNotSatisfiable)
            expectEqual(beyond.headers[.contentRange], "bytes */\(Int(size))")
            let unknown = try await client.get("\(folder)/ndvi.tif", [.range: "lines=1-2"])
            expectEqual(unknown.status, .ok)
            for name in [
                "nothing.tif", "..%2fnode%2fkeys", "%2e%2e", "..%2f..%2f..%2fetc%2fpasswd", "ndvi.tif%00",
            ] {
                try await expectEqual(client.get("\(folder)/\(name)").status, .notFound, "\(name)")
            }
        }
    }

    @Test func aKnownVersionIsNotSentAgain() async throws {
        try await SharedMosaics.withClient { client, mosaic in
            let path = "/artifacts/\(mosaic.job)/ndvi.tif"
            let tag = try unwrap(try await client.get(path).headers[.eTag])
            for condition in [tag, "\"other\", W/\(tag)"] {
                let answer = try await client.get(path, [.ifNoneMatch: condition])
                expectEqual(answer.status, .notModified, "\(condition)")
                expectEqual(answer.headers[.eTag], tag)
                expectEqual(answer.body.readableBytes, 0)
            }
            try await expectEqual(client.get(path, [.ifNoneMatch: "\"other\""]).status, .ok)
            try await expectEqual(
                client.get(path, [.range: "bytes=0-3", .ifRange: tag]).status, .partialContent)
            try await expectEqual(client.get(path, [.range: "bytes=0-3", .ifRange: "\"other\""]).status, .ok)
        }
    }

    @Test func severalRangesComeAsOneAnswer() async throws {
        try await SharedMosaics.withClient { client, mosaic in
            let path = "/artifacts/\(mosaic.job)/ndvi.tif"
            let whole = Array(try await client.get(path).body.readableBytesView)
            let answer = try await client.get(path, [.range: "bytes=0-3,-5"])
            expectEqual(answer.status, .partialContent)
            let type = try unwrap(answer.headers[.contentType])
            let boundary = try unwrap(type.split(separator: "boundary=").last)
            #expect(type.hasPrefix("multipart/byteranges; "))
            func part(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
                let head =
                    "\r\n--\(boundary)\r\nContent-Type: image/tiff; application=geotiff\r\n"
                    + "Content-Range: bytes \(bytes.startIndex)-\(bytes.endIndex - 1)/\(whole.count)\r\n\r\n"
                return Array(head.utf8) + bytes
            }
            let expected = part(whole[..<4]) + part(whole.suffix(5)) + Array("\r\n--\(boundary)--\r\n".utf8)
            expectEqual(Array(answer.body.readableBytesView), expected)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func theMosaicIsAnItemOfTheStacAPI(sheets: Int?) async throws
    {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let landing = try await client.json("/stac")
            let relations = landing["links"]?.list?.compactMap { $0["rel"]?.text } ?? []
            for needed in ["self", "root", "data", "search", "conformance", "service-desc"] {
                #expect(relations.contains(needed), "\(needed)")
            }
            let center = try await place(client, mosaic.job)
            let near = center.prefix(2).map { $0 - 0.01 } + center.prefix(2).map { $0 + 0.01 }
            let box = near.map { "\($0)" }.joined(separator: ",")
            for (query, count) in [
                ("", 1), ("?bbox=\(box)", 1), ("?bbox=1,1,2,2", 0), ("?ids=\(mosaic.job)", 1),
                ("?ids=other", 0),
                ("?collections=mosaics", 1), ("?collections=others", 0),
                ("?datetime=2024-01-01T00:00:00Z/..", 1),
                ("?datetime=../2020-01-01T00:00:00Z", 0), ("?limit=1", 1),
            ] {
                let found = try await client.json("/stac/search\(query)")
                expectEqual(found["features"]?.list?.count, count, "\(query)")
                expectEqual(found["numberMatched"]?.number, Double(count), "\(query)")
            }
            for wrong in ["?bbox=1,2,3", "?bbox=a,b,c,d", "?limit=0", "?limit=x", "?datetime=yesterday"] {
                try await expectEqual(client.get("/stac/search\(wrong)").status, .badRequest, "\(wrong)")
            }
            let item = try await client.json("/stac/collections/mosaics/items/\(mosaic.job)")
            expectEqual(item["type"]?.text, "Feature")
            let address = try unwrap(item["assets"]?["ndvi"]?["href"]?.text)
            #expect(address.hasSuffix("/artifacts/\(mosaic.job)/ndvi.tif"))
            try await expectEqual(client.get("/stac/collections/others").status, .notFound)
            try await expectEqual(client.get("/stac/collections/mosaics/items/none").status, .notFound)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func aMosaicForEachDateIsAnItemForEach(sheets: Int?)
        async throws
    {
        let change: @Sendable (inout MosaicRequest) -> Void = { request in
            (request.each, request.indices) = (.date, ["ndvi", "ndwi"])
        }
        try await FinishedMosaic.withClient(size: 300, sheets: sheets, granules: 3, change: change) {
            client, mosaic in
            try await expectEqual(client.json("/stac/search")["numberMatched"]?.number, 1)
            let series = try await client.json("/stac/collections/\(mosaic.job)/items?sortby=datetime")
            let items = try unwrap(series["features"]?.list)
            let days = ["2024-07-10", "2024-07-15", "2024-07-20"]
            expectEqual(items.compactMap { $0["id"]?.text }, days.map { "\(mosaic.job)-\($0)" })
            expectEqual(
                items.compactMap { $0["properties"]?["datetime"]?.text?.prefix(10) }, days.map { $0[...] })
            for (day, item) in zip(days, items) {
                expectEqual(item["assets"]?.fields?.keys.sorted(), ["ndvi", "ndvi-png", "ndwi", "ndwi-png"])
                let raster = try unwrap(item["assets"]?["ndwi"])
                expectEqual(raster["href"]?.text?.hasSuffix("/artifacts/\(mosaic.job)/ndwi_\(day).tif"), true)
                expectEqual(raster["proj:shape"], item["properties"]?["proj:shape"])
                let sources = item["links"]?.list?.filter { $0["rel"]?.text == "derived_from" }
                expectEqual(sources?.count, 1)
                let itemPath = "/stac/collections/\(mosaic.job)/items/\(item["id"]?.text ?? "")"
                try await expectEqual(client.json(itemPath), item)
            }
            let one = try await client.json("/stac/search?collections=\(mosaic.job)&limit=1")
            expectTrue(one["numberMatched"]?.number == 3 && one["features"]?.list?.count == 1)
            let collections = try await client.json("/stac/collections")["collections"]?.list ?? []
            expectEqual(collections.map { $0["id"]?.text }, ["mosaics", "scenes", mosaic.job])
            try await expectEqual(client.json("/stac/collections/\(mosaic.job)"), collections.last)
        }
    }

    @Test func imagesAreServedAsThumbnails() async throws {
        try await SharedMosaics.withClient { client, mosaic in
            let item = try await client.json("/stac/collections/mosaics/items/\(mosaic.job)")
            expectEqual(
                item["assets"]?["ndvi-png"]?["roles"]?.list?.compactMap(\.text), ["visual", "overview"])
            let path = "/artifacts/\(mosaic.job)/ndvi"
            let small = try await client.get("\(path).png?side=100")
            expectEqual(small.headers[.contentType], "image/png")
            // Width and height in PNG's first chunk.
            expectEqual(
                Array(small.body.readableBytesView.dropFirst(16).prefix(8)), [0, 0, 0, 100, 0, 0, 0, 100])
            for wrong in [".png?side=5", ".png?side=x", ".tif?side=100"] {
                try await expectEqual(client.get(path + wrong).status, .badRequest, "\(wrong)")
            }
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func theGridTilesTheMosaicAndAllOfItIsDone(sheets: Int?)
        async throws
    {
        try await SharedMosaics.withClient(sheets: sheets) { client, mosaic in
            let grid = try await client.json("/jobs/\(mosaic.job)/tasks")
            let tasks = try unwrap(grid["tasks"]?.list)
            let pixels = tasks.compactMap { $0["window"]?.numbers }.reduce(0) { $0 + $1[2] * $1[3] }
            expectEqual(pixels, 512 * 512)
            #expect(tasks.allSatisfy { $0["state"]?.text == "done" })
        }
    }

    @Test func otherSitesAskOnlyWhenTheyAreNamed() async throws {
        let origin: HTTPFields = [.origin: "https://maps.example"]
        try await SharedMosaics.withClient { client, _ in
            let answer = try await client.get("/jobs", origin)
            expectEqual(answer.status, .ok)
            expectEqual(answer.headers[.accessControlAllowOrigin], nil)
            expectEqual(answer.headers[.xContentTypeOptions], "nosniff")
            expectEqual(answer.headers[.contentSecurityPolicy]?.contains("default-src 'self'"), true)
        }
        try await FinishedMosaic.withClient(origins: ["https://maps.example"]) { client, _ in
            let answer = try await client.get("/jobs", origin)
            expectEqual(answer.headers[.accessControlAllowOrigin], "https://maps.example")
            let other = try await client.get("/jobs", [.origin: "https://maps.example.evil"])
            expectEqual(other.headers[.accessControlAllowOrigin], nil)
            let ahead = try await client.executeRequest(
                uri: "/jobs", method: .options, headers: origin, body: nil)
            expectEqual(ahead.status, .noContent)
            expectEqual(ahead.headers[.accessControlAllowMethods]?.contains("DELETE"), true)
        }
    }

    /// The OpenAPI document must list exactly the routes that are served, apart from the web UI's files.
    @Test func theDescriptionNamesEveryRoute() async throws {
        try await SharedMosaics.withClient { client, mosaic in
            let document = try await client.json("/api")
            guard case .object(let paths)? = document["paths"] else {
                return #expect(Bool(false), "no paths")
            }
            var described: Set<String> = []
            for (path, methods) in paths {
                guard case .object(let methods) = methods else { continue }
                for method in methods.keys { described.insert("\(method.uppercased()) \(Self.plain(path))") }
            }
            // Each GET answers HEAD, too.
            let served = Set(
                mosaic.server.router().routes.map { "\($0.method.rawValue) \(Self.plain("\($0.path)"))" }
            ).filter { !$0.hasPrefix("HEAD") || described.contains($0) }
            expectEqual(described.subtracting(served), [])
            expectEqual(served.subtracting(described).filter { !$0.hasPrefix("GET /basemap") }, [])
            let fields = document["components"]?["schemas"]?["MosaicRequest"]?["properties"]
            expectEqual(fields?["mask_buffer"]?["maximum"]?.number, 10000)
        }
    }

    /// A path whose parameters have no names.
    private static func plain(_ path: String) -> String {
        let parts = path.split(separator: "/").map { part in
            part.contains("{") || part.hasPrefix(":") ? "*" : String(part)
        }
        return "/" + parts.joined(separator: "/")
    }
}
