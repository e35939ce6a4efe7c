import Foundation
import Mosaic
import Threads

/// Finds the scenes at many places, on all threads and with the help of other nodes.
struct SceneLookup: Sendable {
    typealias Item = (place: ScenePlace, files: SceneFiles)

    private static let bytesPerScene = 5000

    let request: MosaicRequest
    let wishes: ReadingWishes
    var work: PlanningWork

    /// Returns what is at each place. The drafts read through the files of their place.
    ///
    /// - Throws: what ends `work`.
    func find(_ items: [Item]) throws -> [Result<SceneFinder.Found, any Error>] {
        try MemoryAccount.reserve(Self.bytesPerScene * items.count, for: "finding \(items.count) scenes")
        let step = SharedStep<Item, SceneFinder.Found>(
            step: .finding, items: items, location: { ($0.files, $0.place.path) },
            local: { try SceneLookup(request: request, wishes: wishes, work: $1).findHere($0) },
            batch: { PlanningBatch(.find($0.map(\.place)), of: request) },
            values: { answer, items in
                answer.divide(answer.drafts)?.enumerated().map { index, drafts in
                    var strays = answer.strays[index] ?? []
                    for stray in strays.indices {
                        strays[stray].results = strays[stray].results.map { $0.reading(items[index].files) }
                    }
                    return drafts.map { ($0, strays) }
                }
            })
        var found = try step.run(by: work)
        for (index, item) in items.enumerated() {
            found[index] = found[index].map { ($0.drafts.map { $0.reading(item.files) }, $0.strays) }
        }
        return found
    }

    private func findHere(_ items: [Item]) throws -> [Result<SceneFinder.Found, any Error>] {
        // Few places leave threads and nodes idle, so they share the entries of one large folder at a time.
        let (areFew, turn) = (items.count < BatchQueue.minItems, NSLock())
        return try work.map(items, as: .finding, reading: items.lazy.map(\.place.path)) { place, files in
            var finder = SceneFinder(bands: request.bands, files: files, wishes: wishes)
            if areFew {
                finder.findMany = { entries in try turn.withLock { try find(entries.map { ($0, files) }) } }
            }
            return try finder.drafts(at: place)
        }
    }
}
