import Mosaic
import Raster

/// Found scenes as drafts, beside those of files and folders.
enum FoundDrafts {
    /// - Parameter files: takes down the signatures that the request has.
    /// - Throws: `SceneError` when the request wants scenes found and nobody has looked for them.
    static func drafts(
        of request: MosaicRequest, _ files: SceneFiles, _ wishes: ReadingWishes = ReadingWishes()
    ) throws
        -> [SceneDraft]
    {
        guard request.search == nil || request.found != nil else {
            throw SceneError("the search was not run before planning; this is a bug in Arbutus")
        }
        return try (request.found ?? []).filter { $0.address == nil }.map {
            try draft($0.item(as: wishes.product), $0.id, files)
        }
    }

    private static func draft(_ item: StacItem, _ id: String, _ files: SceneFiles) throws -> SceneDraft {
        var draft = SceneDraft(address: id, files: files, about: item.about, isFound: true)
        for (band, places) in item.places {
            let path = try files.address(of: SourceAddress.virtualPath(places[0].href))
            var evidence = ItemScenes.evidence(item, band, places[0], files.names(above: path))
            // The flag speaks of the catalogue's own GeoTIFFs; original JP2 files are as ESA made them.
            if SourceAddress.name(of: path).lowercased().hasSuffix(".jp2") {
                evidence.isOffsetApplied = false
            }
            draft.sources[band] = SceneDraft.Source(
                address: path, number: places[0].number, evidence: evidence, mask: item.mask(of: band),
                isWholeFile: places[0].isWholeFile, variable: places[0].variable)
        }
        draft.moreMasks = try item.moreMasks.map {
            SceneDraft.Source(address: try files.address(of: SourceAddress.virtualPath($0.href)), mask: $1)
        }
        return draft
    }

    /// Formats in which servers have scenes. Others may name further files, on this machine's disk, too.
    private static let formats = ["GTiff", "COG", "JP2"]

    /// - Throws: `SceneError` when a server gives another file than one of pixels.
    static func check(_ info: RasterInfo, of draft: SceneDraft) throws {
        let isOnDisk = SourceAddress.isLocal(info.file.address)
        guard
            !draft.isFound || isOnDisk || info.variable != nil
                || formats.contains(where: info.driver.hasPrefix)
        else {
            throw SceneError(
                "cannot use scene \(draft.address.onOneLine): \(info.file.address.onOneLine) "
                    + "has the format \(info.driver), but scenes from a search must be NetCDF, Zarr, "
                    + "GeoTIFF or "
                    + "JPEG 2000; remove the scene")
        }
    }
}

/// Found scenes whose files cannot be read: the catalogue was wrong, or is older than the files.
struct LostScenes {
    private var names: [String] = []
    private var first: (any Error)?

    /// Passes over a scene that was found and cannot be read, now or later.
    ///
    /// - Throws: `error` when the scene was named by the user, or may be readable soon.
    mutating func add(_ draft: SceneDraft, _ error: any Error) throws {
        guard draft.isFound, let failure = (error as? RasterError)?.failure, !failure.passes else {
            throw error
        }
        add(draft.about.id, error)
    }

    /// Passes over a scene that is not where it was found.
    mutating func add(_ id: String, _ error: any Error) {
        names.append(id)
        if first == nil { first = error }
    }

    /// - Throws: the first scene's error when no scene is left.
    func warning(besides scenes: Int) throws -> String? {
        guard let first else { return nil }
        guard scenes > 0 else { throw first }
        let more = names.count > 5 ? " and \(names.count - 5) more" : ""
        return "ignored, because they cannot be used: "
            + names.prefix(5).map(\.onOneLine).joined(separator: ", ") + more + " (\(first))"
    }
}
