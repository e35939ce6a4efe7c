import Foundation
import Products
import Requests
import Threads

/// Finds the scenes at many paths or URLs, in parallel and with the help of other nodes. A draft is a scene
/// as known from names and metadata.
struct SceneLookup: Sendable {
    typealias Item = (searchPath: SceneSearchPath, files: SceneFiles)

    private static let bytesPerScene = 5000

    let request: MosaicRequest
    let readOptions: ReadOptions
    var work: PlanningWork

    /// Returns the scenes at each path. Each draft uses the `SceneFiles` of its item.
    ///
    /// - Throws: an error that aborts `work`.
    func find(_ items: [Item]) throws -> [Result<SceneFinder.Found, any Error>] {
        try MemoryAccount.reserve(Self.bytesPerScene * items.count, for: "finding \(items.count) scenes")
        let step = SharedStep<Item, SceneFinder.Found>(
            step: .finding, items: items, location: { ($0.files, $0.searchPath.path) },
            local: { try SceneLookup(request: request, readOptions: readOptions, work: $1).findHere($0) },
            batch: { PlanningBatch(.find($0.map(\.searchPath)), of: request) },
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
        // A few paths would leave threads and nodes idle, so they share one folder's contents at a time.
        let areFew = items.count < BatchQueue.minItems
        let folderLock = NSLock()
        return try work.map(items, as: .finding, reading: items.lazy.map(\.searchPath.path)) {
            searchPath, files in
            var finder = SceneFinder(bands: request.bands, files: files, readOptions: readOptions)
            if areFew {
                finder.findMany = { entries in
                    try folderLock.withLock { try find(entries.map { ($0, files) }) }
                }
            }
            return try finder.drafts(at: searchPath)
        }
    }
}
