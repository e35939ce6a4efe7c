import Engine
import Foundation
import HTTPTypes
import Hummingbird
import Mosaic
import NodeRuntime
import Scenes

// Scenes to choose from before a job. A search makes the node ask other servers: whoever may not start a job
// may not have it search, nor fetch pictures, which is why both are POST.

extension WebServer {
    func addSearchRoutes(to router: Router<BasicRequestContext>) {
        router.get("search/services") { _, _ in
            try Self.json(["services": try await self.node.previews.sceneServices()])
        }
        router.post("search") { request, _ in
            let inputs = try await self.inputs(request)
            let text = try await Self.asking {
                let found = try await self.node.previews.choices(for: inputs)
                let request = try JSONSerialization.jsonObject(with: JSONEncoder().encode(found.request))
                return try FoundItems.geoJSON(
                    found.request.found ?? [], others: ["notes": found.notes, "inputs": request])
            }
            return Response(
                status: .ok, headers: [.contentType: "application/geo+json"],
                body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        }
        router.post("processes/mosaic/picture") { request, _ in
            let inputs = try await self.inputs(request)
            let png = try await Self.asking { try await self.node.previews.picture(of: inputs) }
            return Response(
                status: .ok, headers: [.contentType: "image/png"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: png)))
        }
        router.post("search/quicklook") { request, _ in
            let body = Data(try await self.collect(request))
            let look = try await Self.asking {
                try await self.node.previews.quickLook(
                    of: try JSONDecoder().decode(SceneName.self, from: body))
            }
            return Response(
                status: .ok, headers: [.contentType: look.type, .cacheControl: "private, max-age=86400"],
                body: ResponseBody(byteBuffer: ByteBuffer(bytes: look.bytes)))
        }
    }

    /// The request in a body: `{"inputs": {…}}`.
    func inputs(_ request: Request) async throws -> MosaicRequest {
        struct Body: Decodable { let inputs: MosaicRequest }
        return try await jobBody(Body.self, of: request).inputs
    }

    /// Runs what asks services: the request is wrong, or the service fails.
    private static func asking<T>(_ work: () async throws -> T) async throws -> T {
        do { return try await work() } catch let error as RequestError {
            throw Problem(.badRequest, "\(error)")
        } catch let error as DecodingError {
            throw Problem(
                .badRequest,
                "invalid request body: \(JSONFlaw.sentence(error)); identify a scene by "
                    + "{\"service\": …, \"collection\": …, \"id\": …}")
        } catch {
            throw Problem(.badGateway, "\(error)")
        }
    }
}
