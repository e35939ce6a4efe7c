public import Mosaic
import Vectors

/// Where a request's scenes are looked for: one area, or one around each group of fields that lie far apart.
public struct SearchedArea: Equatable, Sendable {
    /// At least one.
    public let parts: [Area]
    /// Searches for one request, at most.
    private static let maxParts = 400

    init(_ area: Area) { parts = [area] }

    /// - Parameter boxes: around the fields, in degrees.
    init(_ whole: Area, around boxes: [Bounds]) {
        func size(_ area: Area) -> Double {
            (area.unwrappedEast - area.west + 1) * (area.north - area.south + 1)
        }
        // A degree is about a scene. Cells grow until the searches are few enough.
        for side in [1.0, 2, 4, 8, 16] {
            let cells = Dictionary(grouping: boxes) {
                [($0.centre.x / side).rounded(.down), ($0.centre.y / side).rounded(.down)]
            }
            guard cells.count <= Self.maxParts else { continue }
            let areas = cells.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { _, own in
                Area(around: [own.reduce(own[0]) { $0.union($1) }.widened(x: 1e-4, y: 1e-4)], within: whole)
            }
            // Fields that fill their region are one search.
            parts = !areas.isEmpty && 2 * areas.reduce(0) { $0 + size($1) } < size(whole) ? areas : [whole]
            return
        }
        parts = [whole]
    }

    /// The request with the scenes of all parts, each once. A part without any leaves its fields without a
    /// value.
    ///
    /// - Parameter find: searches one part.
    /// - Throws: what `find` throws, unless that is about a part and others have scenes.
    public func search(
        for request: MosaicRequest, by find: (MosaicRequest, Area) throws -> SettledRequest
    ) throws -> SettledRequest {
        guard parts.count > 1, request.wantsSearch else { return try find(request, parts[0]) }
        var (settled, lacks): (SettledRequest?, [RequestError]) = (nil, [])
        var known: Set<[String]> = []
        for part in parts {
            let own: SettledRequest
            do { own = try find(request, part) } catch let error as RequestError {
                lacks.append(error)
                continue
            }
            let new = (own.request.found ?? []).filter {
                known.insert([$0.collection, $0.id, $0.address ?? ""]).inserted
            }
            guard var all = settled else {
                settled = own
                continue
            }
            all.request.found? += new
            let collections = all.request.search?.collections ?? []
            all.request.search?.collections += (own.request.search?.collections ?? []).filter {
                !collections.contains($0)
            }
            let notes = all.notes
            all.notes += own.notes.filter { !notes.contains($0) }
            settled = all
        }
        guard var settled else { throw lacks[0] }
        if let first = lacks.first {
            let warning =
                "no scenes for \(lacks.count) of \(parts.count) groups of fields; for the first: \(first)"
            let others = settled.request.found?.first?.warnings ?? []
            // So plans and outputs say it, too.
            if settled.request.found?.isEmpty == false {
                settled.request.found?[0].warnings = others + [warning]
            }
            settled.notes.append(warning)
        }
        return settled
    }
}
