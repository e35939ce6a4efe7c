import Basics
import Foundation
import HTTPTypes
import Hummingbird
import NIOFoundationEssentialsCompat
import Requests
import TestSupport
import Testing

@testable import Web

/// Tests the time series of a pixel: per scene for a single mosaic, and per period for a series of mosaics.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(3))) struct PixelSeriesTests {
    /// Three granules: one tile on 10 and 20 July 2024, its neighbour on the 15th.
    private static let granules = 3

    /// Places over the first tile where the mosaic has a value, with that value.
    private func values(
        _ client: RouterClient, _ mosaic: FinishedMosaic, index: String
    ) async throws -> [(query: String, value: Double)] {
        let grid = try await client.json("/jobs/\(mosaic.job)/tasks")
        let box = try unwrap(grid["bbox"]?.numbers)
        var found: [(String, Double)] = []
        for step in 1...8 {
            let longitude = box[0] + (box[2] - box[0]) * 0.4 * Double(step) / 9
            let latitude = box[1] + (box[3] - box[1]) * Double(step) / 9
            let point = try await client.get("/jobs/\(mosaic.job)/point/\(longitude),\(latitude)")
            guard point.status == .ok else { continue }
            let answer = try JSONValue(parsing: point.body.readableBytesView)
            let one = answer["values"]?.list?.first { $0["index"]?.text == index }
            if let value = one?["value"]?.number { found.append(("lon=\(longitude)&lat=\(latitude)", value)) }
        }
        return found
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func eachSceneSaysWhatItHasAndWhichWasChosen(sheets: Int?)
        async throws
    {
        try await FinishedMosaic.withClient(size: 512, sheets: sheets, granules: Self.granules) {
            client, mosaic in
            let places = try await self.values(client, mosaic, index: "ndvi")
            #expect(!places.isEmpty)
            for (query, value) in places {
                let series = try await client.json("/jobs/\(mosaic.job)/pixel?\(query)")
                expectTrue(series["select"]?.text == "first" && series["doubt"] == nil)
                expectEqual(series["mosaics"]?.list?.first?["value"]?.number, value)
                let scenes = try unwrap(series["scenes"]?.list)
                let dates = scenes.compactMap { $0["date"]?.text }
                expectTrue(dates.count == scenes.count && dates == dates.sorted())
                expectTrue(dates.contains { $0.hasPrefix("2024-07-10") } && scenes.count >= 2)
                let sceneValues = scenes.compactMap { $0["values"]?.list?.first }
                let chosen = sceneValues.filter { $0["isChosen"] == .flag(true) }
                expectEqual(chosen.count, 1)
                let shown = try unwrap(chosen.first?["value"]?.number)
                #expect(abs(shown - value) < 1e-6)
                #expect(scenes.allSatisfy { $0["className"]?.text != nil })
                #expect(sceneValues.allSatisfy { ($0["value"] == nil) == ($0["reason"]?.text != "valid") })
            }
        }
    }

    @Test func eachDayHasItsValueItsTilesAndItsFiles() async throws {
        let change: @Sendable (inout MosaicRequest) -> Void = { $0.each = .date }
        try await FinishedMosaic.withClient(size: 512, granules: Self.granules, change: change) {
            client, mosaic in
            let jobs = "/jobs/\(mosaic.job)"
            let grid = try await client.json("\(jobs)/tasks")
            let indices = try unwrap(grid["indices"]?.list)
            let days = ["2024-07-10", "2024-07-15", "2024-07-20"]
            expectEqual(indices.compactMap { $0["name"]?.text }, days.map { "ndvi_\($0)" })
            expectEqual(indices.compactMap { $0["period"]?.text }, days)
            let tasks = try unwrap(grid["tasks"]?.list)
            expectEqual(Set(tasks.compactMap { $0["period"]?.text }), Set(days))
            for day in days {
                try await expectEqual(client.get("\(jobs)/tiles/0/0/0.png?index=ndvi_\(day)").status, .ok)
                try await expectEqual(client.get("/artifacts/\(mosaic.job)/ndvi_\(day).tif").status, .ok)
            }
            try await expectEqual(client.get("\(jobs)/tiles/0/0/0.png?index=ndvi").status, .notFound)
            let places = try await self.values(client, mosaic, index: "ndvi_2024-07-10")
            #expect(!places.isEmpty)
            for (query, value) in places {
                let series = try await client.json("\(jobs)/pixel?\(query)")
                expectEqual(series["scenes"]?.list?.isEmpty, true)
                let mosaics = try unwrap(series["mosaics"]?.list)
                expectEqual(mosaics.compactMap { $0["period"]?.text }, days)
                expectEqual(mosaics[0]["value"]?.number, value)
                expectEqual(mosaics[0]["date"]?.text?.hasPrefix("2024-07-10"), true)
                #expect(mosaics.allSatisfy { $0["value"] != nil || $0["reason"]?.text != "unknown" })
            }
            let item = try await client.json("/stac/collections/mosaics/items/\(mosaic.job)")
            expectEqual(item["assets"]?["ndvi_2024-07-15"]?["datetime"]?.text?.hasPrefix("2024-07-15"), true)
        }
    }

    @Test func invalidCoordinatesAreRejected() async throws {
        try await FinishedMosaic.withClient { client, mosaic in
            for (query, status) in [
                ("lon=0&lat=0", HTTPResponse.Status.notFound), ("", .badRequest), ("lon=1", .badRequest),
                ("lon=x&lat=1", .badRequest), ("lon=nan&lat=1", .badRequest), ("lon=500&lat=10", .badRequest),
            ] {
                let answer = try await client.get("/jobs/\(mosaic.job)/pixel?\(query)")
                expectEqual(answer.status, status, "\(query)")
            }
            let unknown = String(repeating: "0", count: 32)
            let answer = try await client.get("/jobs/\(unknown)/pixel?lon=1&lat=1")
            expectEqual(answer.status, .notFound)
        }
    }
}
