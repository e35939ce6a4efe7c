import Basics
import Foundation
import HTTPTypes
import NIOCore
import NIOFoundationEssentialsCompat
import TestSupport
import Testing

@testable import Web

/// Tests deleting a job over HTTP, and that a late cancellation never deletes it.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(2))) struct DeletionRoutesTests {
    @Test(arguments: FinishedMosaic.sheetSizes) func aJobIsDeletedByItsOwnRouteAlone(sheets: Int?)
        async throws
    {
        try await FinishedMosaic.withClient(sheets: sheets) { client, mosaic in
            let path = "/jobs/\(mosaic.job)"
            try await eventually("the size is known") { try await client.json(path)["size"]?.number != nil }
            let size = try unwrap(try await client.json(path)["size"]?.number)
            #expect(size > 1000)
            try await expectEqual(client.json("/jobs")["jobs"]?.list?.first?["size"]?.number, size)
            try await expectEqual(client.executeRequest(uri: path, method: .delete).status, .conflict)
            try await expectEqual(client.get(path).status, .ok)

            let answer = try await client.executeRequest(uri: "\(path)/delete", method: .post)
            expectEqual(answer.status, .ok)
            let deleted = try JSONValue(parsing: answer.body.readableBytesView)
            expectEqual(deleted["jobID"]?.text, mosaic.job)
            expectEqual(deleted["size"]?.number, size)
            for gone in [path, "\(path)/results", "/artifacts/\(mosaic.job)/ndvi.tif"] {
                try await expectEqual(client.get(gone).status, .notFound, "\(gone)")
            }
            try await expectEqual(client.json("/jobs")["jobs"]?.list?.isEmpty, true)
            for (method, route) in [(HTTPRequest.Method.post, "/delete"), (.post, "/resume"), (.delete, "")] {
                let again = try await client.executeRequest(uri: path + route, method: method)
                expectEqual(again.status, .notFound, "\(route)")
            }
        }
    }
}
