import Basics
public import Catalogues
import Foundation
import HTTP

// Provides the status of services and the thumbnails of scenes, which users see before they start a job.

extension SceneSearch {
    /// The status of each service, including any credentials that this machine lacks.
    public var states: [SceneServiceState] {
        services.services.map { service in
            var state = SceneServiceState(name: service.name)
            state.collections = service.collections
            state.needsCredentials =
                [.storageKeys, .signedItems].contains(service.access) || service.tokenFile != nil
            do {
                _ = try catalogue(service)
                _ = try signer(of: service)
            } catch {
                state.obstacle = "\(error)"
            }
            return state
        }
    }

    private static let maxImageBytes = 8 << 20
    /// The time limit for fetching a thumbnail, including its item and redirects.
    private static let timeout = Duration.seconds(25)

    /// Downloads the thumbnail of a scene. Its item may link to anything, so the response must start with the
    /// signature of an image format.
    ///
    /// - Throws: `CredentialsMissing`, `RequestError` for an unknown service, `ServiceError`.
    public func quickLook(of scene: SceneName) async throws -> QuickLook {
        let service = try configuredService(scene.service)
        for name in [scene.collection, scene.id]
        where [".", "..", ""].contains(name) || name.utf8.count > 512 {
            throw RequestError("\(RequestError.quoted(name)) is not a valid name of an item or a collection")
        }
        let catalogue = try catalogue(service)
        return try await Deadline.within(Self.timeout, orThrow: Self.timeoutError(service.name)) {
            try await Self.thumbnail(of: scene, from: catalogue)
        }
    }

    /// Returns the service of this name. Unlike a search, it accepts no URL.
    func configuredService(_ name: String) throws -> SceneService {
        guard let service = services.services.first(where: { $0.name == name }) else {
            throw RequestError(
                "unknown service \(RequestError.quoted(name)); use one of "
                    + services.services.map(\.name).joined(separator: ", "))
        }
        return service
    }

    private static func timeoutError(_ name: String) -> ServiceError {
        ServiceError("\(name) did not return a thumbnail in time; try again later", isTransient: true)
    }

    static func thumbnail(of scene: SceneName, from catalogue: Catalogue) async throws -> QuickLook {
        let name = catalogue.service.name
        var http = catalogue.http
        http.policy.maxAttempts = min(2, http.policy.maxAttempts)
        http.bodyLimit = maxImageBytes
        var itemRequest = HTTPRequest(catalogue.address(ofItem: scene.id, in: scene.collection))
        if catalogue.service.access == .signedItems { itemRequest.fields["X-Signed-Asset-Urls"] = "True" }
        let notFound = ServiceError("\(name) has no thumbnail of \(RequestError.quoted(scene.id))")
        do {
            let item = try await catalogue.send(itemRequest, http)
            guard item.status != 404 else { throw notFound }
            guard item.status == 200 else { throw catalogue.refusal(item) }
            guard let address = try ItemThumbnail.address(in: item.body, from: name) else { throw notFound }
            let answer = try await catalogue.send(HTTPRequest(address), http)
            guard answer.status == 200, let image = QuickLook(answer.body) else { throw notFound }
            return image
        } catch let error as HTTPError {
            throw ServiceError(
                "\(name) did not return a thumbnail: \(error.reason)", isTransient: error.isTransient)
        }
    }
}
