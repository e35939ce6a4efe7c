import Basics
import Foundation
import HTTPTypes
import Hummingbird
import TestSupport
import Testing

@testable import Web

/// Tests the times, progress and scenes that the API reports for jobs, and resumable downloads.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(2))) struct JobListTests {
    @Test func aJobTellsWhenItBeganAndEnded() async throws {
        let before = Date(timeIntervalSinceNow: -1).formatted(.iso8601)
        try await FinishedMosaic.withClient { client, mosaic in
            let job = try unwrap(try await client.json("/jobs")["jobs"]?.list?.first)
            let times = try ["created", "started", "finished"].map { name in try #require(job[name]?.text) }
            expectTrue(before <= times[0] && times[0] <= times[1] && times[1] <= times[2])
            #expect(times[2] <= Date(timeIntervalSinceNow: 1).formatted(.iso8601))
            expectEqual(job["progress"]?.number, 100)
        }
    }

    @Test(arguments: FinishedMosaic.sheetSizes) func theScenesOfAJobHaveDatesAndPlaces(sheets: Int?)
        async throws
    {
        try await FinishedMosaic.withClient(size: 300, sheets: sheets, granules: 2) { client, mosaic in
            let scenes = try unwrap(
                try await client.json("/jobs/\(mosaic.job)/scenes")["scenes"]?.list)
            expectEqual(scenes.count, 2)
            for scene in scenes {
                expectEqual(scene["date"]?.text?.hasPrefix("2024-"), true)
                expectEqual(scene["outline"]?.numbers?.count, 8)
            }
        }
    }

    @Test func aFileIsSentAgainOnlyWhenItChanged() async throws {
        try await FinishedMosaic.withClient { client, mosaic in
            let path = "/artifacts/\(mosaic.job)/ndvi.tif"
            let tag = try unwrap(try await client.get(path, [.range: "bytes=0-0"]).headers[.eTag])
            try await expectEqual(client.get(path, [.ifNoneMatch: tag]).status, .notModified)
            let rest = try await client.get(path, [.range: "bytes=9-", .ifRange: tag])
            expectEqual(rest.status, .partialContent)
            let other = try await client.get(path, [.range: "bytes=9-", .ifRange: "\"other\""])
            expectEqual(other.status, .ok)
        }
    }
}
