public import Basics
import Formats
import Foundation
public import Plans
import Projection
import Render
public import Requests
public import Scenes
import Writers

/// Renders a true-colour preview of a few scenes in Web Mercator, as a background for the web map.
public enum Backdrop {
    /// The maximum length of the image's longer side, in pixels.
    private static let maxSide = 1024.0
    /// The smallest pixel size in Web Mercator metres. Smaller pixels would show no more detail.
    private static let minPixelSize = 4.0
    /// These limits keep rendering fast, because a user is waiting.
    private static let maxScenes = 8
    private static let maxBytes = 256 << 20

    /// Returns the request for an unmasked preview of another request's scenes and area.
    ///
    /// - Throws: `RequestError` if the area is missing or outside Web Mercator, or there are too many scenes.
    public static func request(like other: MosaicRequest) throws -> MosaicRequest {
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
    public static func request(below job: JobContent, in area: Area) throws -> MosaicRequest {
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

    /// - Throws: `EngineError` if too much data would be read; `RasterError` if a scene is unreadable.
    public static func png(_ plan: MosaicPlan, of request: MosaicRequest, from sources: PlanSources) throws
        -> [UInt8]
    {
        guard
            JobEstimate(RenderPlan(request: request, plan: plan, fingerprint: ""), threads: 1).bytesToRead
                <= maxBytes
        else {
            throw EngineError("the scenes are too large for an image of this area; choose a smaller area")
        }
        let columns = plan.grid.columns
        let rows = plan.grid.rows
        let edge = Grid.blockEdge
        let renderer = try PaletteRenderer(plan: plan, cache: BlockCache(limit: 64 << 20), sources: sources)
        let count = columns * rows
        let colours = UnsafeMutablePointer<UInt8>.allocate(capacity: 3 * count)
        defer { colours.deallocate() }
        for top in stride(from: 0, to: rows, by: edge) {
            try renderer.strip(top / edge, into: colours + 3 * columns * top)
        }
        var planes = [UInt8](repeating: 0, count: 4 * count)
        for pixel in 0..<count {
            let (red, green, blue) = (colours[3 * pixel], colours[3 * pixel + 1], colours[3 * pixel + 2])
            planes[pixel] = red
            planes[count + pixel] = green
            planes[2 * count + pixel] = blue
            planes[3 * count + pixel] = red | green | blue == 0 ? 0 : 255
        }
        return try SmallImage.png(columns: columns, rows: rows, planes: planes)
    }
}
