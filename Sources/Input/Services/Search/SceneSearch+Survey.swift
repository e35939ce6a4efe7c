import Catalogues
public import Requests
import Scenes

/// Fetches a sample of a catalogue's items, so that a collection can be inspected without a full search.
extension SceneSearch {
    /// The maximum number of items in a sample.
    public static let maxSurveyed = 100

    /// Returns the request with the first page of its search results, and all properties of those items. The
    /// area and the dates are unrestricted unless the request sets them.
    ///
    /// - Throws: `RequestError` when no scene is found, `ServiceError` when the service fails.
    public func survey(_ request: MosaicRequest, by query: SceneQuery) async throws -> (
        request: MosaicRequest, properties: [[String: ItemFilter.Value]]
    ) {
        let catalogue = try catalogue(services.service(query.stac))
        var reader = try reader(for: request, nil, of: catalogue.service)
        reader.keepsProperties = true
        var filter = SceneFilter(query, in: request.area)
        if query.collections.isEmpty { filter.collections = try await collections(of: catalogue) }
        var searches = ItemSearch.all(filter, collections: filter.collections)
        for index in searches.indices { searches[index].pageSize = Self.maxSurveyed }
        let findings = try await catalogue.scenes(searches, reader: reader, maxPages: 1)
        var found = request
        found.found = filter.choose(findings.scenes)
        guard found.found?.isEmpty == true else { return (found, findings.properties) }
        throw try await emptySearchError(filter, catalogue, reader, findings, request, cloudier: [])
    }
}
