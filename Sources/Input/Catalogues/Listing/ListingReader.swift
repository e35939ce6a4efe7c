import Basics
import Formats
import Foundation
import Products
import Projection
import Requests
import Scenes

/// Scans local folders and files for a node's index of scenes, by the rules with which a job finds its input.
/// It reads at most the headers of rasters, and is not thread-safe.
public final class ListingReader {
    private var transforms: [CRS: CoordinateTransform] = [:]
    private let clock: () -> Double

    /// A folder with more JSON files is unlikely to be one scene, and reading them all would be slow.
    private static let maxItems = 1000
    /// At most this many rasters per folder are opened to see whether each is a scene.
    private static let maxRasters = 1000
    /// These folders of a SAFE product hold rasters that are not bands.
    private static let auxiliaryFolders = ["AUX_DATA", "QI_DATA"]

    /// Creates a reader.
    ///
    /// - Parameter clock: returns the current time in seconds since 1970, to detect recent changes.
    public init(clock: @escaping () -> Double) { self.clock = clock }

    /// Returns whether a path is unchanged since its index entry was made.
    public static func isCurrent(_ entry: ListedPath, at path: String) -> Bool {
        entry.stamp != 0 && entry.stamp == PathStamp.of(path, entry.watchedPaths)
    }

    /// Returns the scenes at a path, and the files and folders that may hold more. Errors go to `problem`.
    public func read(_ path: String) -> ListedPath {
        var entry = ListedPath()
        var status = stat()
        // Following links affects only the configured top folders, because links below them are not listed.
        let isFolder = stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
        do {
            if isFolder { try readFolder(path, into: &entry) } else { try readFile(path, into: &entry) }
        } catch {
            entry.problem = "\(error)"
        }
        entry.stamp = PathStamp.ifStable(
            path, entry.watchedPaths, isReadable: entry.problem == nil, now: clock())
        return entry
    }

    /// Returns an entry for a path that is skipped until it changes.
    public func skipped(_ path: String, because reason: String) -> ListedPath {
        var entry = ListedPath()
        entry.problem = reason
        entry.stamp = PathStamp.of(path, entry.watchedPaths)
        return entry
    }

    // MARK: Folders

    private func readFolder(_ path: String, into entry: inout ListedPath) throws {
        let entries = try FolderEntries(path)
        let files = SceneFiles()
        let xml = entries.files.filter(SafeProduct.isProductXML)
        if !xml.isEmpty || entries.folders.contains("GRANULE") {
            entry.watchedPaths += xml + Self.folders(in: path, from: "GRANULE")
            let products = try SafeProduct.find(at: path, called: path, in: files, depth: 0)
            guard products.isEmpty else {
                return try add(products.flatMap { try $0.drafts() }, files, at: path, to: &entry)
            }
        }
        let unpacked = entries.folders.filter { $0.lowercased().hasSuffix(".safe") }
        entry.inner = entries.folders.filter { !Self.auxiliaryFolders.contains($0) && $0 != "GRANULE" }
        entry.inner += SafeProduct.archives(among: entries.files, unpacked: unpacked)
        entry.inner += SceneArchive.landsat(among: entries.files, unpacked: entries.folders)
        let resolutionFolders = entries.folders.filter { BandFileName.resolution(ofFolder: $0) != nil }
        let isProduct = ProductFolder.isProductName(SourceAddress.name(of: path)) && entries.folders.isEmpty
        guard isProduct || !resolutionFolders.isEmpty || entries.files.contains(where: BandFileName.isRaster)
        else {
            return
        }
        try readBands(path, entries, files, isProduct: isProduct, into: &entry)
        if !entry.scenes.isEmpty {
            entry.watchedPaths += resolutionFolders
            entry.inner.removeAll(where: resolutionFolders.contains)
        }
    }

    /// Reads a folder as one file per band or, failing that, looks for rasters that are each a scene.
    private func readBands(
        _ path: String, _ entries: FolderEntries, _ files: SceneFiles, isProduct: Bool,
        into entry: inout ListedPath
    ) throws {
        let jsonCount = entries.files.count { $0.lowercased().hasSuffix("json") }
        guard jsonCount <= Self.maxItems else {
            throw SceneError(
                "\(path.onOneLine) contains rasters and \(jsonCount) JSON files, which is too many to find "
                    + "the STAC item among them; move the scenes to separate folders")
        }
        let rasters = try BandFolder.names(in: path, files).filter(BandFileName.isRaster)
        switch Result(catching: { try FolderScenes.drafts(folder: path, called: path, in: files) }) {
        case .success(let drafts): return try add(drafts, files, at: path, to: &entry)
        case .failure(let error):
            let looksLikeScene = isProduct || rasters.contains(where: Self.isBandFileName)
            guard error is NotAScene || !looksLikeScene else { throw error }
        }
        let topLevelRasters = rasters.filter { !$0.contains("/") }
        guard topLevelRasters.count <= Self.maxRasters else {
            throw SceneError(
                "\(path.onOneLine) contains \(topLevelRasters.count) rasters whose names do not say "
                    + "which bands they are (the limit is \(Self.maxRasters) such files); move the "
                    + "scenes to separate folders")
        }
        entry.inner += topLevelRasters
    }

    /// Returns whether a file is named like a band of any known satellite.
    private static func isBandFileName(_ name: String) -> Bool {
        [Scene.Sensor.sentinel2, .landsat].contains { BandFileName(name, sensor: $0) != nil }
    }

    /// Lists a product's image folders recursively, relative to the product.
    private static func folders(in path: String, from name: String) -> [String] {
        guard !auxiliaryFolders.contains(SourceAddress.name(of: name)),
            let entries = try? FolderEntries("\(path)/\(name)")
        else { return [] }
        return [name] + entries.folders.flatMap { folders(in: path, from: "\(name)/\($0)") }
    }

    // MARK: Files

    private func readFile(_ path: String, into entry: inout ListedPath) throws {
        let files = SceneFiles()
        let finder = SceneFinder(bands: [:], files: files)
        switch Result(catching: { try finder.drafts(path, called: path) }) {
        case .success(let found): try add(found.drafts, files, at: path, to: &entry)
        case .failure(let error):
            // Most rasters are not scenes, because nothing names their bands.
            let isArchive = SceneArchive.hasArchiveExtension(path)
            let isDamaged = error is RasterError && ProductFolder.isProductName(SourceAddress.name(of: path))
            if !(error is NotAScene), isArchive || isDamaged { throw error }
        }
    }

    // MARK: Scenes

    private func add(
        _ drafts: [SceneDraft], _ files: SceneFiles, at path: String, to entry: inout ListedPath
    ) throws {
        guard path.allSatisfy({ $0.unicodeScalars.allSatisfy(\.isPrintable) }) else {
            throw SceneError("the name of \(path.onOneLine) contains control characters; rename it")
        }
        for draft in drafts {
            let bands = draft.sources.filter { $0.value.isLocal }
            guard bands.keys.contains(where: { $0 != BandFileName.classification }) else { continue }
            var scene = FoundScene(draft.about)
            scene.address = path
            scene.bandNames = bands.keys.sorted()
            scene.footprint = draft.footprint
            if scene.footprint == nil, let band = bands.min(by: { $0.key < $1.key })?.value {
                if let file = Location(fileOf: band.address).localFile, file.hasPrefix(path + "/") {
                    entry.watchedPaths.append(String(file.dropFirst(path.count + 1)))
                }
                scene.footprint = try footprint(of: band.address, files)
            }
            entry.scenes.append(scene)
        }
    }

    /// Returns a raster's footprint from its header, or nil if PROJ cannot transform it.
    private func footprint(of address: String, _ files: SceneFiles) throws -> Footprint? {
        let grid = try files.info(address).grid
        let transform = try transforms[grid.crs] ?? CoordinateTransform(from: grid.crs, to: .wgs84)
        transforms[grid.crs] = transform
        let edges = grid.bounds
        var x = [edges.left, edges.right, edges.right, edges.left]
        var y = [edges.bottom, edges.bottom, edges.top, edges.top]
        transform.transform(x: &x, y: &y)
        guard !x.contains(where: \.isNaN) else { return nil }
        return Footprint([zip(x, y).map { [$0, $1] }])
    }
}

extension FoundScene {
    /// Creates the index record of a local scene from its metadata.
    fileprivate init(_ about: Acquisition) {
        self.init(id: about.id, collection: ListedCollection(about).rawValue, sensor: about.sensor)
        name(about.product)
        level = about.level
        datetime = about.acquired.flatMap { SceneTime(Timestamp.text($0)) }
        cloudCover = about.cloudCover
        tile = about.tile
        datatake = about.datatake
        strip = about.strip
        generated = about.generated
        baseline = about.baseline
    }
}
