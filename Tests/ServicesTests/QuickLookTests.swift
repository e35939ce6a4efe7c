import Catalogues
import Foundation
import Requests
import TestSupport
import Testing

@testable import Services

/// Tests fetching the thumbnail (quick look) of a STAC item, and the limits on which hosts it may come from.
@Suite(.tags(.sockets), .timeLimit(.minutes(1))) struct QuickLookTests {
    private static let jpeg = Data([0xFF, 0xD8, 0xFF, 0xE0, 1, 2, 3])
    private let name = SceneName(service: "earth-search", collection: "sentinel-2-l2a", id: "S2A_1")

    /// Starts a server with one item that has these assets. `other` handles all other requests.
    private func server(
        _ assets: String, _ other: @escaping @Sendable (MockServer.Request) -> MockServer.Answer
    ) throws -> MockServer {
        try MockServer { request in
            guard request.target.hasSuffix("/items/S2A_1") else { return other(request) }
            return .json("{\"type\": \"Feature\", \"id\": \"S2A_1\", \"assets\": {\(assets)}}")
        }
    }

    private func picture(_ place: String, type: String = "image/jpeg", key: String = "thumbnail") -> String {
        "\"\(key)\": {\"href\": \"\(place)\", \"type\": \"\(type)\", \"roles\": [\"\(key)\"]}"
    }

    /// Fetches the thumbnail and returns its media type, or the error message.
    ///
    /// - Parameter isPrivate: whether the mock service is treated as local rather than public.
    private func outcome(
        _ server: MockServer, at address: String? = nil, _ name: SceneName? = nil, isPrivate: Bool = true
    ) async -> String {
        let search = SceneSearch("earth-search", at: address ?? server.address)
        do {
            guard !isPrivate else { return try await search.quickLook(of: name ?? self.name).type }
            var catalogue = try search.catalogue(search.services.services[0])
            catalogue.isPrivate = { _ in false }
            return try await SceneSearch.thumbnail(of: self.name, from: catalogue).type
        } catch {
            return "\(error)"
        }
    }

    @Test func theThumbnailOfTheServicesOwnHostIsTaken() async throws {
        let addresses = Addresses()
        let server = try MockServer { request in
            guard request.target.hasSuffix("/items/S2A_1") else { return MockServer.Answer(body: Self.jpeg) }
            let baseURL = addresses.baseURL
            let assets = [
                self.picture("\(baseURL)/large.png", type: "image/png", key: "overview"),
                self.picture("\(baseURL)/small.jpg"),
                self.picture("\(baseURL)/preview.tif", type: "image/tiff", key: "preview"),
            ]
            return .json("{\"assets\": {\(assets.joined(separator: ","))}}")
        }
        addresses.baseURL = server.address
        await expectEqual(outcome(server), "image/jpeg")
        expectEqual(
            server.requests.map(\.target), ["/collections/sentinel-2-l2a/items/S2A_1", "/small.jpg"])
    }

    @Test func aPublicServicesItemLeadsToNoAddressOfThisMachine() async throws {
        let other = try MockServer { _ in MockServer.Answer(body: Self.jpeg) }
        let server = try server(picture("\(other.address)/a.jpg")) { _ in MockServer.Answer(status: 404) }
        // The service is called localhost here, and the image's host 127.0.0.1.
        let home = server.address.replacing("127.0.0.1", with: "localhost")
        await expectEqual(
            outcome(server, at: home, isPrivate: false),
            "earth-search did not return a thumbnail: its address is not a public IP address")
        let redirecting = Addresses()
        redirecting.baseURL = other.address
        let second = try MockServer { request in
            guard !request.target.hasSuffix("/items/S2A_1") else {
                let baseURL = "http://localhost:\(request.fields["host"]?.split(separator: ":").last ?? "")"
                return .json("{\"assets\": {\(self.picture("\(baseURL)/a.jpg"))}}")
            }
            return MockServer.Answer(status: 302, fields: ["Location": "\(redirecting.baseURL)/a.jpg"])
        }
        let secondHome = second.address.replacing("127.0.0.1", with: "localhost")
        let refusal = await outcome(second, at: secondHome, isPrivate: false)
        #expect(refusal.contains("not a public IP address"))
        #expect(other.requests.isEmpty)
        // One on this machine may have its images at another of its addresses.
        await expectEqual(outcome(server, at: home), "image/jpeg")
    }

    @Test func invalidImageIsNotPassedOn() async throws {
        let addresses = Addresses()
        let server = try MockServer { request in
            guard !request.target.hasSuffix("/items/S2A_1") else {
                return .json("{\"assets\": {\(self.picture("\(addresses.baseURL)/a.jpg"))}}")
            }
            return MockServer.Answer(fields: ["Content-Type": "image/jpeg"], body: Data("<html>".utf8))
        }
        addresses.baseURL = server.address
        await expectEqual(outcome(server), "earth-search has no thumbnail of \"S2A_1\"")
    }

    @Test func namesCannotLeadElsewhere() async throws {
        let server = try MockServer { _ in MockServer.Answer(status: 404) }
        var name = self.name
        name.id = ".."
        #expect(await outcome(server, name).contains("not a valid name of an item"))
        name.id = "a/../../search?x"
        #expect(await outcome(server, name).contains("has no thumbnail"))
        expectEqual(
            server.requests.map(\.target),
            [
                "/collections/sentinel-2-l2a/items/a%2F..%2F..%2Fsearch%3Fx"
            ])
        name.service = server.address
        #expect(await outcome(server, name).contains("unknown service"))
    }

    /// A public catalogue must not make a job read files from private addresses.
    @Test(arguments: ["http://10.0.0.5/a/", "http://localhost:8080/", "http://[::1]/", "http://2130706433/"])
    func scenesWithPrivateFilesAreLeftOut(origin: String) async throws {
        func scene(_ id: String, _ origin: String) -> FoundScene {
            var scene = FoundScene(id: id, collection: "sentinel-2-l2a", sensor: .sentinel2)
            scene.bands["red"] = FoundBand(asset: "red", href: origin + "red.tif")
            return scene
        }
        let search = SceneSearch("earth-search", at: "http://127.0.0.1:9")
        var catalogue = try search.catalogue(search.services.services[0])
        let findings = Catalogue.SearchResults(
            scenes: [scene("good", "https://files.example.org/"), scene("bad", origin)])
        await expectEqual(catalogue.withoutPrivateFiles(findings).scenes.count, 2)
        catalogue.isPrivate = { _ in false }
        let rest = await catalogue.withoutPrivateFiles(findings)
        expectEqual(rest.scenes.map(\.id), ["good"])
        expectEqual(rest.leftOut, ["\"bad\" refers to a file in a private network"])
    }

    @Test func aServiceSaysWhatItLacks() {
        let search = SceneSearch(ServiceList(), environment: [:])
        let states = Dictionary(uniqueKeysWithValues: search.states.map { ($0.name, $0) })
        expectTrue(
            states["earth-search"]?.obstacle == nil && states["earth-search"]?.needsCredentials == false)
        expectEqual(states["cdse"]?.obstacle?.contains("CDSE_ACCESS_KEY_ID"), true)
        expectEqual(states["earthdaily"]?.obstacle?.contains("EDS_CLIENT_ID"), true)
    }
}

/// The address of a server, for answers that are written before it exists.
private final class Addresses: @unchecked Sendable {
    // The URL is set before the first request.
    var baseURL = ""
}
