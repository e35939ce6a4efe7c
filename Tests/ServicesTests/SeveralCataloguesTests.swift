import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import Services

/// Tests searching several catalogues, where later ones supply the acquisitions that earlier ones lack.
@Suite(.tags(.sockets)) struct SeveralCataloguesTests {
    /// Times of passes every five days, with those of some days left out.
    private func passes(besides missing: Set<Int> = []) -> [String] {
        stride(from: 2, through: 30, by: 5).filter { !missing.contains($0) }.map { day in
            "2024-07-\(day < 10 ? "0" : "")\(day)T10:00:00Z"
        }
    }

    /// Serves two catalogues from one server: earth-search with the items `first`, and cdse with `second`.
    private func search(_ first: [String], _ second: [String]) throws -> (SceneSearch, MockServer) {
        let server = try MockServer { request in
            page(request.target.hasPrefix("/second") ? second : first)
        }
        var services = ["earth-search", "cdse"].map { name in
            var service = SceneService(name: name, url: server.address)
            service.collections = ["sentinel-2-l2a"]
            return service
        }
        services[1].url += "/second"
        let now = Timestamp.seconds("2024-09-01T12:00:00Z") ?? 0
        return (
            SceneSearch(ServiceList(services), environment: [:], http: fastRetryClient(), now: now), server
        )
    }

    @Test func theSecondCatalogueFillsWhatTheFirstLacks() async throws {
        let (search, server) = try search(
            [item("a", "2024-07-02T10:00:00Z"), item("b", "2024-07-12T10:00:00Z")],
            [item("B", "2024-07-12T10:00:04Z"), item("C", "2024-07-17T10:00:00Z")])
        defer { withExtendedLifetime(server) {} }
        var request = try request("earth-search", "2024-07")
        request.search?.also = ["cdse"]
        let outcome = try await search.find(request, in: place, bands: ["red", "nir"])
        expectEqual(outcome.request.found?.map(\.id), ["C", "b", "a"])
        expectEqual(outcome.request.found?.map(\.service), ["cdse", nil, nil])
        expectEqual(outcome.request.search?.services, ["earth-search", "cdse"])
        #expect(outcome.notes.contains("cdse: 1 further acquisition"))
    }

    @Test func oneThatHasNothingDoesNotStopTheOthers() async throws {
        let (search, server) = try search([], [item("C", "2024-07-17T10:00:00Z")])
        defer { withExtendedLifetime(server) {} }
        var request = try request("earth-search", "2024-07")
        request.search?.also = ["cdse"]
        let outcome = try await search.find(request, in: place, bands: ["red", "nir"])
        expectEqual(outcome.request.found?.map(\.id), ["C"])
    }

    @Test func aSinglePassInAMonthIsAHole() async throws {
        let (search, server) = try search([item("a", "2024-07-02T10:00:00Z")], [])
        defer { withExtendedLifetime(server) {} }
        let outcome = try await search.find(
            request("earth-search", "2024-07"), in: place, bands: ["red", "nir"])
        expectEqual(outcome.notes.last, "earth-search lacks passes; 2024-07: 1 of 6 expected passes")
    }

    @Test func monthsWithoutTheirPassesAreNamedAndWhoHasThem() async throws {
        let all = passes().enumerated().map { item("all\($0)", $1) }
        let few = passes(besides: [7, 12, 17]).enumerated().map { item("few\($0)", $1) }
        let (search, server) = try search(few, all)
        defer { withExtendedLifetime(server) {} }
        let outcome = try await search.find(
            request("earth-search", "2024-07"), in: place, bands: ["red", "nir"])
        expectEqual(
            outcome.notes.last,
            "earth-search lacks passes; 2024-07: 3 of 6 expected passes. cdse has 6 passes in "
                + "that period, and earth-search has 3; search cdse too")
        expectEqual(outcome.request.found?.first?.warnings, outcome.notes.suffix(1))
        var both = try request("earth-search", "2024-07")
        both.search?.also = ["cdse"]
        let complete = try await search.find(both, in: place, bands: ["red", "nir"])
        #expect(!complete.notes.contains { $0.contains("lack") })
        let (whole, other) = try self.search(all, few)
        defer { withExtendedLifetime(other) {} }
        try await expectEqual(
            whole.find(request("earth-search", "2024-07"), in: place, bands: ["red", "nir"]).notes
                .count, 1)
    }
}
