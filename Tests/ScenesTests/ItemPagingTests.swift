import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import Catalogues
@testable import Products
@testable import Scenes

/// Tests paging through STAC search results. Each test checks the requests that follow scripted responses.
struct ItemPagingTests {
    private func search(pageSize: Int = 2, assets: [String] = []) -> ItemSearch {
        var search = ItemSearch(
            collections: ["s2"], area: Area(west: 15, south: 46, east: 16, north: 47),
            dates: DateRange(
                from: Timestamp.seconds("2024-07-01"), to: Timestamp.seconds("2024-07-31T23:59:59Z")))
        search.pageSize = pageSize
        search.assets = assets
        return search
    }

    private func paging(_ search: ItemSearch) throws -> ItemPaging {
        try ItemPaging(search, at: "https://stac.example.org/v1/", reader: ItemReader())
    }

    /// A page with an item of each of these days in July.
    private func page(_ days: [Int], next: String? = nil, matched: Int? = nil, asset: String = "red") -> Data
    {
        let items = days.map { day in
            """
            {"type": "Feature", "id": "d\(day)", "collection": "s2", "bbox": [15, 46, 16, 47],
             "properties": {"datetime": "2024-07-\(day < 10 ? "0" : "")\(day)T10:00:00Z"},
             "assets": {"\(asset)": {"href": "https://files.example.org/\(day)/B04.tif"}}}
            """
        }
        let links = next.map { ", \"links\": [{\"rel\": \"next\", \($0)}]" } ?? ""
        let count = matched.map { ", \"numberMatched\": \($0)" } ?? ""
        let features = items.joined(separator: ",")
        return Data("{\"type\": \"FeatureCollection\", \"features\": [\(features)]\(links)\(count)}".utf8)
    }

    /// Returns, for each HTTP error status, whether the search has a fallback request.
    private func answers(_ paging: inout ItemPaging, to statuses: [Int?]) -> [Bool] {
        statuses.map { paging.handleRejection($0) }
    }

    private func body(_ paging: ItemPaging) throws -> [String: Any] {
        let bytes = try unwrap(paging.request?.body)
        return try unwrap(try JSONSerialization.jsonObject(with: bytes) as? [String: Any])
    }

    @Test func linksAreFollowedToTheEnd() throws {
        var paging = try paging(search())
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search")
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2024-07-31T23:59:59Z")
        let next = #""method": "POST", "href": "https://stac.example.org/v1/search", "merge": true, "#
        let first = try paging.take(page([9, 8], next: next + #""body": {"token": "t1"}"#))
        expectEqual(first.read().scenes.map(\.id), ["d9", "d8"])
        #expect(try body(paging)["token"] as? String == "t1")
        #expect(try body(paging)["collections"] as? [String] == ["s2"])
        _ = try paging.take(page([7]))
        expectTrue(paging.request == nil && paging.shortfall == 0)
    }

    /// Servers behind a proxy write addresses that only they can reach, and a bad one could write any.
    @Test func aLinkNeverLeadsToAnotherServer() throws {
        var paging = try paging(search())
        _ = try paging.take(page([9, 8], next: #""href": "http://10.0.0.7:8080/search?token=t1&limit=2""#))
        expectEqual(
            paging.request,
            PageRequest(url: "https://stac.example.org/v1/search?token=t1&limit=2", body: nil))
        _ = try paging.take(page([7, 6], next: #""href": "/v1/search?token=t2""#))
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search?token=t2")
    }

    /// STAC API, Pagination: header fields may say where a page begins.
    @Test func aLinkMayHaveHeaderFields() throws {
        var paging = try paging(search())
        let next = #""method": "POST", "href": "https://stac.example.org/v1/search", "merge": true, "#
        _ = try paging.take(
            page([9, 8], next: next + #""headers": {"Search-After": "d8", "Host": "other", "N": 7}"#))
        expectEqual(paging.request?.fields, ["Search-After": "d8", "N": "7"])
        #expect(try body(paging)["collections"] as? [String] == ["s2"])
        _ = try paging.take(page([7, 6], next: next + #""headers": {"Search-After": "d6"}"#))
        expectEqual(paging.request?.fields, ["Search-After": "d6", "N": "7"])
        _ = try paging.take(page([5, 4], next: #""href": "https://stac.example.org/v1/search?token=t%2B1""#))
        expectEqual(
            paging.request,
            PageRequest(url: "https://stac.example.org/v1/search?token=t%2B1", body: nil))
    }

    /// Servers behind a proxy do not always know the path at which they are reached.
    @Test(arguments: [
        "https://stac.example.org/search?t=1", "https://stac.example.org/v1/v1/search?t=1",
        "http://stac:8080/api/search?t=1", "search?t=1", "?t=1", "/search?t=1",
    ])
    func aLinkIsFollowedBelowTheAPIsOwnPath(_ href: String) throws {
        var paging = try paging(search())
        _ = try paging.take(page([9, 8], next: "\"href\": \"\(href)\""))
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search?t=1")
    }

    /// The path as it is written is the second guess, and the dates are the third.
    @Test func aLinkThatLeadsNowhereIsReadInAnotherWay() throws {
        var paging = try paging(search())
        _ = try paging.take(page([9, 8], next: #""href": "https://stac.example.org/v2/search?t=1""#))
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search?t=1")
        expectEqual(answers(&paging, to: [404]), [true])
        expectEqual(paging.request?.url, "https://stac.example.org/v2/search?t=1")
        expectEqual(answers(&paging, to: [403]), [true])
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2024-07-08T10:00:00Z")
        expectEqual(answers(&paging, to: [404]), [false])
    }

    /// Elasticsearch gives no page behind the ten thousandth item, however small.
    @Test func pagesThatLieTooDeepAreReachedByDate() throws {
        var paging = try paging(search(pageSize: 40))
        expectEqual(answers(&paging, to: [405, 405]), [true, true])
        _ = try paging.take(page([9, 8], next: #""href": "https://stac.example.org/v1/search?page=2""#))
        expectEqual(answers(&paging, to: [500]), [true])
        expectEqual(
            paging.request?.url,
            "https://stac.example.org/v1/search?bbox=15,46,16,47&limit=40&collections=s2"
                + "&datetime=2024-07-01T00:00:00Z/2024-07-08T10:00:00Z")
        expectEqual(paging.request?.body, nil)
    }

    /// Some next links drop the search parameters and page through the whole catalogue.
    @Test func itemsOfAnotherSearchAreLeft() throws {
        var paging = try paging(search())
        _ = try paging.take(
            page([9, 8], next: #""href": "https://stac.example.org/v1/search?page=2""#, matched: 3))
        let others = String(decoding: page([7, 6]), as: UTF8.self).replacing(
            "[15, 46, 16, 47]", with: "[1, 2, 3, 4]")
        #expect(try paging.take(Data(others.utf8)).read().scenes.isEmpty)
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2024-07-08T10:00:00Z")
    }

    /// A page of a round number of items may be all that a server gives at a time.
    @Test func fewerItemsThanAskedForMayNotBeAll() throws {
        var paging = try paging(search(pageSize: 500))
        _ = try paging.take(page(Array((11...30).reversed())))
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2024-07-11T10:00:00Z")
        _ = try paging.take(page([11, 10]))
        expectEqual(paging.request, nil)
    }

    /// Switzerland's API names the parameter that it rejects; others do not.
    @Test func aPageSizeThatIsRefusedShrinks() throws {
        var paging = try paging(search(pageSize: 500, assets: ["red"]))
        let words = #"{"code": 400, "description": ["limit query parameter too big"]}"#
        let isShrunk = paging.handleRejection(400, words)
        #expect(isShrunk)
        #expect(try body(paging)["limit"] as? Int == 100)
        #expect(try body(paging)["fields"] != nil)
        paging = try self.paging(search(pageSize: 500))
        expectEqual(answers(&paging, to: [422, 422, 422, 422]), [true, true, true, true])
        #expect(try body(paging)["limit"] as? Int == 20)
        expectEqual(answers(&paging, to: [422]), [false])
    }

    @Test func collectionsComeOnSeveralPages() throws {
        var paging = try CollectionPaging(at: "https://stac.example.org/v1/", of: "mine")
        func page(_ names: [String], _ next: String? = nil) -> Data {
            let links = next.map { "{\"rel\": \"next\", \"href\": \"\($0)\"}" } ?? ""
            let list = names.map { "{\"id\": \"\($0)\"}" }.joined(separator: ",")
            return Data("{\"collections\": [\(list)], \"links\": [\(links)]}".utf8)
        }
        expectEqual(paging.request?.url, "https://stac.example.org/v1/collections?limit=1000")
        for (refusal, limit) in ["?limit=100", ""].enumerated() {
            let hasAnotherWay = paging.handleRejection()
            #expect(hasAnotherWay, "\(refusal)")
            expectEqual(paging.request?.url, "https://stac.example.org/v1/collections" + limit)
        }
        try paging.take(page(["a", "b"], "https://stac.example.org/collections?offset=2"))
        expectEqual(paging.request?.url, "https://stac.example.org/v1/collections?offset=2")
        try paging.take(page(["c"], "?offset=3"))
        try paging.take(page(["c"], "?offset=4"))
        expectTrue(paging.request == nil && paging.names == ["a", "b", "c"])
    }

    @Test func openPeriodsHaveEndsForServersThatWantThem() throws {
        var search = search()
        search.dates = try DateRange("2024-07/..")
        var paging = try paging(search)
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/..")
        expectEqual(answers(&paging, to: [404]), [true])
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2100-01-01T00:00:00Z")
    }

    @Test func aLostLinkIsReplacedByDates() throws {
        var paging = try paging(search())
        _ = try paging.take(page([9, 8], matched: 3))
        #expect(try body(paging)["datetime"] as? String == "2024-07-01T00:00:00Z/2024-07-08T10:00:00Z")
        let rest = try paging.take(page([8, 7]))
        expectEqual(rest.read().scenes.map(\.id), ["d7"])
        expectTrue(paging.request == nil && paging.shortfall == 0)
    }

    /// Without a count, a full page is the only sign of more.
    @Test func afterAFullPageMoreIsAskedFor() throws {
        var paging = try paging(search())
        _ = try paging.take(page([3, 4]))
        #expect(try body(paging)["datetime"] as? String == "2024-07-04T10:00:00Z/2024-07-31T23:59:59Z")
        _ = try paging.take(page([4]))
        expectEqual(paging.request, nil)
    }

    @Test func whatNeverComesIsCounted() throws {
        var paging = try paging(search(pageSize: 3))
        _ = try paging.take(page([3, 9, 4], matched: 10))
        expectTrue(paging.request == nil && paging.shortfall == 7)
    }

    @Test func aServerThatRepeatsItselfIsLeft() throws {
        var paging = try paging(search())
        let same = page([9, 8], next: #""href": "https://stac.example.org/v1/search?token=t1""#)
        _ = try paging.take(same)
        _ = try paging.take(same)
        expectEqual(paging.request, nil)
    }

    @Test func pagesThatAreTooLargeShrink() throws {
        var paging = try paging(search(pageSize: 500))
        expectEqual(answers(&paging, to: [502, nil]), [true, true])
        #expect(try body(paging)["limit"] as? Int == 125)
        _ = try paging.take(
            page([9], next: #""href": "https://stac.example.org/v1/search?token=t1&limit=500""#))
        expectEqual(answers(&paging, to: [504, 504]), [true, true])
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search?token=t1&limit=62")
        expectEqual(answers(&paging, to: [502, 502, 502, 502]), [true, true, true, false])
    }

    /// Returns the size of each request to a server that fails when `isFailing` says so.
    private func sizes(
        pages: Int, parameter: String = "token", isFailing: (_ request: Int, _ size: Int) -> Bool
    )
        throws -> [Int]
    {
        var paging = try paging(search(pageSize: 500))
        var (sizes, day) = ([Int](), 31)
        while day > 31 - pages {
            sizes.append(try unwrap(try body(paging)["limit"] as? Int))
            guard !isFailing(sizes.count, sizes.last ?? 0) else {
                try #require(answers(&paging, to: [502]) == [true])
                continue
            }
            let next = #""href": "/search", "merge": true, "body": {"\#(parameter)": \#(day)}"#
            _ = try paging.take(page([day], next: next))
            day -= 1
        }
        return sizes
    }

    @Test func pagesGrowAgainAfterAnOutage() throws {
        let sizes = try sizes(pages: 7) { request, _ in (2...4).contains(request) }
        expectEqual(sizes, [500, 500, 250, 125, 62, 124, 248, 496, 500, 500])
    }

    @Test func aSizeThatAlwaysFailsIsTriedEverMoreRarely() throws {
        try expectEqual(sizes(pages: 30) { _, size in size > 250 }.count { $0 == 500 }, 4)
    }

    /// Another size would make page 2 begin at another item.
    @Test func numberedPagesKeepTheirSize() throws {
        try expectEqual(
            sizes(pages: 3, parameter: "page") { request, _ in request == 1 }, [500, 250, 250, 250])
    }

    @Test func serversWithoutExtensionsAreAskedPlainly() throws {
        var search = search(assets: ["red"])
        search.maxCloud = 20
        var paging = try paging(search)
        expectTrue(try body(paging).keys.contains("query") && body(paging).keys.contains("fields"))
        expectEqual(answers(&paging, to: [400]), [true])
        try expectEqual(body(paging).keys.sorted(), ["bbox", "collections", "datetime", "limit"])
        expectEqual(answers(&paging, to: [400, 405]), [false, true])
        expectEqual(
            paging.request?.url.contains("search?bbox=15,46,16,47&limit=2&collections=s2&datetime=2024-07"),
            true)
        expectEqual(answers(&paging, to: [405, 401]), [false, false])
    }

    /// The names of a service's assets may change.
    @Test func itemsWithoutTheAssetsAreAskedForWhole() throws {
        var paging = try paging(search(assets: ["B04"]))
        let useless = try paging.take(page([9], asset: "unknown"))
        expectTrue(useless.read().scenes.isEmpty && useless.read().leftOut.isEmpty)
        #expect(try !body(paging).keys.contains("fields"))
        let useful = try paging.take(page([9]))
        expectEqual(useful.read().scenes.count, 1)
    }

    /// stac-fastapi-geoparquet omits the properties if a search selects fields.
    @Test func itemsWithoutPropertiesAreAskedForWhole() throws {
        var paging = try paging(search(assets: ["red"]))
        let bare = String(decoding: page([9]), as: UTF8.self).replacing("\"properties\"", with: "\"x\"")
        #expect(try paging.take(Data(bare.utf8)).read().scenes.isEmpty)
        #expect(try !body(paging).keys.contains("fields"))
    }

    /// pygeoapi ignores the collections of a search.
    @Test(arguments: ["s2", "S2", "drone"]) func itemsOfAnotherCollectionAreIgnored(_ name: String) throws {
        var paging = try paging(search())
        let text = String(decoding: page([9, 8], next: #""href": "?t=1""#, matched: 900), as: UTF8.self)
        let scenes = try paging.take(Data(text.replacing("\"s2\"", with: "\"\(name)\"").utf8)).read().scenes
        expectEqual(scenes.count, (name == "drone" ? 0 : 2))
        expectEqual(paging.otherCollections, (name == "drone" ? ["drone": 2] : [:]))
        expectEqual(paging.matchCount, (name == "drone" ? 0 : 900))
        expectEqual(paging.request?.url, "https://stac.example.org/v1/search?t=1")
    }

    @Test func noIntervalEndsBeforeItBegins() throws {
        let dates = DateRange(from: 0, to: 1000)
        expectEqual(EmptySearchReport.periods(around: dates, within: 1, now: 1000.5).count, 1)
        try expectEqual(DateRange("../1960").closedInterval, "1700-01-01T00:00:00Z/1960-12-31T23:59:59Z")
        var search = search()
        search.dates = try DateRange("2024-07-20/2024-07-31")
        var paging = try paging(search)
        _ = try paging.take(page([9, 8], matched: 3))
        expectEqual(paging.request, nil)
    }

    @Test func anInvalidResponseIsRefused() throws {
        var paging = try paging(search())
        for text in ["<html>", "{\"title\": \"Catalogue\"}"] {
            let result = Result { try paging.take(Data(text.utf8)) }
            #expect(throws: SceneError.self) { _ = try result.get() }
        }
        #expect(throws: SceneError.self) {
            try ItemPaging(search(), at: "ftp://stac.example.org", reader: ItemReader())
        }
    }

    @Test func anAreaAcross180IsTwoSearches() {
        var filter = SceneFilter()
        filter.area = Area(west: 179, south: -18, east: -179, north: -17)
        let areas = ItemSearch.all(filter, collections: []).map(\.area)
        expectEqual(
            areas,
            [
                Area(west: 179, south: -18, east: 180, north: -17),
                Area(west: -180, south: -18, east: -179, north: -17),
            ])
    }
}
