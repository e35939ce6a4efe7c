import Foundation
import Mosaic
import Scenes
import TestSupport
import Testing

@testable import Services

/// Quick looks: asked for by item, fetched from where a server's item may lead.
@Suite(.tags(.sockets), .timeLimit(.minutes(1))) struct QuickLookTests {
    private static let jpeg = Data([0xFF, 0xD8, 0xFF, 0xE0, 1, 2, 3])
    private let name = SceneName(service: "earth-search", collection: "sentinel-2-l2a", id: "S2A_1")

    /// An item with the assets, and whatever else is asked for.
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

    /// What becomes of the question: `image/jpeg`, or the sentence of its error.
    ///
    /// - Parameter isPrivate: whether the service counts as one on this machine, where it is.
    private func outcome(
        _ server: MockServer, at address: String? = nil, _ name: SceneName? = nil, isPrivate: Bool = true
    ) async -> String {
        let search = SceneSearch("earth-search", at: address ?? server.address)
        do {
            guard !isPrivate else { return try await search.quickLook(of: name ?? self.name).type }
            var catalogue = try search.catalogue(search.services.services[0])
            catalogue.isPrivate = { _ in false }
            return try await SceneSearch.picture(of: self.name, from: catalogue).type
        } catch {
            return "\(error)"
        }
    }

    @Test func theThumbnailOfTheServicesOwnHostIsTaken() async throws {
        let addresses = Addresses()
        let server = try MockServer { request in
            guard request.target.hasSuffix("/items/S2A_1") else { return MockServer.Answer(body: Self.jpeg) }
            let own = addresses.own
            let assets = [
                self.picture("\(own)/large.png", type: "image/png", key: "overview"),
                self.picture("\(own)/small.jpg"),
                self.picture("\(own)/preview.tif", type: "image/tiff", key: "preview"),
            ]
            return .json("{\"assets\": {\(assets.joined(separator: ","))}}")
        }
        addresses.own = server.address
        #expect(await outcome(server) == "image/jpeg")
        #expect(
            server.requests.map(\.target) == ["/collections/sentinel-2-l2a/items/S2A_1", "/small.jpg"])
    }

    @Test func aPublicServicesItemLeadsToNoAddressOfThisMachine() async throws {
        let other = try MockServer { _ in MockServer.Answer(body: Self.jpeg) }
        let server = try server(picture("\(other.address)/a.jpg")) { _ in MockServer.Answer(status: 404) }
        // The service is called localhost here, and the picture's host 127.0.0.1.
        let home = server.address.replacing("127.0.0.1", with: "localhost")
        #expect(
            await outcome(server, at: home, isPrivate: false)
                == "earth-search did not return a quick look: its address is not that of a public server")
        let redirecting = Addresses()
        redirecting.own = other.address
        let second = try MockServer { request in
            guard !request.target.hasSuffix("/items/S2A_1") else {
                let own = "http://localhost:\(request.fields["host"]?.split(separator: ":").last ?? "")"
                return .json("{\"assets\": {\(self.picture("\(own)/a.jpg"))}}")
            }
            return MockServer.Answer(status: 302, fields: ["Location": "\(redirecting.own)/a.jpg"])
        }
        let secondHome = second.address.replacing("127.0.0.1", with: "localhost")
        let refusal = await outcome(second, at: secondHome, isPrivate: false)
        #expect(refusal.contains("not that of a public server"))
        #expect(other.requests.isEmpty)
        // One on this machine may have its pictures at another of its addresses.
        #expect(await outcome(server, at: home) == "image/jpeg")
    }

    @Test func whatIsNoPictureIsNotPassedOn() async throws {
        let addresses = Addresses()
        let server = try MockServer { request in
            guard !request.target.hasSuffix("/items/S2A_1") else {
                return .json("{\"assets\": {\(self.picture("\(addresses.own)/a.jpg"))}}")
            }
            return MockServer.Answer(fields: ["Content-Type": "image/jpeg"], body: Data("<html>".utf8))
        }
        addresses.own = server.address
        #expect(await outcome(server) == "earth-search has no quick look of \"S2A_1\"")
    }

    @Test func namesCannotLeadElsewhere() async throws {
        let server = try MockServer { _ in MockServer.Answer(status: 404) }
        var name = self.name
        name.id = ".."
        #expect(await outcome(server, name).contains("not a valid name of an item"))
        name.id = "a/../../search?x"
        #expect(await outcome(server, name).contains("has no quick look"))
        #expect(
            server.requests.map(\.target) == [
                "/collections/sentinel-2-l2a/items/a%2F..%2F..%2Fsearch%3Fx"
            ])
        name.service = server.address
        #expect(await outcome(server, name).contains("unknown service"))
    }

    /// A job reads no file that only this machine reaches because a public service lists it.
    @Test(arguments: ["http://10.0.0.5/a/", "http://localhost:8080/", "http://[::1]/", "http://2130706433/"])
    func scenesWithPrivateFilesAreLeftOut(origin: String) async throws {
        func scene(_ id: String, _ origin: String) -> FoundScene {
            var scene = FoundScene(id: id, collection: "sentinel-2-l2a", sensor: .sentinel2)
            scene.bands["red"] = FoundBand(asset: "red", href: origin + "red.tif")
            return scene
        }
        let search = SceneSearch("earth-search", at: "http://127.0.0.1:9")
        var catalogue = try search.catalogue(search.services.services[0])
        let findings = Catalogue.Findings(
            scenes: [scene("good", "https://files.example.org/"), scene("bad", origin)])
        #expect(await catalogue.withoutPrivateFiles(findings).scenes.count == 2)
        catalogue.isPrivate = { _ in false }
        let rest = await catalogue.withoutPrivateFiles(findings)
        #expect(rest.scenes.map(\.id) == ["good"])
        #expect(rest.leftOut == ["\"bad\" refers to a file in a private network"])
    }

    @Test func aServiceSaysWhatItLacks() {
        let search = SceneSearch(ServiceList(), environment: [:])
        let states = Dictionary(uniqueKeysWithValues: search.states.map { ($0.name, $0) })
        #expect(states["earth-search"]?.obstacle == nil && states["earth-search"]?.needsCredentials == false)
        #expect(states["cdse"]?.obstacle?.contains("CDSE_ACCESS_KEY_ID") == true)
        #expect(states["earthdaily"]?.obstacle?.contains("EDS_CLIENT_ID") == true)
    }
}

/// The address of a server, for answers that are written before it exists.
private final class Addresses: @unchecked Sendable {
    // Set before the first question.
    var own = ""
}
