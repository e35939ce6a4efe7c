import Basics
import Foundation
import HummingbirdCore
import TestSupport
import Testing

@testable import Web

/// Tests the paging links of STAC searches.
struct StacQueryTests {
    @Test func theNextPageHasAllTermsOfTheSearch() throws {
        let point = #"{"type":"Point","coordinates":[13.4,52.5]}"#
        let body =
            #"{"intersects":\#(point),"datetime":"2024-01-01T00:00:00+02:00/..","#
            + #""collections":["mosaics"],"limit":1}"#
        let query = try StacQuery(parsing: body.utf8)
        let geometry = try JSONValue(parsing: point.utf8)
        func check(_ next: StacQuery) {
            expectEqual(next.intersects, geometry)
            expectEqual(next.datetime, "2024-01-01T00:00:00+02:00/..")
            expectEqual(next.collections, ["mosaics"])
            #expect((next.limit, next.start) == (1, 7))
        }
        let get = try query.next(after: 7, "http://vm1:8480/stac/search", isPost: false)
        expectEqual(get["method"]?.text, "GET")
        check(try StacQuery(query: URI(try unwrap(get["href"]?.text)).query ?? ""))
        let post = try query.next(after: 7, "http://vm1:8480/stac/search", isPost: true)
        expectEqual(post["method"]?.text, "POST")
        expectEqual(post["href"]?.text, "http://vm1:8480/stac/search")
        let rest = try JSONEncoder().encode(try unwrap(post["body"]))
        check(try StacQuery(parsing: rest))
    }
}
