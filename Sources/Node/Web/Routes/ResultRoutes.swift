import Basics
import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NIOPosix
import NodeRuntime
import NodeState
import Requests
import Tables

// The routes that give context for a job's result: its request, its summary, a true-colour background image,
// and the area of each class.

extension WebServer {
    func addResultRoutes(to router: Router<BasicRequestContext>) {
        router.get("jobs/:id/request") { _, context in
            let job = try await self.job(context)
            var request = try await self.withGatewayErrors { try await self.node.plans.request(of: job) }
            if request.search != nil { request.found = nil }
            return try Self.json(["inputs": request.withoutSecrets])
        }
        router.get("jobs/:id/summary") { _, context in
            let job = try await self.job(context)
            guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
            guard
                let summary = try await self.withGatewayErrors({ try await self.node.files.summary(of: job) })
            else {
                throw Problem(
                    .notFound, "job \(job.id) has no summary, because an earlier release ran the job")
            }
            return try Self.json(summary)
        }
        router.get("jobs/:id/land.png") { request, context in
            let job = try await self.job(context)
            guard let sides = Self.numbers(String(request.uri.queryParameters["bbox"] ?? ""), 4) else {
                throw Problem(.badRequest, "add the area in degrees: ?bbox=west,south,east,north")
            }
            let area = Area(west: sides[0], south: sides[1], east: sides[2], north: sides[3])
            // Many scenes have no true colour, and the map works without a background.
            guard let png = try? await self.node.previews.backdrop(of: job, in: area) else {
                return Response(status: .noContent)
            }
            return Response(
                status: .ok, headers: [.contentType: "image/png", .cacheControl: Self.cacheForOneDay],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: png)))
        }
        router.get("jobs/:id/classes") { request, context in try await self.classes(request, context) }
    }

    private func classes(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let layerIndex = try await findLayer(of: request.uri.queryParameters["index"].map(String.init), job)
        guard job.outputs != nil else { throw Problem(.notFound, job.lackOfOutputs) }
        let files = try await withGatewayErrors { try await node.outputs(of: job) }
        guard let plan = try await withGatewayErrors({ try await node.plans.grid(of: job) }),
            let layer = plan.layers.dropFirst(layerIndex).first,
            layer.hasAreas,
            let file = files.first(where: { $0.name == "\(layer.name).tif" })
        else { throw Problem(.notFound, "this output of job \(job.id) has no classes") }
        var areas = try await withFile(file, of: job) { path in
            try await NIOThreadPool.singleton.runIfActive { try ClassAreas(of: path, on: plan.grid) }
        }
        if plan.finestScale > 1 { areas.isExact = false }
        return try Self.json(areas)
    }
}
