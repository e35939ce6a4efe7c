public import Basics
import Projection
public import Requests
public import Scenes
import Vectors

/// A request together with the results of its catalogue search for scenes.
public struct SearchedRequest: Codable, Sendable {
    /// The request including the scenes found. A job plans with, stores and shows this version.
    public var request: MosaicRequest
    /// Messages for the user about the search results.
    public var notes: [String]
    /// The error of a catalogue whose scenes are missing, if the search has several.
    public var failure: String?
    /// Is true if a catalogue has reported more items for a sheet than it has returned.
    public var isShort: Bool?

    /// A request with its scenes.
    public init(_ request: MosaicRequest, notes: [String] = [], failure: String? = nil) {
        self.failure = failure
        self.request = request
        self.notes = notes
    }
}

/// A transient catalogue error, after which the search can be retried.
public struct TransientSearchError: Error, CustomStringConvertible {
    public let description: String

    /// Creates the error from its message.
    public init(_ description: String) { self.description = description }
}

/// Searches a catalogue for a request's scenes, given the area and bands. It may block on the network.
public typealias SceneSearching = @Sendable (MosaicRequest, Area, Set<String>) throws -> SearchedRequest

extension MosaicRequest {
    /// Whether the request has a catalogue search that has not run yet.
    public var hasPendingSearch: Bool { search != nil && found == nil }

    /// Runs the pending search, if any, and returns the request with the scenes found.
    ///
    /// - Parameter area: where to look, from `searchedArea`.
    /// - Throws: an error when `search` finds nothing.
    public func searched(by search: SceneSearching, in area: SearchedArea) throws -> SearchedRequest {
        guard hasPendingSearch else { return SearchedRequest(self) }
        let bands = try neededBands()
        return try area.search(for: self) { try search($0, $1, bands) }
    }

    /// Returns the area to search: the bounding box of the part of the requested area inside the clip.
    ///
    /// - Parameter providers: locates the clip and the fields. The fields are used if there is no other area.
    /// - Throws: `EngineError` if the clip cannot be read or excludes the whole area.
    public func searchedArea(_ providers: SceneProviders) throws -> SearchedArea {
        try PlanningAttempts.retryUntilStable(key: \.self) { try readArea(providers) }
    }

    private func readArea(_ providers: SceneProviders) throws -> SearchedArea {
        let like = try SceneResolver(request: self, providers: providers).likeGrid()
        let area = try like.map { try Area(covering: $0.bounds, in: $0.crs) } ?? area
        let whole = area ?? Area(west: -180, south: -90, east: 180, north: 90)
        if area == nil, clip == nil, let fields = try JobFields(self, providers) {
            let boxes = try fields.withErrorContext {
                try fields.file.bounds(of: fields.file.names.indices, in: .wgs84)
            }
            return SearchedArea(try fields.area(within: whole), around: boxes.compactMap(\.self))
        }
        guard let clip, let file = try providers.clip(of: self) else { return SearchedArea(whole) }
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
