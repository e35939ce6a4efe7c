import Basics
public import Catalogues
import HTTP
import Requests
import Scenes

extension SceneSearch {
    /// The number of items from which the bands of a collection are read.
    private static let bandSampleSize = 10

    /// Lists the collections of a service, or describes the bands of the one that the query names.
    ///
    /// The bands come from items, as they do in a job. Many collections do not declare their assets.
    ///
    /// - Throws: `CredentialsMissing`, `RequestError` for an unknown service, `ServiceError`, `SceneError`.
    public func collections(_ query: CollectionQuery) async throws -> [SceneCollection] {
        var catalogue = try catalogue(configuredService(query.service))
        // A user is waiting for the response, and can try again.
        catalogue.http.policy.maxAttempts = min(2, http.policy.maxAttempts)
        guard let id = query.collection else { return try await catalogue.describedCollections() }
        var searches = ItemSearch.all(SceneFilter(), collections: [id])
        searches[0].pageSize = Self.bandSampleSize
        let reader = try reader(for: MosaicRequest(), nil, of: catalogue.service)
        var sample = try await catalogue.scenes(searches, reader: reader, maxPages: 1)
        // A first page of unusable items is dropped, and requested again without the API's extensions.
        if sample.scenes.isEmpty, sample.hasMore {
            sample = try await catalogue.scenes(searches, reader: reader, maxPages: 3)
        }
        guard sample.scenes.isEmpty else { return [SceneCollection(id, sample: sample.scenes)] }
        let known = sample.leftOut.isEmpty ? try await catalogue.collections() : []
        throw CollectionNames.unknownCollectionError(about: [id], among: known, at: query.service)
            ?? RequestError(
                "\(query.service) has no usable scene of \(RequestError.quoted(id))"
                    + (sample.leftOut.first.map { ": \($0)" } ?? "") + "; choose another collection")
    }
}
