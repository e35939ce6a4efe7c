import Foundation
import TestSupport
import Testing

@testable import DataShare

@Suite(.tags(.system), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason))
struct CopyNamesTests {
    private let queue = RequestQueue(node: "1", name: "vm1")

    /// The answer to row 7 of `overlays`, which names files on a node.
    private func answered() throws -> PostgresSession {
        let session = try PostgresServer.shared.get().database().migrated()
        try session.run(script: FirstSystem.table)
        try queue.renew(session)
        try FirstSystem.ask(7, session)
        try queue.takeOverlays(from: "earthdaily", session)
        let request = try #require(try queue.claim(beside: [], session).first)
        let node = "http://vm1/artifacts/1"
        let mosaic = MosaicRow(
            index: "ndvi", title: "NDVI", footprint: "{}",
            stac: #"{"assets": {"ndvi": {"href": "\#(node)/ndvi.tif", "title": "NDVI"}}}"#,
            outputs: #"{"ndvi.tif": "\#(node)/ndvi.tif", "ndvi.3857.png": "\#(node)/ndvi.3857.png"}"#,
            statistics: nil)
        try queue.finish(
            request, .answered([mosaic], lack: nil, overlay: node + "/ndvi.3857.png"), session)
        return session
    }

    private func named(_ session: PostgresSession) throws -> [String?] {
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
        let row = try #require(try CopyNames.rows(withoutCopyAt: "https://maps/", session).first)
        #expect(row.overlay == 7)
        let copy = StoredCopy(address: "s3://b/1/2", url: "https://maps/1/2")
        try CopyNames.name(copy, in: row, session)
        #expect(
            try named(session) == [
                "https://maps/1/2/ndvi.tif", "http://vm1/artifacts/1/ndvi.tif", "s3://b/1/2/ndvi.tif",
                "https://maps/1/2/ndvi.3857.png",
            ])
        #expect(try CopyNames.rows(withoutCopyAt: "https://maps/", session) == [])
    }

    /// Browsers cannot open it, so that the first system's rows keep the node's address.
    @Test func aPrivateCopyIsNamedInMosaicAlone() throws {
        let session = try answered()
        let row = try #require(try CopyNames.rows(withoutCopyAt: "s3://b/", session).first)
        try CopyNames.name(StoredCopy(address: "s3://b/1/2", url: nil), in: row, session)
        #expect(
            try named(session) == [
                "s3://b/1/2/ndvi.tif", "http://vm1/artifacts/1/ndvi.tif", "s3://b/1/2/ndvi.tif",
                "http://vm1/artifacts/1/ndvi.3857.png",
            ])
    }

    @Test func whatSomebodyElseWroteStays() throws {
        let session = try answered()
        try session.run("UPDATE overlays SET file_path = 'https://own/picture.png'")
        let row = try #require(try CopyNames.rows(withoutCopyAt: "https://maps/", session).first)
        try CopyNames.name(StoredCopy(address: "s3://b/1/2", url: "https://maps/1/2"), in: row, session)
        #expect(try named(session).last == "https://own/picture.png")
    }
}
