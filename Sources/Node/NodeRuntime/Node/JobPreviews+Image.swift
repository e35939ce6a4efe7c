public import Basics
import Engine
import Foundation
public import NodeState
import NodeWork
import Plans
import Previews
import Projection
public import Requests
import Threads

/// Renders preview images of scenes, which maps show as a background.
extension JobPreviews {
    /// Returns a PNG of a request's scenes in its area.
    ///
    /// - Throws: `RequestError`, or an error about a scene.
    public func image(of inputs: MosaicRequest) async throws -> [UInt8] {
        try await render(SceneImage.request(like: inputs))
    }

    /// Returns a background image (PNG) for the map of a job's result, or nil if the job has no plan yet.
    public func backdrop(of job: JobView, in area: Area) async throws -> [UInt8]? {
        guard let content = try await node.plans.content(of: job) else { return nil }
        return try await render(SceneImage.request(below: content, in: area))
    }

    private func render(_ wanted: MosaicRequest) async throws -> [UInt8] {
        // The image is the whole grid of the request.
        var view = PreviewView()
        view.wantsValues = true
        return try await preview(of: wanted, in: view) { _, content in
            if case .raster(_, let png) = content { png } else { [] }
        }
    }
}

/// Makes the requests for true-colour images of a few scenes in Web Mercator.
private enum SceneImage {
    /// The maximum length of the image's longer side, in pixels.
    private static let maxSide = 1024.0
    /// The smallest pixel size in Web Mercator metres. Smaller pixels would show no more detail.
    private static let minPixelSize = 4.0
    /// This limit keeps rendering fast, because a user is waiting.
    private static let maxScenes = 8

    /// Returns the request for an unmasked preview of another request's scenes and area.
    ///
    /// - Throws: `RequestError` if the area is missing or outside Web Mercator, or there are too many scenes.
    static func request(like other: MosaicRequest) throws -> MosaicRequest {
        guard let area = other.area, !area.crossesAntimeridian, area.south >= -85, area.north <= 85,
            !other.hasPendingSearch,
            other.scenes.count + (other.found?.count ?? 0) <= maxScenes
        else {
            throw RequestError(
                "an image needs a `bbox` that does not cross the 180° meridian and is within 85° of the "
                    + "equator, and at most \(maxScenes) scenes in `scenes` or `found`"
            )
        }
        try area.validate()
        var request = MosaicRequest()
        request.scenes = other.scenes
        request.search = other.search
        request.found = other.found
        request.product = other.product
        request.bands = other.bands
        request.offset = other.offset
        request.indices = [OutputLayer.trueColour]
        request.mask = .none
        request.averaging = .overviews
        let heights = [area.south, area.north].map { asinh(tan($0 * .pi / 180)) }
        let span = max((area.east - area.west) * .pi / 180, heights[1] - heights[0]) * 6_378_137
        request.area = area
        request.crs = "EPSG:3857"
        request.resolution = max(minPixelSize, span / maxSide)
        return request
    }

    /// Returns the request for the background of a job's result: the median of its newest clear scenes.
    ///
    /// - Throws: `RequestError` where no scene of it lies in the area.
    static func request(below job: JobContent, in area: Area) throws -> MosaicRequest {
        var bare = job.request
        bare.scenes = []
        bare.search = nil
        bare.found = nil
        bare.area = area
        var request = try request(like: bare)
        let bounds = try area.bounds(in: job.plan.grid.crs)
        let near = zip(job.plan.scenes, job.plan.extents).filter { $1.intersects(bounds) }.map(\.0)
        guard !near.isEmpty, job.plan.hasScenes else {
            throw RequestError("no scene of the job covers this area")
        }
        let limit = max(30, near.compactMap(\.cloudCover).min() ?? 0)
        let chosen = near.filter { $0.cloudCover ?? 0 <= limit }.sorted {
            $0.acquired ?? 0 < $1.acquired ?? 0
        }.suffix(maxScenes)
        (request.scenes, request.search, request.months) = (
            job.request.scenes, job.request.search, job.request.months
        )
        let times = chosen.compactMap(\.acquired)
        if let first = times.first, let last = times.last {
            request.datetime = DateRange(from: first.rounded(.down), to: last)
        }
        // The search is repeated, because the job's search results list only the bands that it used.
        request.search?.datetime = request.datetime
        request.search?.limit = maxScenes
        request.mask = .automatic
        request.select = .median
        return request
    }
}
