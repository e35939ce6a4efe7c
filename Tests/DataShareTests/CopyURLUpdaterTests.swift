import Foundation
import TestSupport
import Testing

@testable import DataShare

/// Tests that the database links to a mosaic's copy in object storage once that exists.
@Suite(.tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct CopyURLUpdaterTests {
    private let queue = RequestQueue(node: "1", name: "vm1")

    /// Creates a database in which row 7 of `overlays` has a result that links to files on a node.
    private func answered() throws -> PostgresSession {
        let session = try PostgresServer.shared.get().database().migrated()
        try session.run(script: LegacyOverlays.table)
        try queue.renew(session)
        try LegacyOverlays.ask(7, session)
        try queue.enqueueOverlayRequests(from: "earthdaily", session)
        let request = try unwrap(try queue.claim(excluding: [], session).first)
        let node = "http://vm1/artifacts/1"
        let mosaic = MosaicRow(
            index: "ndvi", title: "NDVI", footprint: "{}",
            stac: #"{"assets": {"ndvi": {"href": "\#(node)/ndvi.tif", "title": "NDVI"}}}"#,
            outputs: #"{"ndvi.tif": "\#(node)/ndvi.tif", "ndvi.3857.png": "\#(node)/ndvi.3857.png"}"#,
            statistics: nil)
        try queue.finish(
            request, .answered([mosaic], partialReason: nil, overlay: node + "/ndvi.3857.png"), session)
        return session
    }

    private func storedURLs(_ session: PostgresSession) throws -> [String?] {
        let row = try session.run(
            """
            SELECT outputs->>'ndvi.tif' AS file, stac->'assets'->'ndvi'->>'href' AS href,
                stac->'assets'->'ndvi'->'alternate'->'store'->>'href' AS copy,
                (SELECT file_path FROM overlays WHERE overlay_id = 7) AS picture FROM mosaic
            """)[0]
        return ["file", "href", "copy", "picture"].map { row[$0] }
    }

    @Test func aCopyThatBrowsersCanOpenIsNamedEverywhere() throws {
        let session = try answered()
        let row = try unwrap(try CopyURLUpdater.rows(withoutCopyAt: "https://maps/", session).first)
        expectEqual(row.overlay, 7)
        let copy = StoredCopy(address: "s3://b/1/2", url: "https://maps/1/2")
        try CopyURLUpdater.record(copy, in: row, session)
        try expectEqual(
            storedURLs(session),
            [
                "https://maps/1/2/ndvi.tif", "http://vm1/artifacts/1/ndvi.tif", "s3://b/1/2/ndvi.tif",
                "https://maps/1/2/ndvi.3857.png",
            ])
        try expectEqual(CopyURLUpdater.rows(withoutCopyAt: "https://maps/", session), [])
    }

    /// Browsers cannot open a private copy, so the legacy table keeps the node's URL.
    @Test func aPrivateCopyIsNamedInMosaicAlone() throws {
        let session = try answered()
        let row = try unwrap(try CopyURLUpdater.rows(withoutCopyAt: "s3://b/", session).first)
        try CopyURLUpdater.record(StoredCopy(address: "s3://b/1/2", url: nil), in: row, session)
        try expectEqual(
            storedURLs(session),
            [
                "s3://b/1/2/ndvi.tif", "http://vm1/artifacts/1/ndvi.tif", "s3://b/1/2/ndvi.tif",
                "http://vm1/artifacts/1/ndvi.3857.png",
            ])
    }

    @Test func whatSomebodyElseWroteStays() throws {
        let session = try answered()
        try session.run("UPDATE overlays SET file_path = 'https://own/picture.png'")
        let row = try unwrap(try CopyURLUpdater.rows(withoutCopyAt: "https://maps/", session).first)
        try CopyURLUpdater.record(
            StoredCopy(address: "s3://b/1/2", url: "https://maps/1/2"), in: row, session)
        try expectEqual(storedURLs(session).last, "https://own/picture.png")
    }
}
