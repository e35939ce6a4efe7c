public import Mosaic
import Scenes

extension SceneSearch {
    /// Items of a survey, at most.
    public static let maxSurveyed = 100

    /// The request with the first page of what its search finds, in any place and at any time where it names
    /// none; and all properties of those items.
    ///
    /// - Throws: `RequestError` when there is none, `ServiceError` when the service fails.
    public func survey(_ request: MosaicRequest, by query: SceneQuery) async throws -> (
        request: MosaicRequest, properties: [[String: ItemFilter.Value]]
    ) {
        let catalogue = try catalogue(services.service(query.stac))
        var reader = try reader(for: request, nil, of: catalogue.service)
        reader.keepsProperties = true
        var filter = SceneFilter(query, in: request.area)
        if query.collections.isEmpty { filter.collections = try await collections(of: catalogue) }
        var searches = ItemSearch.all(filter, collections: filter.collections)
        for place in searches.indices { searches[place].pageSize = Self.maxSurveyed }
        let findings = try await catalogue.scenes(searches, reader: reader, maxPages: 1)
        var found = request
        found.found = filter.choose(findings.scenes)
        guard found.found?.isEmpty == true else { return (found, findings.properties) }
        throw try await absence(filter, catalogue, reader, findings, request, cloudier: [])
    }
}
