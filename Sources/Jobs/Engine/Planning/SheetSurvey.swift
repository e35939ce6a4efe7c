public import Basics
import Blobs
import Foundation
import Plans
import Projection
public import Requests
public import Scenes

/// Fixes the grid and the periods of a job with too many scenes for one plan, and finds a sample of its
/// scenes. The number of its searches depends only on the number of periods (ChildJobs.md, Sheets that
/// search).
public struct SheetSurvey: Sendable {
    /// The side of the window that is planned as a sample, in pixels.
    private static let sampleSide = 1024

    /// The request with fixed dates, and with the scenes of the sample.
    public let request: MosaicRequest
    /// The grid of the whole mosaic.
    public let grid: Grid
    public let sceneCount: Int
    let isCountReported: Bool
    /// The area that one search for the whole job would cover.
    let area: Area
    let clip: String?
    let window: PixelWindow
    /// See `PeriodCensus.times`.
    let times: [Double]

    /// The scope with which `request` is planned.
    public var scope: PlanScope { .sample(of: grid, area, window) }

    /// - Parameter now: ends the dates if they are open, in seconds since 1970.
    /// - Throws: `RequestError` if the request leaves something to its scenes that all sheets must share; the
    ///   errors of `find`.
    public init(
        _ submitted: MosaicRequest, _ excess: TooManyScenes, providers: SceneProviders, now: Double,
        find: SceneSearching
    ) throws {
        guard try OutputLayer.resolve(submitted).allSatisfy(\.areaStatistics.isEmpty) else {
            throw RequestError(
                "the search finds \(excess.count) scenes, which is too many for an area statistic; "
                    + "submit the "
                    + "composite first, then take the statistic in a second job that has job:ID as its scene")
        }
        var request = submitted
        let area = try request.searchedArea(providers).parts[0]
        let dates =
            (excess.dates?.start ?? 0)...max(excess.dates?.start ?? 0, excess.dates?.end ?? now.rounded())
        request.search?.datetime =
            excess.dates?.end == nil ? DateRange(from: dates.lowerBound, to: dates.upperBound) : excess.dates
        func scenes(_ scope: SceneQuery.Scope, in area: Area, _ gap: DateRange? = nil) throws -> [FoundScene]
        {
            var part = request
            part.search?.scope = scope
            if let gap { part.search?.datetime = gap }
            return try find(part, area, request.neededBands()).request.found ?? []
        }
        let first = try scenes(.sample, in: area)
        try Self.check(request, excess, area, like: first.first)
        (grid, clip) = try Self.grid(of: request, area, providers)
        guard let (central, pixel) = try Self.mostCentral(first, on: grid) else {
            throw RequestError(
                "none of the \(excess.count) items of the search is usable" + FormulaNames.inspectHint)
        }
        let point = try Area(covering: grid.bounds(of: pixel.padded(by: 1)), in: grid.crs)
        var sample = try scenes(.part, in: point)
        if !sample.contains(where: { $0.id == central.id }) { sample.append(central) }
        var census = try PeriodCensus(of: request, within: dates, known: sample)
        while let gap = census.gap { census.take(try scenes(.sample, in: area, gap)) }
        request.found = sample + census.witnesses
        self.request = request
        self.area = area
        sceneCount = excess.count
        isCountReported = excess.isReported == true
        times = census.times
        window = PixelWindow(
            x: max(0, min(pixel.x - Self.sampleSide / 2, grid.columns - Self.sampleSide)),
            y: max(0, min(pixel.y - Self.sampleSide / 2, grid.rows - Self.sampleSide)),
            width: Self.sampleSide,
            height: Self.sampleSide
        ).intersection(grid.window)
    }

    /// Names all changes that the request needs, with values that suit its area and scenes.
    private static func check(
        _ request: MosaicRequest, _ excess: TooManyScenes, _ area: Area, like scene: FoundScene?
    ) throws {
        guard !request.makesTables else {
            throw RequestError(
                "\(excess.finding), and tables cannot be split into sheets; split the job by area or dates")
        }
        let metres = scene?.sensor == .sentinel2 ? 10.0 : 30
        let inDegrees = try request.crs.map { try CoordinateSystem(text: $0).isGeographic } ?? false
        let hasWindows = try request.timeline().view.hasWindows
        let changes: [(isNeeded: Bool, text: String)] = [
            (request.like == nil && request.crs == nil, "add a CRS, such as `crs=\(proposedCRS(for: area))`"),
            (
                request.like == nil && request.resolution == nil,
                "add a pixel size, such as `resolution=\(inDegrees ? "\(metres / 1e5)" : "\(Int(metres))")`"
            ),
            (excess.dates?.start == nil, "give `datetime` a start"),
            (request.each == .date, "use calendar periods, such as `each=10-days`"),
            (
                request.step == .date || hasWindows && request.each != nil && request.timeRules.steps == nil,
                "resample to calendar periods, such as `step=10-days`"
            ),
            (request.provenance, "leave out `provenance`"),
            (!request.scenes.isEmpty || request.items != nil, "name no scenes beside the search"),
        ]
        let needed = changes.filter(\.isNeeded).map(\.text)
        guard needed.isEmpty else {
            throw RequestError(
                "\(excess.finding); to have it planned sheet by sheet, " + needed.joined(separator: ", and "))
        }
    }

    /// Returns the UTM zone of a narrow area, and otherwise an equal-area CRS for Europe or for the world.
    private static func proposedCRS(for area: Area) -> String {
        guard area.unwrappedEast - area.west > 12 else {
            let longitude = ((area.west + area.unwrappedEast) / 2).remainder(dividingBy: 360)
            return CRS.utm(longitude: longitude, latitude: (area.south + area.north) / 2).name
        }
        if area.crossesAntimeridian {
            // Both are centred on the Pacific. GDAL 3.6 can write Mercator to a GeoTIFF, but not Equal Earth.
            let check: Void? = try? CoordinateSystem.checkOutputs(in: CoordinateSystem(text: "EPSG:8859").crs)
            return check == nil ? "EPSG:3832" : "EPSG:8859"
        }
        return area.west >= -36 && area.east <= 45 && area.south >= 24 ? "EPSG:3035" : "EPSG:6933"
    }

    /// Returns the grid that one plan has if its scenes cover the area, and the GeoJSON of the clip.
    private static func grid(of request: MosaicRequest, _ degrees: Area, _ providers: SceneProviders) throws
        -> (Grid, String?)
    {
        let like = try SceneResolver(request: request, providers: providers).likeGrid()
        var request = request
        request.area = try like.map { try Area(covering: $0.bounds, in: $0.crs) } ?? request.area
        let area = try JobArea(request, clip: providers.clip(of: request)) { degrees }
        if let like { return (try area.cut(like), area.clip?.text) }
        let crs = try CoordinateSystem(text: request.crs ?? "").crs
        try CoordinateSystem.checkOutputs(in: crs)
        try ScenePlacement.checkAntimeridian(of: crs, degrees, [], [])
        let size = request.resolution ?? 0
        let pixels = Grid(
            crs: crs, originX: 0, originY: 0, pixelWidth: size, pixelHeight: size, columns: 1, rows: 1)
        let extent = try degrees.bounds(in: crs).widened(x: size, y: size)
        let all = [Placement(extent: extent, finest: pixels, pixelWidth: size, pixelHeight: size)]
        let uncut = try Planner.grid(
            request: request, crs: crs, placements: all, area: area.bounds(in: crs, all))
        return (try area.cut(uncut), area.clip?.text)
    }

    /// Returns the scene that is nearest to the centre of the grid, and the pixel that is nearest to its own.
    private static func mostCentral(_ scenes: [FoundScene], on grid: Grid) throws -> (
        FoundScene, PixelWindow
    )? {
        let transform = try CoordinateTransform(from: .wgs84, to: grid.crs)
        let middle = grid.bounds.centre
        let centres = scenes.map { scene -> (scene: FoundScene, x: Double, y: Double) in
            let ring = scene.footprint?.rings.first ?? []
            let points = stride(from: 0, to: ring.count - 1, by: 2).compactMap {
                transform.point(x: ring[$0], y: ring[$0 + 1], on: grid)
            }
            guard !points.isEmpty else { return (scene, middle.x, middle.y) }
            let count = Double(points.count)
            return (scene, points.reduce(0) { $0 + $1.x } / count, points.reduce(0) { $0 + $1.y } / count)
        }
        func distance(_ x: Double, _ y: Double) -> Double { abs(x - middle.x) + abs(y - middle.y) }
        guard let best = centres.min(by: { distance($0.x, $0.y) < distance($1.x, $1.y) }) else { return nil }
        let column = max(0, min(Double(grid.columns - 1), (best.x - grid.originX) / grid.pixelWidth))
        let row = max(0, min(Double(grid.rows - 1), (grid.originY - best.y) / grid.pixelHeight))
        return (best.scene, PixelWindow(x: Int(column), y: Int(row), width: 1, height: 1))
    }
}

extension SheetSurvey {
    /// A search is meant to return at most this many scenes.
    private static let scenesPerSearch = 4000
    private static let daysPerSearch = 0.125...32.0

    /// Returns a hash of all scenes of the job. It searches a few days at a time, so that it needs memory
    /// only for one number per scene.
    package func hashOfScenes(find: SceneSearching) throws -> UInt64 {
        guard var start = request.search?.datetime?.start, let end = request.search?.datetime?.end else {
            preconditionFailure("a survey has fixed dates")
        }
        var part = request
        part.found = nil
        part.search?.scope = .part
        let (timeline, bands) = (try request.timeline(), try request.neededBands())
        // A scene that covers a period is found by several searches.
        var hashes: Set<UInt64> = []
        var days = 1.0
        repeat {
            let next = min(end, start + days * 86_400)
            part.search?.datetime = DateRange(from: start, to: next)
            let found = try find(part, area, bands).request.found ?? []
            hashes.formUnion(
                try found.filter { $0.acquired.map(timeline.needs) != false }.map { try $0.contentHash() })
            if found.count > Self.scenesPerSearch { days = max(days / 2, Self.daysPerSearch.lowerBound) }
            if found.count < Self.scenesPerSearch / 2 { days = min(days * 2, Self.daysPerSearch.upperBound) }
            start = next
        } while start < end
        return hashes.reduce(0, &+)
    }
}

extension FoundScene {
    /// Returns a hash of all fields that planning reads, without signatures.
    package func contentHash() throws -> UInt64 {
        var item = self
        (item.warnings, item.nodes) = (nil, nil)
        for (name, band) in bands { item.bands[name]?.href = SourceFile(address: band.href).address }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return ContentHash(of: Array(try encoder.encode(item))).bytes.prefix(8).reduce(0) {
            $0 << 8 | UInt64($1)
        }
    }
}
