import Foundation
import Gazetteer
import HTTPTypes
import Hummingbird
import Logging
import NodeRuntime
import Products
import Requests

// The routes of the built-in basemap: coastlines, borders, place names and a place search, all without an
// external server. They serve only the web UI, and their formats may change with it.

extension WebServer {
    func addBasemapRoutes(to router: Router<BasicRequestContext>) {
        router.get("basemap/world.svg") { _, _ in
            let image = try await Self.withNotFoundErrors {
                try await self.worldImage.value { WorldImage(try await self.coastline()) }
            }
            return Self.cacheableResponse(Array(image.text.utf8), type: "image/svg+xml")
        }
        router.get("basemap/coast.bin") { _, _ in
            Self.cacheableResponse(try await Self.withNotFoundErrors { try await self.coastline().bytes })
        }
        router.get("basemap/coast-fine.bin") { _, _ in
            let bytes = try await Self.withNotFoundErrors {
                try await self.fineCoast.value {
                    try await self.node.peerQueries.blocking { try Coastline(path: Coastline.finePath).bytes }
                }
            }
            return Self.cacheableResponse(bytes)
        }
        router.get("basemap/borders.bin") { _, _ in
            let atlas = try await self.atlas()
            guard let borders = atlas.borders else {
                throw Problem(.notFound, atlas.notes.first ?? "this node has no country borders for maps")
            }
            return Self.cacheableResponse(borders)
        }
        router.get("basemap/names.txt") { _, _ in
            Self.cacheableResponse(
                Array(try await self.atlas().names.utf8), type: "text/plain; charset=utf-8")
        }
        router.get("basemap/places") { request, _ in
            let atlas = try await self.atlas()
            let name = request.uri.queryParameters["name"].map(String.init) ?? ""
            return try Self.json(FoundPlaces(places: atlas.gazetteer.search(name), notes: atlas.notes))
        }
    }

    /// Warns if the coastlines are missing. Otherwise they are loaded when the first map asks for them.
    func checkMaps() async {
        guard !FileManager.default.isReadableFile(atPath: Coastline.defaultPath) else { return }
        do { _ = try await coastline() } catch { logger.warning("the web UI's maps are empty: \(error)") }
    }

    private func coastline() async throws -> Coastline {
        try await coast.value {
            try await self.node.peerQueries.blocking { try Coastline(path: Coastline.defaultPath) }
        }
    }

    /// Reports map data that cannot be read as 404, since it may not be installed.
    private static func withNotFoundErrors<T>(_ read: () async throws -> T) async throws -> T {
        do { return try await read() } catch { throw Problem(.notFound, "\(error)") }
    }

    /// Returns the nearby town for a job's default title, or nil if there is none or the location is unknown.
    func town(of request: MosaicRequest) async -> String? {
        guard request.title == nil, let (longitude, latitude) = RequestExtent(request).centre else {
            return nil
        }
        // The name is optional, so errors are ignored.
        return try? await atlas().gazetteer.town(longitude: longitude, latitude: latitude)?.name
    }

    private func atlas() async throws -> Atlas {
        try await places.value { try await self.node.peerQueries.blocking { Atlas() } }
    }

    private static func cacheableResponse(_ bytes: [UInt8], type: String = "application/octet-stream")
        -> Response
    {
        Response(
            status: .ok, headers: [.contentType: type, .cacheControl: cacheForOneDay],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}

/// The answer to a search of places.
private struct FoundPlaces: Encodable {
    let places: [Gazetteer.Place]
    /// Notices about map data that is missing from the search, and how to install it.
    let notes: [String]
}
