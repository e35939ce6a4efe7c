/// Prefetches raster headers during planning.
extension SceneFiles {
    /// Reads the headers in parallel, and caches each result or error for `info`.
    ///
    /// - Throws: an error that aborts `work`.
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
