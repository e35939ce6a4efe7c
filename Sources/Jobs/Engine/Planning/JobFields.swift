import Blobs
import Mosaic
import Raster
import Scenes
import Synchronization
import Vectors

/// The fields of a request while it is planned.
struct JobFields {
    private let request: MosaicRequest
    let file: FieldFile

    /// Side of a task at most: a worker holds a task's pixels to measure fields across its blocks.
    static let largestEdge = 1024

    /// nil for a request without fields.
    ///
    /// - Throws: `EngineError` when they cannot be read.
    init?(_ request: MosaicRequest, _ owners: SceneOwners) throws {
        guard let access = try owners.fields(of: request) else { return nil }
        self.request = request
        file = try Self.naming(request) {
            let columns = FieldColumns(request)
            var file = try FieldFile.read(access, columns, limit: owners.fieldLimit)
            if let inset = request.inset, inset > 0 { try file.inset(by: inset) }
            if let radius = request.radius { try file.drawCircles(radius: radius) }
            return file
        }
    }

    /// The request, with the area around the fields where it has none of its own.
    ///
    /// - Throws: `EngineError` when they lie elsewhere than the scenes.
    func placed(near scenes: [Scene], _ bands: Set<String>) throws -> MosaicRequest {
        guard request.area == nil, request.clip == nil else { return request }
        let near = try ScenePlacement.area(of: scenes, bands)
        var placed = request
        placed.area = try naming { try file.area(within: near) }
        guard placed.area != nil else { throw outside(near) }
        return placed
    }

    /// The area of a grid, with room for the pixel under a point at its edge.
    func widened(_ bounds: Bounds?, _ placements: [Placement]) -> Bounds? {
        guard request.area == nil, request.clip == nil else { return bounds }
        let pixel = request.resolution ?? placements.map { max($0.pixelWidth, $0.pixelHeight) }.max() ?? 0
        // A grid leaves out the last thousandth of a pixel, where a whole plot may lie.
        let room = file.hasPoints ? pixel : 0.000_999 * pixel
        return bounds?.widened(x: room, y: room)
    }

    /// The fields in pixels of the job grid.
    ///
    /// - Parameter zones: where the grid is no more than a map of these.
    func outlines(on grid: Grid, zones: [FieldZone]? = nil) throws -> FieldOutlines {
        var outlines = try naming { try file.outlines(on: grid, dot: zones == nil ? nil : 0.1) }
        outlines.listsPixels = request.pixels == true
        let measured = zones.map { Set($0.flatMap(\.rows)) }
        let lost = outlines.names.indices.filter {
            outlines.areas[$0] > 0 && !(measured?.contains($0) ?? !outlines.window(of: $0).isEmpty)
        }
        // In a table of statistics their rows say so.
        if outlines.listsPixels, !lost.isEmpty {
            outlines.warnings.append(
                "\(lost.count) of \(outlines.count) fields \(lost.count == 1 ? "lies" : "lie") outside "
                    + "all scenes, without a row: "
                    + FieldFile.some(lost.map { outlines.names[$0] }))
        }
        return outlines
    }

    /// The area around the fields.
    ///
    /// - Throws: `EngineError` when none lies in `whole`.
    func area(within whole: Area) throws -> Area {
        guard let area = try naming({ try file.area(within: whole) }) else {
            throw EngineError("\(Self.start(of: request)): they are outside \(whole.sentence)")
        }
        return area
    }

    /// What to say when no field lies in the area of the scenes.
    func outside(_ scenes: Area) -> EngineError {
        let whole = Area(west: -180, south: -90, east: 180, north: 90)
        guard let area = try? file.area(within: whole) else {
            return EngineError(
                "\(Self.start(of: request)): they are not on the Earth; check their coordinate system")
        }
        let swapped = Area(west: area.south, south: area.west, east: area.north, north: area.east)
        let isSwapped =
            swapped.west <= scenes.unwrappedEast && scenes.west <= swapped.east
            && swapped.south <= scenes.north
            && scenes.south <= swapped.north
        return EngineError(
            "\(Self.start(of: request)): they lie in \(area.sentence), outside all scenes "
                + "(\(scenes.sentence)); "
                + (isSwapped
                    ? "latitude and longitude are swapped: write longitude first"
                    : "check the coordinate system of the fields, or add scenes"))
    }

    private static func start(of request: MosaicRequest) -> String {
        "cannot use the fields \((request.withoutFieldText.fields ?? "").onOneLine)"
    }

    /// Runs `body` and names the file of fields in what it throws.
    func naming<T>(_ body: () throws -> T) throws -> T { try Self.naming(request, body) }

    private static func naming<T>(_ request: MosaicRequest, _ body: () throws -> T) throws -> T {
        do {
            return try body()
        } catch let error as RasterError {
            throw EngineError("\(start(of: request)): \(error)")
        }
    }
}

/// What decides the bytes of tasks that measure fields, for their keys: the outlines of the fields in each.
final class FieldDigests: Sendable {
    private let fields: FieldOutlines
    private let digests: [ContentHash]
    /// By the task's window: the tasks of all periods have the same ones.
    private let known = Mutex<[PixelWindow: String]>([:])

    /// What is made of them.
    private var kind: String { fields.listsPixels ? "pixels 1" : fields.isCropped ? "fields 4" : "fields 3" }

    init(_ fields: FieldOutlines) {
        self.fields = fields
        digests = (0..<fields.count).map {
            let isTiny = FieldOutlines.leastShare(ofArea: fields.areas[$0]) < FieldOutlines.usualLeastShare
            return ContentHash(of: Array(fields.packed($0)) + (isTiny ? [0] : []))
        }
    }

    func text(in window: PixelWindow) -> String {
        if let text = known.withLock({ $0[window] }) { return text }
        // A task formats the rows of the fields that are wholly inside it.
        let own = fields.fields(in: window).flatMap { field -> [UInt8] in
            digests[field].bytes + [window.contains(fields.window(of: field)) ? 1 : 0]
        }
        let text = "\(kind) \(ContentHash(of: own))"
        known.withLock { $0[window] = text }
        return text
    }
}
