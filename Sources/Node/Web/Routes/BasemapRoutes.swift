import Foundation
import Gazetteer
import HTTPTypes
import Hummingbird
import Logging
import Mosaic
import NodeRuntime
import Raster
import Scenes

// What tells the readers of maps where they are, without another server: coasts, borders, names, and a search
// of places. For the pages of the web UI only; their form may change with these.

extension WebServer {
    func addBasemapRoutes(to router: Router<BasicRequestContext>) {
        router.get("basemap/world.svg") { _, _ in
            let picture = try await Self.installed { try await self.coastline().picture }
            return Self.lasting(Array(picture.utf8), type: "image/svg+xml")
        }
        router.get("basemap/coast.bin") { _, _ in
            Self.lasting(try await Self.installed { try await self.coastline().bytes })
        }
        router.get("basemap/coast-fine.bin") { _, _ in
            let bytes = try await Self.installed {
                try await self.fineCoast.value {
                    try await self.node.questions.blocking { try Coastline(path: Coastline.finePath).bytes }
                }
            }
            return Self.lasting(bytes)
        }
        router.get("basemap/borders.bin") { _, _ in
            let atlas = try await self.atlas()
            guard let borders = atlas.borders else {
                throw Problem(.notFound, atlas.notes.first ?? "this node has no borders for maps")
            }
            return Self.lasting(borders)
        }
        router.get("basemap/names.txt") { _, _ in
            Self.lasting(Array(try await self.atlas().names.utf8), type: "text/plain; charset=utf-8")
        }
        router.get("basemap/places") { request, _ in
            let atlas = try await self.atlas()
            let name = request.uri.queryParameters["name"].map(String.init) ?? ""
            return try Self.json(FoundPlaces(places: atlas.gazetteer.search(name), notes: atlas.notes))
        }
    }

    /// Has the coasts ready before a reader asks: they are what a map shows first.
    func prepareMaps() async {
        do { _ = try await coastline() } catch { logger.warning("the web UI's maps are empty: \(error)") }
    }

    private func coastline() async throws -> WorldCoast {
        try await coast.value {
            WorldCoast(try await self.node.questions.blocking { try Coastline(path: Coastline.usualPath) })
        }
    }

    /// What is not installed is not there.
    private static func installed<T>(_ read: () async throws -> T) async throws -> T {
        do { return try await read() } catch { throw Problem(.notFound, "\(error)") }
    }

    /// The town that a job without a title is named after; nil where none is near, or its place is not known.
    func town(of request: MosaicRequest) async -> String? {
        guard request.title == nil, let (longitude, latitude) = RequestSubject(request).middle else {
            return nil
        }
        // A job needs no name.
        return try? await atlas().gazetteer.town(longitude: longitude, latitude: latitude)?.name
    }

    private func atlas() async throws -> Atlas {
        try await places.value { try await self.node.questions.blocking { Atlas() } }
    }

    private static func lasting(_ bytes: [UInt8], type: String = "application/octet-stream") -> Response {
        Response(
            status: .ok, headers: [.contentType: type, .cacheControl: aDay],
            body: ResponseBody(byteBuffer: ByteBuffer(bytes: bytes)))
    }
}

/// The coasts of the whole world as pages want them.
struct WorldCoast: Sendable {
    let bytes: [UInt8]
    let picture: String

    init(_ coast: Coastline) { (bytes, picture) = (coast.bytes, WorldPicture(coast).text) }
}

/// The answer to a search of places.
private struct FoundPlaces: Encodable {
    let places: [Gazetteer.Place]
    /// What is not searched, and what to install.
    let notes: [String]
}
