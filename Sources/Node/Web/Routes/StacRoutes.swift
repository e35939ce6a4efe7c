import Basics
import Cluster
import Foundation
import HTTPTypes
import Hummingbird
import Logging
import NodeDisk
import NodeRuntime
import NodeScenes
import NodeState
import Requests
import Threads
import Transfers

// These routes serve finished mosaics and the nodes' scenes as a STAC API 1.0 (core, collections, features,
// item search). Each job with outputs is an item of the collection `mosaics`, with the item that its assembly
// wrote; one with a mosaic for each date is a collection, too.

extension WebServer {
    func addStacRoutes(to router: Router<BasicRequestContext>) {
        router.get("stac") { request, _ in try Self.json(StacDocument.landing(Self.origin(request))) }
        router.get("stac/conformance") { _, _ in
            try Self.json(JSONValue.object(["conformsTo": .list(StacDocument.conformance)]))
        }
        router.get("stac/collections") { request, _ in
            let origin = Self.origin(request)
            let items = try await self.items(origin)
            let scenes = StacScenes(try await self.node.previews.scenes(), origin)
            return try Self.json(
                JSONValue.object([
                    "collections": .list(
                        [StacDocument.collection(origin, items), scenes.document]
                            + items.compactMap { StacSeries($0, origin)?.document(origin) }),
                    "links": .list([
                        StacDocument.link("self", "\(origin)/stac/collections"),
                        StacDocument.link("root", "\(origin)/stac"),
                    ]),
                ]))
        }
        router.get("stac/collections/:collection") { request, context in
            let origin = Self.origin(request)
            switch try await self.collection(context, origin) {
            case .mosaics: return try Self.json(StacDocument.collection(origin, try await self.items(origin)))
            case .scenes:
                return try Self.json(StacScenes(try await self.node.previews.scenes(), origin).document)
            case .series(let series): return try Self.json(series.document(origin))
            }
        }
        for path in ["stac/queryables", "stac/collections/:collection/queryables"] {
            router.get(RouterPath(path)) { request, _ in
                let address = Self.origin(request) + request.uri.path
                return try Self.json(StacDocument.queryables(address), type: "application/schema+json")
            }
        }
        router.get("stac/collections/:collection/items") { request, context in
            let name = try await self.collection(context, Self.origin(request)).name
            return try await self.find(
                StacQuery(query: request.uri.query ?? ""), request, "/stac/collections/\(name)/items",
                in: name)
        }
        router.get("stac/collections/:collection/items/:item") { request, context in
            let origin = Self.origin(request)
            let id = try context.parameters.require("item")
            let item: JSONValue?
            switch try await self.collection(context, origin) {
            case .mosaics: item = try await self.mosaic(id, origin)
            case .scenes: item = StacScenes(try await self.node.previews.scenes(), origin).item(id)
            case .series(let series): item = series.items.first { $0["id"]?.text == id }
            }
            guard let item else {
                throw Problem(.notFound, "there is no item \(id.prefix(200)) in this collection")
            }
            return try Self.json(item, type: "application/geo+json")
        }
        router.get("stac/search") { request, _ in
            try await self.find(StacQuery(query: request.uri.query ?? ""), request, "/stac/search")
        }
        router.post("stac/search") { request, _ in
            let body = try await self.collect(request)
            let query: StacQuery
            do { query = try StacQuery(parsing: body) } catch let error as JsonSyntaxError {
                throw Problem(.badRequest, "invalid request body: it is not valid JSON (\(error))")
            }
            return try await self.find(query, request, "/stac/search", isPost: true)
        }
    }

    private enum Collection {
        case mosaics
        case scenes
        case series(StacSeries)

        var name: String {
            switch self {
            case .mosaics: StacDocument.mosaics
            case .scenes: StacScenes.collection
            case .series(let series): series.name
            }
        }
    }

    /// The collection that the address names.
    private func collection(_ context: some RequestContext, _ origin: String) async throws -> Collection {
        let name = try context.parameters.require("collection")
        if name == StacDocument.mosaics { return .mosaics }
        if name == StacScenes.collection { return .scenes }
        if let mosaic = try await mosaic(name, origin), let series = StacSeries(mosaic, origin) {
            return .series(series)
        }
        throw Problem(
            .notFound,
            "there is no collection \(name.prefix(60)); use mosaics, scenes, or the id of a job "
                + "with a mosaic for each date")
    }

    // MARK: Items

    private func jobsWithOutputs() async throws -> [JobView] {
        await node.jobs().filter { $0.outputs != nil }
    }

    private func items(_ origin: String) async throws -> [JSONValue] {
        var items: [JSONValue] = []
        for job in try await jobsWithOutputs() {
            if let item = try await item(of: job, origin) { items.append(item) }
        }
        return items
    }

    /// The item of a job by its id or name; nil when it has no mosaic.
    private func mosaic(_ text: String, _ origin: String) async throws -> JSONValue? {
        let id = await node.names.status(text)?.target?.description ?? text
        guard let job = try await jobsWithOutputs().first(where: { "\($0.id)" == id }) else { return nil }
        return try await item(of: job, origin)
    }

    /// Returns the job's item with this server's URLs; nil if no replica node is reachable.
    private func item(of job: JobView, _ origin: String) async throws -> JSONValue? {
        guard let outputs = job.outputs else { return nil }
        let key = "\(outputs)"
        let copy = node.copies.known(of: job.id)?.address
        if let cached = stac[key] { return StacDocument.item(cached, job, origin, copy: copy) }
        do {
            guard let bytes = try await node.smallOutput("mosaic.json", of: job) else { return nil }
            var item = try JSONValue(parsing: bytes)
            if await node.sheets.exist(for: job) {
                // Without the plan, the item could list only the low-resolution overview, so it is omitted.
                guard let grid = await gridIfAny(of: job) else { return nil }
                let files = SheetFiles(overview: item, grid: grid.mosaicGrid)
                if grid.finestScale > 1 { item = files.item(keepsOverview: true) }
            }
            stac[key] = item
            return StacDocument.item(item, job, origin, copy: copy)
        } catch let failure as BulkFailure {
            logger.info("cannot read the item of job \(job.id): \(failure)")
            return nil
        }
    }

    /// Replaces the names of results by the ids of their jobs.
    private func resolvingNames(_ words: [String]?) async -> [String]? {
        guard var words else { return nil }
        for (index, word) in words.enumerated() where ResultName.isValid(word) {
            words[index] = await node.names.status(word)?.target?.description ?? word
        }
        return words
    }

    /// Returns one page of search results, with mosaics before scenes.
    ///
    /// - Parameter collection: the only collection to search. If nil, those that the query names are
    ///   searched, or else `mosaics` and `scenes`, since the other collections duplicate `mosaics`.
    private func find(
        _ query: StacQuery, _ request: Request, _ path: String, in collection: String? = nil,
        isPost: Bool = false
    ) async throws -> Response {
        let origin = Self.origin(request)
        var query = query
        query.collections = await resolvingNames(query.collections)
        query.ids = await resolvingNames(query.ids.map(Array.init)).map(Set.init)
        let named = query.collections ?? []
        var collections = Set(named.isEmpty ? [StacDocument.mosaics, StacScenes.collection] : named)
        if let collection { collections = named.isEmpty || named.contains(collection) ? [collection] : [] }
        var mosaics = collections.contains(StacDocument.mosaics) ? try await items(origin) : []
        for name in collections.sorted() where JobID(name) != nil {
            mosaics += try await mosaic(name, origin).flatMap { StacSeries($0, origin) }?.items ?? []
        }
        var time = SearchTime(clock: node.clock)
        mosaics = try await time.filter(mosaics, query.matches)
        let scenes = StacScenes(
            collections.contains(StacScenes.collection) ? try await node.previews.scenes() : NodesScenes(),
            origin)
        let found = try await Matches(mosaics: mosaics, scenes: scenes, query, &time)
        let features = found.page.map(query.resultOptions.selectingFields)
        var links = [
            StacDocument.link("root", "\(origin)/stac"),
            StacDocument.link("self", "\(origin)\(path)", "application/geo+json"),
        ]
        let next = query.start + features.count
        if next < found.count {
            links.append(try query.next(after: next, "\(origin)\(path)", isPost: isPost))
        }
        return try Self.json(
            JSONValue.object([
                "type": .text("FeatureCollection"), "features": .list(features), "links": .list(links),
                "numberMatched": .number(Double(found.count)),
                "numberReturned": .number(Double(features.count)),
            ]), type: "application/geo+json")
    }
}

/// What a search found, and the page of it that was asked for.
private struct Matches {
    let page: [JSONValue]
    let count: Int

    /// - Parameter mosaics: the mosaic items that match the query.
    init(mosaics: [JSONValue], scenes: StacScenes, _ query: StacQuery, _ time: inout SearchTime) async throws
    {
        let found = try await scenes.matching(query, &time)
        guard query.filters.isEmpty, !query.resultOptions.isOrdered else {
            // Filters and sorting need the properties of all scenes, which their cheap outlines have.
            let mosaicItems = mosaics.map { (item: $0, scene: FoundScene?.none) }
            let outlines = found.map { (item: scenes.outline(of: $0), scene: Optional($0)) }
            let matchingScenes = try await time.filter(outlines) { query.passesFilters($0.item) }
            let candidates = mosaicItems + matchingScenes
            page = query.resultOptions.order(of: candidates.map(\.item)).dropFirst(query.start).prefix(
                query.limit
            ).map {
                let (item, scene) = candidates[$0]
                return scene.map(scenes.item(of:)) ?? item
            }
            count = candidates.count
            return
        }
        // Items are large, so only the scenes on this page are converted, out of possibly thousands.
        let first = Array(mosaics.dropFirst(query.start).prefix(query.limit))
        let rest = found.dropFirst(max(0, query.start - mosaics.count)).prefix(query.limit - first.count)
        page = first + rest.map(scenes.item(of:))
        count = mosaics.count + found.count
    }
}
