import Foundation
import Requests
import Scenes
import TestSupport
import Testing

@testable import Services

/// Tests searching EarthDaily against a mock that issues OAuth tokens and serves a STAC API with signed
/// assets.
@Suite(.tags(.sockets)) struct EarthDailyTests {
    private func server(mosaics: [String]) throws -> MockServer {
        try MockServer { request in
            if request.target == "/token" {
                let isRight =
                    request.fields["authorization"] == "Basic \(Data("cid:sec".utf8).base64EncodedString())"
                    && request.body == Data("grant_type=client_credentials".utf8)
                return isRight ? .json(#"{"access_token": "t", "expires_in": 3600}"#) : .init(status: 401)
            }
            guard request.fields["authorization"] == "Bearer t" else { return .init(status: 401) }
            if request.target.hasPrefix("/collections?") {
                return collections("sentinel-2-c1-l2a", "ai-ready-mosaics-sample", "ai-ready-mosaics")
            }
            if request.fields["x-signed-asset-urls"] == "True" {
                let alternate = #"{"download": {"href": "https://a.example.org/r?sig=1"}}"#
                return .json("{\"assets\": {\"red\": {\"alternate\": \(alternate)}}}")
            }
            let names = request.json["collections"] as? [String] ?? []
            if names == ["ai-ready-mosaics"] { return page(mosaics) }
            if names == ["ai-ready-mosaics-sample"] { return page([]) }
            return page([
                item("cloudy", "2024-08-03T10:00:00Z", cloud: 60, collection: "sentinel-2-c1-l2a"),
                item("clear", "2024-05-03T10:00:00Z", cloud: 1, collection: "sentinel-2-c1-l2a"),
            ])
        }
    }

    private func search(_ server: MockServer, without missing: String? = nil) -> SceneSearch {
        var environment = [
            "EDS_CLIENT_ID": "cid", "EDS_SECRET": "sec", "EDS_AUTH_URL": server.address + "/token",
        ]
        if let missing { environment[missing] = nil }
        return SceneSearch("earthdaily", at: server.address, environment: environment)
    }

    @Test func theNewestMosaicIsTaken() async throws {
        let old = item("m1", "2023-07-01T00:00:00Z", cloud: nil, collection: "ai-ready-mosaics")
        let new = item("m2", "2024-07-01T00:00:00Z", cloud: nil, collection: "ai-ready-mosaics")
        let server = try server(mosaics: [old, new])
        let outcome = try await search(server).find(
            request("earthdaily", maxCloud: 20), in: place, bands: ["red"])
        expectEqual(outcome.request.found?.map(\.id), ["m2"])
        expectEqual(outcome.request.found?.first?.sensor, .earthDaily)
        expectEqual(outcome.notes, ["earthdaily: 1 acquisition (ai-ready-mosaics), 2024-07-01"])
    }

    @Test func withoutAMosaicTheClearestScenesOfAYearAreTaken() async throws {
        let outcome = try await search(server(mosaics: [])).find(
            request("earthdaily"), in: place, bands: ["red"])
        expectEqual(outcome.request.found?.map(\.id), ["clear", "cloudy"])
        expectEqual(
            outcome.notes,
            [
                "earthdaily has no ready-made mosaic there; using single scenes, the clearest first",
                "no dates given; searching the last 12 months, 2023-09-02 to 2024-09-01",
                "earthdaily: 2 acquisitions (sentinel-2-c1-l2a), 2024-05-03 to 2024-08-03",
            ])
    }

    @Test func filesAreSignedAndTheJobKeepsThemUnsigned() async throws {
        let search = search(try server(mosaics: []))
        let found = try await search.find(request("earthdaily"), in: place, bands: ["red"]).request
        let scene = try unwrap(found.found?.first)
        let band = try unwrap(scene.bands["red"])
        expectEqual(band.href, "https://files.example.org/clear/red.tif")
        let signed = try await FileSignatures(search).sign(
            FoundFile(
                stac: "earthdaily", collection: scene.collection, scene: scene.id, asset: band.asset,
                href: band.href),
            isRefused: false)
        expectEqual(signed.url, "https://a.example.org/r?sig=1")
        expectEqual(signed.ends.map { $0.timeIntervalSinceNow > 11 * 3600 }, true)
    }

    @Test(arguments: ["EDS_CLIENT_ID", "EDS_SECRET", "EDS_AUTH_URL"])
    func aMissingVariableIsNamed(_ name: String) async throws {
        let search = search(try server(mosaics: []), without: name)
        await #expect {
            _ = try await search.find(request("earthdaily"), in: place, bands: nil)
        } throws: {
            "\($0)".hasPrefix("earthdaily needs \(name), which ")
        }
    }
}
