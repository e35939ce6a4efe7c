import Basics
import Catalogues
import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import Requests
import Threads

// The routes for searching and previewing scenes before a job. They make the node contact other servers, so
// they use POST, which requires the same permission as submitting a job.

extension WebServer {
    func addSearchRoutes(to router: Router<BasicRequestContext>) {
        router.get("search/services") { _, _ in
            try Self.json(["services": try await self.node.previews.sceneServices()])
        }
        router.post("search/collections") { request, _ in
            let body = Data(try await self.collect(request))
            let collections = try await Self.withCatalogueErrors(remedy: #"send {"service": …}"#) {
                try await self.node.previews.collections(
                    JSONDecoder().decode(CollectionQuery.self, from: body))
            }
            return try Self.json(["collections": collections])
        }
        router.post("search") { request, _ in
            let inputs = try await self.inputs(request)
            let text = try await Self.withCatalogueErrors {
                let found = try await self.node.previews.choices(for: inputs)
                let request = try JSONValue(copying: Json(Array(JSONEncoder().encode(found.request))))
                return try FoundItems.geoJSON(
                    found.request.found ?? [], others: ["notes": .texts(found.notes), "inputs": request])
            }
            return Response(
                status: .ok, headers: [.contentType: "application/geo+json"],
                body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        }
        router.post("processes/mosaic/picture") { request, _ in
            let inputs = try await self.inputs(request)
            let png = try await Self.withCatalogueErrors { try await self.node.previews.image(of: inputs) }
            return Response(
                status: .ok, headers: [.contentType: "image/png"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: png)))
        }
        router.post("search/quicklook") { request, _ in
            let body = Data(try await self.collect(request))
            let quickLook = try await Self.withCatalogueErrors {
                try await self.node.previews.quickLook(
                    of: try JSONDecoder().decode(SceneName.self, from: body))
            }
            return Response(
                status: .ok,
                headers: [.contentType: quickLook.type, .cacheControl: "private, max-age=86400"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: quickLook.bytes)))
        }
    }

    /// The request in a body: `{"inputs": {…}}`.
    func inputs(_ request: Request) async throws -> MosaicRequest {
        struct Body: Decodable { let inputs: MosaicRequest }
        let inputs = try await jobBody(Body.self, of: request).inputs
        do { return try inputs.resolvingDates(at: node.clock.unixTime) } catch {
            throw Problem(.badRequest, "\(error)")
        }
    }

    /// Runs a catalogue query, and reports an invalid request as 400 and a failing service as 502.
    private static func withCatalogueErrors<T>(
        remedy: String = #"identify a scene by {"service": …, "collection": …, "id": …}"#,
        _ work: () async throws -> T
    ) async throws -> T {
        do { return try await work() } catch let error as RequestError {
            throw Problem(.badRequest, "\(error)")
        } catch let error as DecodingError {
            throw Problem(
                .badRequest,
                "invalid request body: \(DecodingErrorText.message(error)); \(remedy)")
        } catch {
            throw Problem(error, otherwise: .badGateway)
        }
    }
}
