public import Mosaic
import Raster
public import Scenes
import Vectors

/// A request whose scenes were looked for.
public struct SettledRequest: Codable, Sendable {
    /// With the scenes that were found: what a job plans with, keeps and shows.
    public var request: MosaicRequest
    /// What the user should know of them, in sentences.
    public var notes: [String]

    /// A request with its scenes.
    public init(_ request: MosaicRequest, notes: [String] = []) {
        (self.request, self.notes) = (request, notes)
    }
}

/// A catalogue does not answer now and may do so soon.
public struct SearchDelay: Error, CustomStringConvertible {
    public let description: String

    /// A delay with its reason as a sentence.
    public init(_ description: String) { self.description = description }
}

/// Looks for the scenes of requests that have a search. May wait for the network.
public typealias SceneSearching = @Sendable (MosaicRequest, Area, Set<String>) throws -> SettledRequest

extension MosaicRequest {
    /// Whether somebody has to look for scenes.
    public var wantsSearch: Bool { search != nil && found == nil }

    /// The request with its scenes, looked for by `search`.
    ///
    /// - Parameter area: where to look, from `searchedArea`.
    /// - Throws: a sentence when `search` finds nothing.
    public func settled(by search: SceneSearching, in area: SearchedArea) throws -> SettledRequest {
        guard wantsSearch else { return SettledRequest(self) }
        let bands = try neededBands()
        return try area.search(for: self) { try search($0, $1, bands) }
    }

    /// The area in which scenes are looked for: the rectangle around what the clip leaves of the one asked
    /// for.
    ///
    /// - Parameter owners: of the clip, and of the fields, which count where nothing else gives an area.
    /// - Throws: `EngineError` when the clip cannot be read, or leaves nothing.
    public func searchedArea(_ owners: SceneOwners) throws -> SearchedArea {
        try PlanningAttempts.settled(key: \.self) { try readArea(owners) }
    }

    private func readArea(_ owners: SceneOwners) throws -> SearchedArea {
        let like = try SceneResolver(request: self, owners: owners).likeGrid()
        let area = try like.map { try Area(covering: $0.bounds, in: $0.crs) } ?? area
        let whole = area ?? Area(west: -180, south: -90, east: 180, north: 90)
        if area == nil, clip == nil, let fields = try JobFields(self, owners) {
            let boxes = try fields.naming {
                try fields.file.bounds(of: fields.file.names.indices, in: .wgs84)
            }
            return SearchedArea(try fields.area(within: whole), around: boxes.compactMap(\.self))
        }
        guard let clip, let file = try owners.clip(of: self) else { return SearchedArea(whole) }
        do {
            guard let area = try Clip.read(file, near: whole).area(within: whole) else {
                throw EngineError("cannot use the clip \(clip.onOneLine): it is outside \(whole.sentence)")
            }
            return SearchedArea(area)
        } catch let error as RasterError {
            throw EngineError("cannot use the clip \(clip.onOneLine): \(error)")
        }
    }
}
