import API
import Cluster
import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Requests
import Transfers
import Wire

// The routes for following and viewing a job: its events, task grid, map tiles and pixel values.

extension WebServer {
    func addLiveRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/events") { request, context in
            let job = try await self.job(context)
            let text = request.headers[.lastEventID] ?? request.uri.queryParameters["after"].map(String.init)
            let last = try text.map { text in
                guard let id = LiveEventID(text) else {
                    throw Problem(
                        .badRequest,
                        "Last-Event-ID \(text.prefix(50)) was not issued by this server; reconnect "
                            + "without that header")
                }
                return id
            }
            if request.headers[.accept]?.contains("application/json") == true {
                let found = try await self.withGatewayErrors {
                    try await self.streams.events(of: job, after: last)
                }
                var answer = try Self.json(EventsAnswer(job, found))
                answer.headers[.vary] = "Accept"
                return answer
            }
            return ServerSentEvent.response(await self.streams.join(job, after: last))
        }
        router.get("jobs/:id/tasks") { _, context in try await self.tasks(context) }
        router.get("jobs/:id/scenes") { _, context in
            let job = try await self.job(context)
            let grid = try await self.withGatewayErrors { try await self.node.plans.grid(of: job) }
            return try Self.json(["scenes": grid?.scenes ?? []])
        }
        router.get("jobs/:id/warnings") { _, context in
            let job = try await self.job(context)
            let grid = try await self.withGatewayErrors { try await self.node.plans.grid(of: job) }
            // The plan's warnings are also served while the job runs, or its replica nodes are unreachable.
            let summary = try? await self.node.files.summary(of: job)
            let warnings = (grid?.warnings ?? []) + (summary?.resultWarnings ?? [])
            return try Self.json(WarningsReport(warnings.map { WarningReport($0) }))
        }
        router.get("jobs/:id/fields") { _, context in
            let job = try await self.job(context)
            guard let fields = try await self.withGatewayErrors({ try await self.node.plans.fields(of: job) })
            else {
                throw Problem(
                    .notFound,
                    "this job has no fields (polygons or points): it makes mosaics instead of tables, or is "
                        + "not planned yet")
            }
            return Response(
                status: .ok, headers: [.contentType: "application/geo+json"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: fields)))
        }
        router.get("jobs/:id/tilejson.json") { request, context in
            try await self.tileJSON(request, context)
        }
        router.get("jobs/:id/tiles/:z/:x/:y") { request, context in try await self.tile(request, context) }
        router.get("jobs/:id/histogram") { request, context in try await self.histogram(request, context) }
        router.get("jobs/:id/point/:place") { _, context in try await self.point(context) }
        router.get("jobs/:id/pixel") { request, context in try await self.pixel(request, context) }
    }

    /// Adds the routes for the OpenAPI document and for job estimates.
    func addDocumentAndEstimateRoutes(to router: Router<BasicRequestContext>) {
        router.get("api") { _, _ in
            guard let document = self.files["openapi.json"] else {
                throw Problem(.notFound, "the description of the API is missing; reinstall Arbutus")
            }
            return try Self.json(
                try APIDocument.completed(document.bytes),
                type: "application/vnd.oai.openapi+json;version=3.1")
        }
        router.post("processes/mosaic/estimate") { request, _ in
            let inputs = try await self.inputs(request)
            do { return try Self.json(try await self.node.previews.estimate(inputs)) } catch {
                throw Problem(error, otherwise: .badRequest)
            }
        }
    }

    // MARK: Tasks

    private func tasks(_ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        guard let grid = try await withGatewayErrors({ try await node.plans.grid(of: job) }) else {
            return try Self.json(TaskGridAnswer(job))
        }
        let states: TaskStates?
        var staleReason: String?
        do {
            states = try await node.monitor.taskStates(of: job)
        } catch let failure as BulkFailure {
            states = nil
            staleReason = "\(failure)"
        }
        let missing = states == nil ? await node.monitor.missingTasks(of: job) : nil
        return try Self.json(
            TaskGridAnswer(job, grid, states, missing: missing ?? TaskSet(), doubt: staleReason))
    }

    // MARK: Tiles

    private func tile(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let parameters = context.parameters
        let name = try parameters.require("y")
        guard name.hasSuffix(".png"), let zoom = Int(try parameters.require("z")),
            let column = Int(try parameters.require("x")), let row = Int(name.dropLast(4)),
            let tile = MapTileName(zoom: zoom, column: column, row: row)
        else {
            throw Problem(
                .notFound,
                "there is no such tile; use tiles/z/x/y.png with z from 0 to \(MapTileName.maxZoom)")
        }
        let index = try await findLayer(of: request.uri.queryParameters["index"].map(String.init), job)
        let colours = try await colours(request, index: index, job)
        let colourSuffix = colours.map { "-\($0.low),\($0.high),\($0.colormap)" } ?? ""
        let tag = job.outputs.map { "\"\($0)-\(index)\(colourSuffix)\"" }
        if let tag, request.headers[.ifNoneMatch] == tag {
            return Response(status: .notModified, headers: [.eTag: tag, .cacheControl: Self.cacheForOneDay])
        }
        guard
            let bytes = try await withGatewayErrors({
                try await node.pixels.tile(tile, index: index, colours, of: job)
            })
        else { throw Self.noPixelsError(job) }
        var headers: HTTPFields = [.contentType: "image/png"]
        headers[.cacheControl] = tag == nil ? "no-store" : Self.cacheForOneDay
        headers[.eTag] = tag
        return Response(
            status: .ok, headers: headers, body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }

    /// Why no node has pixels of a job, and what to do.
    static func noPixelsError(_ job: JobView) -> Problem {
        if job.state == .running, job.outputs == nil {
            return Problem(.notFound, "job \(job.id) has no results yet; try again when it is running")
        }
        return Problem(
            .notFound,
            "no node that stores the results of job \(job.id) can be reached; start one of them, or resume "
                + "the job")
    }

    static let cacheForOneDay = "private, max-age=86400"

    /// Finds an output layer's position in the plan by name or number. The default is the first layer.
    func findLayer(of text: String?, _ job: JobView) async throws -> Int {
        guard let text else { return 0 }
        guard let grid = try await withGatewayErrors({ try await node.plans.grid(of: job) }) else { return 0 }
        if let index = grid.layerIndex(named: text) { return index }
        if let index = Int(text), grid.layers.indices.contains(index) { return index }
        let known = grid.layers.map(\.name).joined(separator: ", ")
        throw Problem(.notFound, "job \(job.id) has no index \(text.prefix(60)); it has \(known)")
    }

    private func tileJSON(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        guard let grid = try await withGatewayErrors({ try await node.plans.grid(of: job) }) else {
            throw Problem(.notFound, "job \(job.id) is not planned yet; try again when it is running")
        }
        guard !grid.layers.isEmpty else {
            throw Problem(.notFound, "job \(job.id) makes tables, which cannot be shown on a map")
        }
        let layer = request.uri.queryParameters["index"].map(String.init)
        let index = try await findLayer(of: layer, job)
        let colours = try await colours(request, index: index, job)
        // A name and `_latest` stay in the URL, so that the tiles follow them.
        let alias = layer.flatMap { $0.hasSuffix(JobGrid.latestPeriod) ? $0 : nil }
        let id = try context.parameters.require("id").lowercased()
        let address = "\(Self.origin(request))/jobs/\(id)/tiles/{z}/{x}/{y}.png"
        return try Self.json(TileJSON(job, grid, index, colours, tiles: address, alias: alias))
    }

    // MARK: Points

    private func point(_ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let text = try context.parameters.require("place")
        let parts = text.removingPercentEncoding?.split(separator: ",").map(String.init) ?? []
        guard parts.count == 2, let position = Self.position(parts[0], parts[1]) else {
            throw Problem(
                .badRequest,
                "\(text.prefix(60)) is not a valid position; use longitude,latitude in degrees: 13.4,52.5"
            )
        }
        return try await pointResponse(job) {
            try await node.pixels.point(longitude: position.longitude, latitude: position.latitude, of: $0)
        }
    }

    private func pixel(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let parameters = request.uri.queryParameters
        let (longitude, latitude) = (parameters["lon"].map(String.init), parameters["lat"].map(String.init))
        guard let longitude, let latitude, let position = Self.position(longitude, latitude) else {
            throw Problem(.badRequest, "add the position of the pixel in degrees: ?lon=13.4&lat=52.5")
        }
        return try await pointResponse(job) {
            try await node.pixels.series(longitude: position.longitude, latitude: position.latitude, of: $0)
        }
    }

    /// Parses coordinates in degrees; nil if they are invalid.
    private static func position(
        _ longitude: String, _ latitude: String
    ) -> (longitude: Double, latitude: Double)? {
        guard let longitude = Double(longitude), let latitude = Double(latitude), abs(longitude) <= 360,
            abs(latitude) <= 90
        else { return nil }
        return (longitude, latitude)
    }

    /// Responds with the result of a point query on a job.
    private func pointResponse<Answer: Encodable>(
        _ job: JobView, _ ask: (JobView) async throws -> Answer?
    ) async throws -> Response {
        do {
            guard let answer = try await withGatewayErrors({ try await ask(job) }) else {
                throw Self.noPixelsError(job)
            }
            return try Self.json(answer)
        } catch let outside as PointOutside {
            throw Problem(.notFound, "\(outside)")
        }
    }

    /// Runs work that contacts other nodes, and reports its failures as 502 or 503, not as client errors.
    func withGatewayErrors<T>(_ work: () async throws -> T) async throws -> T {
        do {
            return try await work()
        } catch let failure as BulkFailure {
            throw Problem(.badGateway, "\(failure); try again, or use another node")
        } catch let error as RuntimeError {
            throw Problem(.serviceUnavailable, "\(error)")
        }
    }
}
