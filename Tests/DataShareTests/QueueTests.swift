import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import DataShare

/// Tests how nodes claim, take over and finish the requests in the database's queue.
@Suite(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct QueueTests {
    private let one = RequestQueue(node: "1", name: "vm1")
    private let two = RequestQueue(node: "2", name: "vm2")

    private func ask(_ session: PostgresSession, _ text: String = "{}") throws -> UUID {
        try session.run("INSERT INTO mosaic_request (request) VALUES ($1::jsonb) RETURNING id", [text])[0]
            .uuid("id")
    }

    /// Expires a node's lease, as if the node had stopped renewing it.
    private func expire(_ node: String, _ session: PostgresSession) throws {
        try session.run("UPDATE share_node SET until = now() - interval '1 second' WHERE node = $1", [node])
    }

    @Test func aRequestHasOneNodeAtATime() throws {
        let session = try PostgresServer.shared.get().database().migrated()
        try one.renew(session)
        try two.renew(session)
        let id = try ask(session)
        let first = try one.claim(excluding: [], session)
        expectEqual(first.map(\.id), [id])
        expectEqual(first.map(\.job), [id])
        try expectEqual(one.claim(excluding: [id], session), [])
        try expectEqual(two.claim(excluding: [], session), [])
        // After a restart the node finds what it had.
        try expectEqual(one.claim(excluding: [], session), first)
    }

    @Test func anotherNodeTakesOverAndAnswersOnce() throws {
        let session = try PostgresServer.shared.get().database().migrated()
        try one.renew(session)
        try two.renew(session)
        _ = try ask(session)
        let first = try one.claim(excluding: [], session)
        try expire("1", session)
        let second = try two.claim(excluding: [], session)
        expectEqual(second, first)
        #expect(try !one.finish(first[0], .failed("too late"), session))
        #expect(try two.finish(second[0], .answered([], partialReason: nil, overlay: nil), session))
        #expect(try !two.finish(second[0], .failed("again"), session))
        let row = try session.run("SELECT state, error FROM mosaic_request")[0]
        expectEqual(row["state"], "complete")
        expectEqual(row["error"], nil)
    }

    @Test func manyClaimAtOnce() async throws {
        let database = try PostgresServer.shared.get().database()
        let session = try database.migrated()
        for _ in 0..<200 { _ = try ask(session) }
        let claimed = try await withThrowingTaskGroup(of: [UUID].self) { group in
            for number in 0..<4 {
                group.addTask {
                    let queue = RequestQueue(node: "\(number)", name: "")
                    let session = try database.session()
                    try queue.renew(session)
                    return try queue.claim(excluding: [], session).map(\.id)
                }
            }
            return try await group.reduce(into: []) { $0 += $1 }
        }
        expectEqual(Set(claimed).count, claimed.count)
        expectEqual(claimed.count, 200)
    }

    // MARK: overlays

    @Test func aLegacyRowBecomesOneRequest() throws {
        let session = try PostgresServer.shared.get().database().migrated()
        try one.enqueueOverlayRequests(from: "earthdaily", session)
        try session.run(script: LegacyOverlays.table)
        try one.renew(session)
        try LegacyOverlays.ask(7, session)
        // These rows request no image.
        try session.run("INSERT INTO overlays (creator, overlay_id, is_earth_daily) VALUES ('bob', 8, false)")
        try session.run(
            "INSERT INTO overlays (creator, overlay_id, is_earth_daily, file_path) VALUES ('b', 9, true, 'x')"
        )
        for _ in 0..<2 { try one.enqueueOverlayRequests(from: "earthdaily", session) }
        let claimed = try one.claim(excluding: [], session)
        expectEqual(claimed.map(\.overlay), [7])
        let rules = RequestRules(catalogues: ["earthdaily"], largestArea: 5000)
        let request = try rules.request(claimed[0].text)
        expectEqual(request.area, Area(west: -123.6, south: 48.4, east: -123.2, north: 48.6))
        expectEqual(request.indices, ["ndvi"])
        expectEqual(request.resolution, 10)
        #expect(request.overlay)

        try one.finish(claimed[0], .answered([], partialReason: nil, overlay: "http://vm1/a.png"), session)
        let row = try session.run("SELECT * FROM overlays WHERE overlay_id = 7")[0]
        expectEqual(row["file_path"], "http://vm1/a.png")
        expectEqual(row.texts.count, 14)
        // Deleting the result repeats the request, with a new job.
        try session.run("UPDATE overlays SET file_path = NULL WHERE overlay_id = 7")
        try one.enqueueOverlayRequests(from: "earthdaily", session)
        let again = try one.claim(excluding: [], session)
        expectEqual(again.map(\.id), claimed.map(\.id))
        #expect(again.map(\.job) != claimed.map(\.job))
    }

    @Test func aRowThatCannotBeAnsweredIsNotTriedForEver() throws {
        let session = try PostgresServer.shared.get().database().migrated()
        try session.run(script: LegacyOverlays.table)
        try one.renew(session)
        try LegacyOverlays.ask(1, session)
        try LegacyOverlays.ask(2, session, corners: [48, nil, 49, 7])
        var tries = 0
        for _ in 0..<10 {
            try one.enqueueOverlayRequests(from: "earthdaily", session)
            for request in try one.claim(excluding: [], session) {
                expectEqual(request.overlay, 1)
                try one.finish(request, .failed("no scene"), session)
                tries += 1
            }
            try session.run("UPDATE mosaic_request SET due = now()")
        }
        expectEqual(tries, 3)
        let rows = try session.run("SELECT state, error FROM mosaic_request ORDER BY overlay")
        expectEqual(rows.map { $0["state"] }, ["failed", "failed"])
        expectEqual(rows[0]["error"], "no scene")
        expectEqual(rows[1]["error"]?.contains("fill in ul_lat"), true)
        // A corrected row becomes a new request.
        try session.run("UPDATE overlays SET ul_lng = 6 WHERE overlay_id = 2")
        try one.enqueueOverlayRequests(from: "earthdaily", session)
        try expectEqual(one.claim(excluding: [], session).map(\.overlay), [2])
    }
}
