import Basics
import Foundation
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Services

/// Tests searching a STAC catalogue for scenes, against a mock server.
@Suite(.tags(.sockets)) struct SceneSearchTests {
    private func find(_ search: SceneSearch, _ request: MosaicRequest) async throws -> SceneSearch.Outcome {
        try await search.find(request, in: place, bands: ["red", "nir"])
    }

    /// Returns the error message of a search, or the scenes found if it succeeds.
    private func errorMessage(_ search: SceneSearch, _ request: MosaicRequest) async -> String {
        do {
            let found = try await find(search, request).request.found ?? []
            return "found \(found.map(\.id))"
        } catch { return "\(error)" }
    }

    @Test func scenesAreFoundOnceAndKept() async throws {
        let server = try MockServer { _ in
            page([item("b", "2024-07-08T10:00:00Z"), item("a", "2024-07-03T10:00:00Z", cloud: 60)])
        }
        let search = SceneSearch("earth-search", at: server.address)
        let outcome = try await find(search, request("earth-search", "2024-07", maxCloud: 20))
        expectEqual(outcome.request.found?.map(\.id), ["b"])
        expectEqual(outcome.request.search?.collections, ["sentinel-2-l2a"])
        expectEqual(outcome.notes.first, "earth-search: 1 acquisition (sentinel-2-l2a), 2024-07-08")
        // The overpass that was dropped as too cloudy still counts as present in the catalogue.
        expectEqual(outcome.notes.dropFirst(), ["earth-search lacks passes; 2024-07: 2 of 6 expected passes"])
        let asked = try unwrap(server.requests.first)
        expectEqual(asked.target, "/search")
        #expect(asked.json["collections"] as? [String] == ["sentinel-2-c1-l2a", "sentinel-2-l2a"])
        let count = server.requests.count
        let again = try await find(search, outcome.request)
        expectTrue(again.request == outcome.request && server.requests.count == count)
    }

    @Test func withoutDatesTheLastYearIsSearched() async throws {
        let server = try MockServer { _ in page([item("a", "2024-07-03T10:00:00Z")]) }
        let outcome = try await find(SceneSearch("earth-search", at: server.address), request("earth-search"))
        expectEqual(
            outcome.notes.first,
            "no dates given; searching the last 12 months, 2023-09-02 to 2024-09-01")
        expectEqual(outcome.request.search?.datetime?.interval, "2023-09-02T00:00:00Z/2024-09-01T12:00:00Z")
    }

    @Test func aCollectionOfOneDateNeedsNone() async throws {
        var request = try request("earth-search")
        request.search?.collections = ["sentinel-2-l2a"]
        let once = try MockServer { _ in page([item("a", "2000-02-20T00:00:00Z")]) }
        try await expectEqual(
            find(SceneSearch("earth-search", at: once.address), request).request.found?.count, 1)
        let twice = try MockServer { _ in
            page([item("b", "2003-02-20T00:00:00Z"), item("a", "2000-02-20T00:00:00Z")])
        }
        let said = await errorMessage(SceneSearch("earth-search", at: twice.address), request)
        #expect(said.hasSuffix("2000-02-20 to 2003-02-20; choose dates, such as `datetime=2003`"))
    }

    @Test func aFilterGetsAllPropertiesAndGoesBeforeTheLimit() async throws {
        let server = try MockServer { _ in
            page([item("b", "2024-07-08T10:00:00Z"), item("a", "2024-07-03T10:00:00Z")])
        }
        let search = SceneSearch("earth-search", at: server.address)
        var request = try request("earth-search", "2024-07")
        request.search?.limit = 1
        request.filter = "id = 'a' OR sat:orbit_state = 'ascending'"
        let outcome = try await find(search, request)
        expectEqual(outcome.request.found?.map(\.id), ["a"])
        expectEqual(outcome.notes.last?.hasPrefix("`filter` leaves out 1 item without sat:orbit_state"), true)
        let fields = server.requests[0].json["fields"] as? [String: [String]]
        expectEqual(fields?["include"]?.contains("properties"), true)
        request.filter = "id = a"
        #expect(
            await errorMessage(search, request).contains(
                "none has a; id is 'a', 'b'; put text values in single quotes"))
    }

    @Test func anUnknownServiceIsNamedWithThoseThereAre() async throws {
        let search = SceneSearch("earth-search", "cdse", at: "http://127.0.0.1:9")
        await expectEqual(
            errorMessage(search, try request("earthsearch")),
            "unknown service \"earthsearch\"; did you mean earth-search? Use one of "
                + "earth-search, cdse, or the URL of any STAC API")
    }

    @Test func aCollectionThatIsNotThereGetsNearNames() async throws {
        let server = try MockServer {
            $0.target.hasPrefix("/collections") ? collections("sentinel-2-l2a", "naip") : page([])
        }
        var request = try request("earth-search", "2024-07")
        request.search?.collections = ["sentinel-2-l2"]
        await expectEqual(
            errorMessage(SceneSearch("earth-search", at: server.address), request),
            "earth-search has no collection \"sentinel-2-l2\"; did you mean sentinel-2-l2a?")
    }

    /// One scene in June, and cloudy ones in July.
    @Test func nothingFoundSaysWhatOtherDatesAndCloudsGive() async throws {
        let server = try MockServer { request in
            if request.target.hasPrefix("/collections") {
                return collections("sentinel-2-l2a", "sentinel-2-c1-l2a")
            }
            return page([
                item("june", "2024-06-28T10:00:00Z", cloud: 3),
                item("july", "2024-07-08T10:00:00Z", cloud: 40),
            ])
        }
        let sentence = await errorMessage(
            SceneSearch("earth-search", at: server.address),
            try request("earth-search", "2024-07", maxCloud: 5))
        #expect(
            sentence.hasSuffix("use a cloud limit of 40; the nearest dates are 2024-06-28 (3 % clouds)"),
            "\(sentence)")
    }

    @Test func aServerThatRefusesIsQuoted() async throws {
        let server = try MockServer { _ in .init(status: 403, body: Data("key needed".utf8)) }
        await expectEqual(
            errorMessage(SceneSearch("mine", at: server.address), try request("mine", "2024-07")),
            "mine rejected the search with status 403 (\"key needed\"); if the service needs a key, "
                + "set token_file and token_as in the sources section of the settings")
    }

    /// URLs pasted from a portal contain an API key, which must not appear in any message.
    @Test func aKeyInTheAddressOpensEachPage() async throws {
        let server = try MockServer { request in
            guard request.target.contains("key=K%2B1") else { return .init(status: 401) }
            guard request.target.contains("token=2") else {
                return page([item("b", "2024-07-08T10:00:00Z")], next: "/v1/search?token=2")
            }
            return page([item("a", "2024-07-03T10:00:00Z")])
        }
        let search = SceneSearch(ServiceList(), environment: [:], http: fastRetryClient())
        var request = try request(server.address + "/v1?key=K%2B1", "2024-07")
        request.search?.collections = ["sentinel-2-l2a"]
        let outcome = try await find(search, request)
        expectEqual(outcome.request.found?.map(\.id), ["b", "a"])
        expectEqual(server.requests.map(\.target), ["/v1/search?key=K%2B1", "/v1/search?token=2&key=K%2B1"])
        expectEqual(outcome.notes.first?.hasPrefix(server.address + "/v1: 2 acquisitions"), true)
    }

    /// Failures of oversized pages alternate with responses that ask the client to retry later.
    @Test func aBusyServerIsAskedForSmallerPages() async throws {
        let count = Mutex(0)
        let server = try MockServer { request in
            let number = count.withLock { count in
                count += 1
                return count
            }
            guard number.isMultiple(of: 2) else { return .init(status: 429) }
            let size = request.json["limit"] as? Int ?? 0
            return size > 130 ? .init(status: 502) : page([item("a", "2024-07-03T10:00:00Z")])
        }
        let outcome = try await find(
            SceneSearch("earth-search", at: server.address), request("earth-search", "2024-07"))
        expectEqual(outcome.request.found?.count, 1)
    }

    /// Like stac-server, the mock compares `datetime`, which a composite leaves empty.
    @Test func compositesThatTheServerDoesNotDateAreFound() async throws {
        let server = try MockServer { request in
            let july = item("july", "", bands: ["red", "nir"]).replacing(
                "\"datetime\": \"\"",
                with: "\"datetime\": null, \"start_datetime\": \"2024-07-01T00:00:00Z\", "
                    + "\"end_datetime\": \"2024-07-31T23:59:59Z\"")
            return page(request.json["datetime"] == nil ? [july] : [])
        }
        let search = SceneSearch("mine", at: server.address) { $0.collections = ["sentinel-2-l2a"] }
        let outcome = try await find(search, request("mine", "2024-07-15"))
        expectEqual(outcome.request.found?.map(\.id), ["july"])
    }

    /// The server counts clouds under another name, or not at all.
    @Test func cloudsThatTheServerCannotFilterAreLookedAtHere() async throws {
        let server = try MockServer { request in
            if request.target.hasPrefix("/collections") { return collections("sentinel-2-l2a") }
            let items = ["3", "40"].map { cloud in
                item("c\(cloud)", "2024-07-0\(cloud.first!)T10:00:00Z", cloud: nil).replacing(
                    "\"grid:code\"", with: "\"cloudCover\": \(cloud), \"grid:code\"")
            }
            return page(request.json["query"] == nil ? items : [])
        }
        let search = SceneSearch("earth-search", at: server.address)
        let outcome = try await find(search, request("earth-search", "2024-07", maxCloud: 20))
        expectEqual(outcome.request.found?.map(\.id), ["c3"])
    }

    @Test func nobodyListeningIsReported() async throws {
        let sentence = await errorMessage(
            SceneSearch("earth-search", at: "http://127.0.0.1:9"), try request("earth-search", "2024-07"))
        #expect(sentence.hasPrefix("cannot reach earth-search: nothing listens"), "\(sentence)")
    }

    @Test func theTargetOfSeeOtherIsFetchedWithGet() async throws {
        let other = try MockServer { _ in page([item("a", "2024-07-03T10:00:00Z")]) }
        let server = try MockServer { [address = other.address] _ in
            .init(status: 303, fields: ["Location": address + "/result"])
        }
        let search = SceneSearch("mine", at: server.address) { $0.collections = ["sentinel-2-l2a"] }
        try await expectEqual(find(search, request("mine", "2024-07")).request.found?.count, 1)
        expectEqual(other.requests.map(\.method), ["GET"])
    }

    /// A token must be sent only to its own service.
    @Test func credentialsDoNotFollowARedirectElsewhere() async throws {
        let other = try MockServer { _ in page([item("a", "2024-07-03T10:00:00Z")]) }
        let server = try MockServer { [address = other.address] request in
            .init(status: 307, fields: ["Location": address + request.target])
        }
        let file = FileManager.default.temporaryDirectory.appending(path: "arbutus-\(UUID().uuidString)").path
        #expect(FileManager.default.createFile(atPath: file, contents: Data("secret\n".utf8)))
        defer { unlink(file) }
        let search = SceneSearch("mine", at: server.address) {
            ($0.tokenFile, $0.collections) = (file, ["sentinel-2-l2a"])
        }
        let outcome = try await find(search, request("mine", "2024-07"))
        expectEqual(outcome.request.found?.count, 1)
        expectEqual(server.requests.first?.fields["authorization"], "Bearer secret")
        expectEqual(other.requests.map { $0.fields["authorization"] }, [nil])
        #expect(other.requests.first?.json["limit"] as? Int == 500)
    }
}
