import Raster

extension SceneFiles {
    /// Describes rasters side by side; `info` then gives what came of it.
    ///
    /// - Throws: what ends `work`.
    static func describe(_ rasters: [(files: SceneFiles, address: String)], by work: PlanningWork) throws {
        var seen: Set<String> = []
        let waiting = rasters.filter { files, address in
            !files.hasDescribed(address) && seen.insert(address).inserted
        }
        let found = try work.map(waiting, as: .opening, reading: waiting.map(\.address)) {
            try $0.files.info($0.address)
        }
        for (raster, result) in zip(waiting, found) {
            raster.files.remember(result, for: raster.address)
        }
    }
}
