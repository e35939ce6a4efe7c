import Basics
import Files
import Formats
import Products
import Requests

/// Lists the entries of a folder that no reader has taken. Those that would add a date or an area get a
/// warning, and the others appear only in the summary.
struct SkippedEntries {
    /// At most this many skipped files are opened to see where they lie.
    private static let maxOpened = 32

    let folder: String
    /// The folder as the user gave it.
    let address: String
    let files: SceneFiles
    let readOptions: ReadOptions

    func besides(_ drafts: [SceneDraft], _ strays: [NotAScene]) throws -> [NotAScene] {
        let paths = Set(drafts.flatMap(\.addresses))
        var taken = Set<String>()
        for path in paths.union(strays.map(\.address)).union(drafts.map(\.address)) {
            let parts = (SubdatasetName(path)?.file ?? path).utf8.split { "/{}".utf8.contains($0) }
            taken.formUnion(parts.map { String(decoding: $0, as: UTF8.self) })
        }
        let names = try BandFolder.names(in: folder, files)
        let skipped = names.filter {
            !taken.contains(SourceAddress.name(of: $0)) && !NotAScene.isSidecar($0)
                && !readOptions.isOtherInput(path($0))
        }
        guard !skipped.isEmpty else { return [] }
        let dates = Set(
            names.filter(taken.contains).compactMap(Self.day)
                + drafts.compactMap(\.about.acquired).map(Timestamp.day))
        let isPlain = drafts.allSatisfy { $0.about.profile == .plain }
        let isListable = SourceAddress.isListable(folder)
        let interval = skipped.count / Self.maxOpened + 1
        return skipped.enumerated().map { index, name in
            var entry = NotAScene(SourceAddress.join(address, name), "cannot use \(name.onOneLine)")
            let isNewDate = Self.day(name).map { !dates.contains($0) && !dates.isEmpty } ?? false
            if BandFileName.isRaster(name) || isPlain && BandFolder.isContainer(name) {
                let isOpened = isPlain && isListable && BandFileName.isRaster(name) && index % interval == 0
                do {
                    entry.deservesWarning = try isNewDate || isOpened && lies(name, outside: paths)
                    entry.reason =
                        NotAScene.otherBand + (entry.deservesWarning ? ", but another date or area" : "")
                } catch {
                    entry.reason = "not a readable raster"
                    entry.deservesWarning = true
                }
            } else if NotAScene.hasSceneExtension(name) || isListable && holdsRasters(name) {
                entry.reason = "unlike the scenes beside it; to read it, name it as a scene"
                entry.deservesWarning =
                    isNewDate || isPlain && !taken.contains(SceneArchive.stem(name)) && !name.hasSuffix(".gz")
            } else {
                entry.deservesWarning = false
            }
            return entry
        }
    }

    private func path(_ name: String) -> String { SourceAddress.join(folder, name) }

    private static func day(_ name: String) -> String? {
        (NamedDate.ofLandsat(name) ?? NamedDate.of([name])?.start).map(Timestamp.day)
    }

    /// Returns whether no file of the job covers a raster's centre.
    private func lies(_ name: String, outside paths: Set<String>) throws -> Bool {
        let grid = try files.info(path(name)).grid
        let centre = grid.bounds(of: PixelWindow(x: grid.columns / 2, y: grid.rows / 2, width: 1, height: 1))
        return !paths.contains { path in
            (try? files.info(path).grid).map {
                $0.crs == grid.crs
                    && ($0.bounds.intersects(centre) || grid.bounds.union($0.bounds) == grid.bounds)
            } ?? false
        }
    }

    /// A folder that cannot be listed may hold rasters. The outputs of earlier jobs do not count.
    private func holdsRasters(_ name: String) -> Bool {
        guard files.isFolder(path(name)) else { return files.hasCubeSignature(path(name)) }
        return (try? BandFolder.names(in: path(name), files))?.contains(where: NotAScene.hasSceneExtension)
            ?? true
    }
}

extension SceneFiles {
    /// Returns the names that are folders. An entry of a bucket whose status is unknown counts as one, so
    /// that reading it reports the reason.
    func subfolders(among names: [String], in folder: String) -> [String] {
        let isInBucket = Location(folder).store != nil
        return names.filter { name in
            // The status of a file in a bucket costs a request.
            guard !isInBucket || !name.contains(".") || !NotAScene.isSidecar(name) else { return false }
            return status(SourceAddress.join(folder, name))?.isFolder ?? isInBucket
        }
    }

    /// Returns whether a file begins like GRIB or NetCDF. An unreadable one may, and fails when opened.
    func hasCubeSignature(_ path: String) -> Bool {
        guard SourceAddress.isListable(path), let status = status(path), !status.isFolder, status.size > 4
        else {
            return false
        }
        guard let bytes = try? start(path, bytes: 4) else { return true }
        return bytes.starts(with: "GRIB".utf8) || bytes.starts(with: "CDF".utf8)
            || bytes.dropFirst().starts(with: "HDF".utf8)
    }
}
