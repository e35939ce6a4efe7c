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
            let size = try #require(try await client.json(path)["size"]?.number)
            #expect(size > 1000)
            #expect(try await client.json("/jobs")["jobs"]?.list?.first?["size"]?.number == size)
            #expect(try await client.executeRequest(uri: path, method: .delete).status == .conflict)
            #expect(try await client.get(path).status == .ok)

            let answer = try await client.executeRequest(uri: "\(path)/delete", method: .post)
            #expect(answer.status == .ok)
            let deleted = try JSONValue(parsing: answer.body.readableBytesView)
            #expect(deleted["jobID"]?.text == mosaic.job)
            #expect(deleted["size"]?.number == size)
            for gone in [path, "\(path)/results", "/artifacts/\(mosaic.job)/ndvi.tif"] {
                #expect(try await client.get(gone).status == .notFound, "\(gone)")
            }
            #expect(try await client.json("/jobs")["jobs"]?.list?.isEmpty == true)
            for (method, route) in [(HTTPRequest.Method.post, "/delete"), (.post, "/resume"), (.delete, "")] {
                let again = try await client.executeRequest(uri: path + route, method: method)
                #expect(again.status == .notFound, "\(route)")
            }
        }
    }
}
