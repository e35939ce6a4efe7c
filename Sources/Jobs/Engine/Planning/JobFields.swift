package import Basics
import Blobs
package import Plans
package import Requests
package import Scenes
import Synchronization
import Vectors

/// Loads a request's fields, the features that zonal statistics are computed for, during planning.
package struct JobFields {
    private let request: MosaicRequest
    let file: FieldFile

    /// The maximum task size in pixels. A worker holds a whole task to measure fields that span blocks.
    static let maxTaskEdge = 1024

    /// Returns nil for a request without fields.
    ///
    /// - Throws: `EngineError` when they cannot be read.
    package init?(_ request: MosaicRequest, _ providers: SceneProviders) throws {
        guard let access = try providers.fields(of: request) else { return nil }
        self.request = request
        file = try Self.withErrorContext(request) {
            let columns = FieldColumns(request)
            var file = try FieldFile.read(access, columns, limit: providers.fieldLimit)
            if let inset = request.inset, inset > 0 { try file.inset(by: inset) }
            if let radius = request.radius { try file.drawCircles(radius: radius) }
            return file
        }
    }

    /// Returns the request with the fields' bounding box as its area, unless it has an area or a clip.
    ///
    /// - Throws: `EngineError` if the fields are outside all scenes.
    func placed(near scenes: [Scene], _ bands: Set<String>) throws -> MosaicRequest {
        guard request.area == nil, request.clip == nil else { return request }
        let near = try ScenePlacement.area(of: scenes, bands)
        var placed = request
        placed.area = try withErrorContext { try file.area(within: near) }
        guard placed.area != nil else { throw outside(near) }
        return placed
    }

    /// Widens the bounds to include the pixel under a point on their edge.
    func widened(_ bounds: Bounds?, _ placements: [Placement]) -> Bounds? {
        guard request.area == nil, request.clip == nil else { return bounds }
        let pixel = request.resolution ?? placements.map { max($0.pixelWidth, $0.pixelHeight) }.max() ?? 0
        // Grids ignore an overlap of under a thousandth of a pixel, which may hold a whole small plot.
        let margin = file.hasPoints ? pixel : 0.000_999 * pixel
        return bounds?.widened(x: margin, y: margin)
    }

    /// Returns the tables of the fields, with their outlines in pixels of the job grid.
    ///
    /// - Parameters:
    ///   - zones: the zones in which the fields are measured, if the grid is only for display.
    ///   - notes: further messages about how the fields are measured.
    package func tables(on grid: Grid, zones: [FieldZone] = [], notes: [String] = []) throws -> PlannedTables
    {
        var outlines = try withErrorContext { try file.outlines(on: grid, dot: zones.isEmpty ? nil : 0.1) }
        outlines.notes += notes
        let kind: PlannedTables.Kind = request.pixels == true ? .pixels : .statistics
        let measured = zones.isEmpty ? nil : Set(zones.flatMap(\.rows))
        let unseen = outlines.names.indices.filter {
            outlines.areas[$0] > 0 && !(measured?.contains($0) ?? !outlines.window(of: $0).isEmpty)
        }
        // A statistics table needs no warning, because its rows show which fields have no scene.
        if kind == .pixels, !unseen.isEmpty {
            outlines.warnings.append(
                "\(unseen.count) of \(outlines.count) fields \(unseen.count == 1 ? "lies" : "lie") "
                    + "outside all scenes, so the table has no rows for: "
                    + FieldFile.abbreviatedList(unseen.map { outlines.names[$0] }))
        }
        return PlannedTables(kind, of: outlines, zones: zones)
    }

    /// Returns whether a table measures each field on the grid of its own scenes, and not on a mosaic's.
    package func needsZones(on scenes: [Scene], _ bands: Set<String>) throws -> Bool {
        try FieldZoning.isNeeded(for: request, scenes, bands)
    }

    /// Returns the bounding box of the fields within `whole`.
    ///
    /// - Throws: `EngineError` if no field is inside `whole`.
    func area(within whole: Area) throws -> Area {
        guard let area = try withErrorContext({ try file.area(within: whole) }) else {
            throw EngineError("\(Self.errorPrefix(of: request)): they are outside \(whole.sentence)")
        }
        return area
    }

    /// Returns the error for fields that are all outside the scenes.
    func outside(_ scenes: Area) -> EngineError {
        let whole = Area(west: -180, south: -90, east: 180, north: 90)
        guard let area = try? file.area(within: whole) else {
            return EngineError(
                "\(Self.errorPrefix(of: request)): their coordinates are out of range; check their CRS")
        }
        let swapped = Area(west: area.south, south: area.west, east: area.north, north: area.east)
        let isSwapped =
            swapped.west <= scenes.unwrappedEast && scenes.west <= swapped.east
            && swapped.south <= scenes.north
            && scenes.south <= swapped.north
        return EngineError(
            "\(Self.errorPrefix(of: request)): they are in \(area.sentence), outside all scenes "
                + "(\(scenes.sentence)); "
                + (isSwapped
                    ? "latitude and longitude are swapped: write longitude first"
                    : "check the CRS of the fields, or add scenes"))
    }

    private static func errorPrefix(of request: MosaicRequest) -> String {
        "cannot use the fields \((request.withoutFieldText.fields ?? "").onOneLine)"
    }

    /// Runs `body`, and adds the name of the fields file to any error that it throws.
    func withErrorContext<T>(_ body: () throws -> T) throws -> T { try Self.withErrorContext(request, body) }

    private static func withErrorContext<T>(_ request: MosaicRequest, _ body: () throws -> T) throws -> T {
        do {
            return try body()
        } catch let error as RasterError {
            throw EngineError("\(errorPrefix(of: request)): \(error)")
        }
    }
}

/// Hashes the outlines of the fields in each task, as a part of the task's cache key.
final class FieldDigests: Sendable {
    private let fields: FieldOutlines
    private let digests: [ContentHash]
    /// Caches the key text by task window, because all periods share the same windows.
    private let known = Mutex<[PixelWindow: String]>([:])

    /// The kind of result and its format version.
    private let kind: String

    /// Returns the digests of each zone, or none if the plan makes no tables.
    static func all(of plan: MosaicPlan) -> [FieldDigests] {
        guard case .tables(let tables, _) = plan.result else { return [] }
        return tables.fieldsByZone.map { FieldDigests($0, for: tables.kind) }
    }

    private init(_ fields: FieldOutlines, for tableKind: PlannedTables.Kind) {
        kind =
            switch tableKind {
            case .pixels: "pixels 1"
            case .statistics, .areaSums: fields.isCropped ? "fields 4" : "fields 3"
            }
        self.fields = fields
        digests = (0..<fields.count).map {
            let isTiny =
                FieldOutlines.minCoverage(ofArea: fields.areas[$0]) < FieldOutlines.defaultMinCoverage
            return ContentHash(of: Array(fields.packed($0)) + (isTiny ? [0] : []))
        }
    }

    func text(in window: PixelWindow) -> String {
        if let text = known.withLock({ $0[window] }) { return text }
        // A task formats the rows of the fields that are wholly inside it.
        let bytes = fields.fields(in: window).flatMap { field -> [UInt8] in
            digests[field].bytes + [window.contains(fields.window(of: field)) ? 1 : 0]
        }
        let text = "\(kind) \(ContentHash(of: bytes))"
        known.withLock { $0[window] = text }
        return text
    }
}
