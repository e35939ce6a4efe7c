import Foundation
import HTTP
import Mosaic
public import Scenes

// What people look at before they start a job.

extension SceneSearch {
    /// The services, and what each lacks here.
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

    /// Bytes of a quick look, at most.
    private static let largestPicture = 8 << 20
    /// Seconds for a quick look, item and redirects included.
    private static let timeout = Duration.seconds(25)

    /// The picture that the service's item names. The item may name anything: what comes has to begin like a
    /// picture.
    ///
    /// - Throws: `CredentialsMissing`, `RequestError` for an unknown service, `ServiceError`.
    public func quickLook(of scene: SceneName) async throws -> QuickLook {
        guard let service = services.services.first(where: { $0.name == scene.service }) else {
            throw RequestError(
                "unknown service \(RequestError.quoted(scene.service)); use one of "
                    + services.services.map(\.name).joined(separator: ", "))
        }
        for name in [scene.collection, scene.id]
        where [".", "..", ""].contains(name) || name.utf8.count > 512 {
            throw RequestError("\(RequestError.quoted(name)) is not a valid name of an item or a collection")
        }
        let catalogue = try catalogue(service)
        return try await Deadline.within(Self.timeout, orThrow: Self.late(service.name)) {
            try await Self.picture(of: scene, from: catalogue)
        }
    }

    private static func late(_ name: String) -> ServiceError {
        ServiceError("\(name) did not return a quick look in time; try again later", mayPass: true)
    }

    static func picture(of scene: SceneName, from catalogue: Catalogue) async throws -> QuickLook {
        let name = catalogue.service.name
        var http = catalogue.http
        (http.attempts, http.bodyLimit) = (min(2, http.attempts), largestPicture)
        var question = HTTPRequest(catalogue.address(ofItem: scene.id, in: scene.collection))
        if catalogue.service.access == .signedItems { question.fields["X-Signed-Asset-Urls"] = "True" }
        let lack = ServiceError("\(name) has no quick look of \(RequestError.quoted(scene.id))")
        do {
            let item = try await catalogue.send(question, http)
            guard item.status != 404 else { throw lack }
            guard item.status == 200 else { throw catalogue.refusal(item) }
            guard let address = try ItemPicture.address(in: item.body, from: name) else { throw lack }
            let answer = try await catalogue.send(HTTPRequest(address), http)
            guard answer.status == 200, let picture = QuickLook(answer.body) else { throw lack }
            return picture
        } catch let error as HTTPError {
            throw ServiceError("\(name) did not return a quick look: \(error.reason)", mayPass: error.mayPass)
        }
    }
}
