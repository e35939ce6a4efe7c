import Basics
import Formats
import Products
import Requests

/// Converts the results of a catalogue search into scene drafts for planning. A draft is a scene as known
/// from names and metadata.
enum FoundDrafts {
    /// - Parameter files: records the signatures of signed URLs in the request.
    /// - Throws: `SceneError` if the request has a search that was not run.
    static func drafts(
        of request: MosaicRequest, _ files: SceneFiles, _ readOptions: ReadOptions = ReadOptions()
    ) throws -> [SceneDraft] {
        guard request.search == nil || request.found != nil else {
            throw SceneError("the search was not run before planning; this is a bug in Arbutus")
        }
        // Results with an address are on the nodes' disks, and are read by `ListedDrafts`.
        return try (request.found ?? []).filter { $0.address == nil }.map {
            try draft($0.item(as: readOptions.product), $0.id, files)
        }
    }

    private static func draft(_ item: StacItem, _ id: String, _ files: SceneFiles) throws -> SceneDraft {
        var draft = SceneDraft(address: id, files: files, about: item.about, isFound: true)
        for (band, assetBands) in item.assetBands {
            let path = try files.address(of: SourceAddress.virtualPath(assetBands[0].href))
            var evidence = ItemScenes.evidence(item, band, assetBands[0], files.names(above: path))
            // An item's claim that the reflectance offset is already applied refers only to the catalogue's
            // GeoTIFFs. Original JP2 files are as ESA made them.
            if SourceAddress.name(of: path).lowercased().hasSuffix(".jp2") {
                evidence.isOffsetApplied = false
            }
            draft.sources[band] = SceneDraft.Source(
                address: path, number: assetBands[0].number, evidence: evidence, mask: item.mask(of: band),
                isWholeFile: assetBands[0].isWholeFile, variable: assetBands[0].variable)
        }
        draft.moreMasks = try item.moreMasks.map {
            SceneDraft.Source(address: try files.address(of: SourceAddress.virtualPath($0.href)), mask: $1)
        }
        return draft
    }

    /// The formats allowed in search results. Others could refer to further files, including local ones.
    private static let formats = ["GTiff", "COG", "JP2"]

    /// - Throws: `SceneError` if a remote search result has a format that is not allowed.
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

/// Collects search results that are skipped as unreadable, because the catalogue is wrong or out of date.
struct SkippedScenes {
    private var names: [String] = []
    private var first: (any Error)?
    /// The scenes that could not be read, without those that only lack a band.
    private(set) var unreadable: [String] = []

    /// Skips a search result that is permanently unreadable.
    ///
    /// - Throws: `error` if the user named the scene, or if the error is transient.
    mutating func add(_ draft: SceneDraft, _ error: any Error) throws {
        guard draft.isFound, let failure = (error as? RasterError)?.failure, !failure.isTransient else {
            throw error
        }
        add(draft.about.id, error)
    }

    mutating func add(_ id: String, _ error: any Error, isUnreadable: Bool = true) {
        names.append(id)
        if isUnreadable { unreadable.append(id) }
        if first == nil { first = error }
    }

    /// - Throws: the first scene's error when no scene is left.
    func warning(besides scenes: Int) throws -> String? {
        guard let first else { return nil }
        guard scenes > 0 else { throw first }
        let more = names.count > 5 ? " and \(names.count - 5) more" : ""
        return "ignoring scenes that cannot be used: "
            + names.prefix(5).map(\.onOneLine).joined(separator: ", ") + more + " (\(first))"
    }
}
