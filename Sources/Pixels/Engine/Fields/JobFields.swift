import Blobs
import Mosaic
import Raster
import Scenes
import Vectors

/// The fields of a request while it is planned.
struct JobFields {
    /// The request, with the area around the fields where it has none of its own.
    let request: MosaicRequest
    private let file: FieldFile

    /// Side of a task at most: a worker holds a task's pixels to measure fields across its blocks.
    static let largestEdge = 1024

    /// nil for a request without fields.
    ///
    /// - Throws: `EngineError` when they cannot be read, or lie elsewhere.
    init?(
        _ request: MosaicRequest, _ owners: SceneOwners, _ scenes: [Scene], _ bands: Set<String>
    ) throws {
        guard let access = try owners.fields(of: request) else { return nil }
        let file = try Self.naming(request) {
            try FieldFile.read(access, FieldColumns(id: request.fieldID), limit: owners.fieldLimit)
        }
        self.file = file
        guard request.area == nil, request.clip == nil else {
            self.request = request
            return
        }
        let near = try ScenePlacement.area(of: scenes, bands)
        var placed = request
        placed.area = try Self.naming(request) { try file.area(within: near) }
        guard placed.area != nil else {
            throw Self.outside(file, request, near)
        }
        self.request = placed
    }

    /// The fields in pixels of the job grid.
    func outlines(on grid: Grid) throws -> FieldOutlines {
        try Self.naming(request) { try file.outlines(on: grid) }
    }

    /// The area around a request's fields, for a search.
    static func area(of access: SourceAccess, _ request: MosaicRequest, within whole: Area, limit: FieldLimit)
        throws -> Area
    {
        let file = try naming(request) {
            try FieldFile.read(access, FieldColumns(id: request.fieldID), limit: limit)
        }
        guard let area = try naming(request, { try file.area(within: whole) }) else {
            throw EngineError("\(start(of: request)): they are outside \(whole.sentence)")
        }
        return area
    }

    private static func outside(_ file: FieldFile, _ request: MosaicRequest, _ scenes: Area) -> EngineError {
        let whole = Area(west: -180, south: -90, east: 180, north: 90)
        guard let area = try? file.area(within: whole) else {
            return EngineError(
                "\(start(of: request)): they are not on the Earth; check their coordinate system")
        }
        let swapped = Area(west: area.south, south: area.west, east: area.north, north: area.east)
        let isSwapped =
            swapped.west <= scenes.unwrappedEast && scenes.west <= swapped.east
            && swapped.south <= scenes.north
            && scenes.south <= swapped.north
        return EngineError(
            "\(start(of: request)): they lie in \(area.sentence), outside all scenes (\(scenes.sentence)); "
                + (isSwapped
                    ? "latitude and longitude are swapped: write longitude first"
                    : "check the coordinate system of the fields, or add scenes"))
    }

    private static func start(of request: MosaicRequest) -> String {
        "cannot use the fields \((request.withoutFieldText.fields ?? "").onOneLine)"
    }

    /// Runs `body` and names the file of fields in what it throws.
    private static func naming<T>(_ request: MosaicRequest, _ body: () throws -> T) throws -> T {
        do {
            return try body()
        } catch let error as RasterError {
            throw EngineError("\(start(of: request)): \(error)")
        }
    }
}

/// What decides the bytes of tasks that measure fields, for their keys: the outlines of the fields in each.
final class FieldDigests {
    private let fields: FieldOutlines
    private let digests: [ContentHash]
    /// By the task's window: the tasks of all periods have the same ones.
    private var known: [PixelWindow: String] = [:]

    init(_ fields: FieldOutlines) {
        self.fields = fields
        digests = (0..<fields.count).map { ContentHash(of: Array(fields.packed($0))) }
    }

    func text(in window: PixelWindow) -> String {
        if let text = known[window] { return text }
        let own = fields.fields(in: window).flatMap { digests[$0].bytes }
        let text = "fields 1 \(ContentHash(of: own))"
        known[window] = text
        return text
    }
}
