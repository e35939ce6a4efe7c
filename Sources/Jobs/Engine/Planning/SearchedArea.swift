public import Basics
public import Requests
import Vectors

/// The area of a catalogue search for scenes: one bounding box, or one per group of widely scattered fields.
public struct SearchedArea: Equatable, Sendable {
    /// The bounding boxes to search. There is at least one.
    public let parts: [Area]
    /// The maximum number of searches for one request.
    private static let maxParts = 400

    init(_ area: Area) { parts = [area] }

    /// - Parameter boxes: the bounding boxes of the fields, in degrees.
    init(_ whole: Area, around boxes: [Bounds]) {
        func size(_ area: Area) -> Double {
            (area.unwrappedEast - area.west + 1) * (area.north - area.south + 1)
        }
        // A scene is about one degree wide. The cells grow until there are few enough searches.
        for side in [1.0, 2, 4, 8, 16] {
            let cells = Dictionary(grouping: boxes) {
                [($0.centre.x / side).rounded(.down), ($0.centre.y / side).rounded(.down)]
            }
            guard cells.count <= Self.maxParts else { continue }
            let areas = cells.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { _, group in
                Area(
                    around: [group.reduce(group[0]) { $0.union($1) }.widened(x: 1e-4, y: 1e-4)], within: whole
                )
            }
            // A single search suffices if the fields cover much of the whole area.
            parts = !areas.isEmpty && 2 * areas.reduce(0) { $0 + size($1) } < size(whole) ? areas : [whole]
            return
        }
        parts = [whole]
    }

    /// Searches all parts and returns the request with the scenes found, without duplicates. Fields in a part
    /// without scenes get no values.
    ///
    /// - Parameter find: searches one part.
    /// - Throws: the error of `find`, unless it concerns one part only and other parts have scenes.
    public func search(
        for request: MosaicRequest, by find: (MosaicRequest, Area) throws -> SearchedRequest
    ) throws -> SearchedRequest {
        guard parts.count > 1, request.hasPendingSearch else { return try find(request, parts[0]) }
        var (merged, failures): (SearchedRequest?, [RequestError]) = (nil, [])
        var known: Set<[String]> = []
        for part in parts {
            let result: SearchedRequest
            do { result = try find(request, part) } catch let error as RequestError {
                failures.append(error)
                continue
            }
            let new = (result.request.found ?? []).filter {
                known.insert([$0.collection, $0.id, $0.address ?? ""]).inserted
            }
            guard var combined = merged else {
                merged = result
                continue
            }
            combined.request.found? += new
            let collections = combined.request.search?.collections ?? []
            combined.request.search?.collections += (result.request.search?.collections ?? []).filter {
                !collections.contains($0)
            }
            let notes = combined.notes
            combined.notes += result.notes.filter { !notes.contains($0) }
            combined.failure = combined.failure ?? result.failure
            merged = combined
        }
        guard var merged else { throw failures[0] }
        if let first = failures.first {
            let warning =
                "no scenes for \(failures.count) of \(parts.count) groups of fields; the search for the "
                + "first of these groups reported: \(first)"
            let others = merged.request.found?.first?.warnings ?? []
            // Attaching the warning to a scene carries it into the plan and the outputs.
            if merged.request.found?.isEmpty == false {
                merged.request.found?[0].warnings = others + [warning]
            }
            merged.notes.append(warning)
        }
        return merged
    }
}
