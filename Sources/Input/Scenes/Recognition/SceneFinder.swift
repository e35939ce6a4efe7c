import Basics
import Files
package import Products
import Requests

/// Detects what a path or URL holds (a product, a folder of bands or scenes, a STAC item or a raster), and
/// passes it to the matching reader. A draft is a scene as known from names and metadata.
package struct SceneFinder {
    /// The request's mapping from common band names to band numbers.
    package let bands: [String: Int]
    package let files: SceneFiles
    var readOptions = ReadOptions()
    /// Looks at the entries of a large folder in parallel.
    var findMany: (([SceneSearchPath]) throws -> [Result<Found, any Error>])?

    package init(bands: [String: Int], files: SceneFiles, readOptions: ReadOptions = ReadOptions()) {
        self.bands = bands
        self.files = files
        self.readOptions = readOptions
    }

    /// Strays are the paths that turned out to hold no scene.
    package typealias Found = (drafts: [SceneDraft], strays: [NotAScene])

    func drafts(at searchPath: SceneSearchPath) throws -> Found {
        switch searchPath.kind {
        case .named: try drafts(files.address(of: searchPath.path), called: searchPath.address)
        case .entry: try drafts(searchPath.path, called: searchPath.address, depth: searchPath.depth)
        case .raster: (try rasters.drafts(searchPath.path, called: searchPath.address), [])
        }
    }

    /// Returns the scenes at some entries of a folder, in their order.
    private func drafts(
        at names: [String], in folder: String, called address: String, _ kind: SceneSearchPath.Kind,
        depth: Int = 0
    ) throws -> Found {
        let searchPaths = names.map {
            SceneSearchPath(
                path: SourceAddress.join(folder, $0), address: SourceAddress.join(address, $0), kind: kind,
                depth: depth)
        }
        let results = searchPaths.count < BatchQueue.minItems ? nil : try findMany?(searchPaths)
        var found: Found = ([], [])
        for (index, searchPath) in searchPaths.enumerated() {
            do {
                let inner = try results?[index].get() ?? drafts(at: searchPath)
                found.drafts += inner.drafts
                found.strays += inner.strays
            } catch let error as SceneError where kind == .raster && error.isAboutBands {
                found.strays.append(NotAScene(searchPath.address, error.description))
            } catch let stray as NotAScene {
                found.strays.append(stray)
            }
        }
        return found
    }

    /// Returns the scene drafts at a path, and the entries there that are not scenes.
    ///
    /// - Parameter address: the path as the user wrote it, for messages.
    /// - Throws: `NotAScene` if the path holds no scene; `SceneError` or `RasterError` if it cannot be read.
    package func drafts(_ path: String, called address: String) throws -> Found {
        // With `bands`, the request itself says what a file holds.
        if let named = ResultAddress(path), bands.isEmpty || !BandFileName.isRaster(named.member),
            let result = try ResultScenes.at(path, files)
        {
            return (result.drafts(called: address, files), [])
        }
        if SourceAddress.isLocal(path) {
            let location = Location(path)
            try files.refuseSpecial(location.isArchived ? location.name : path)
        }
        return try drafts(path, called: address, depth: SceneSearchPath.maxDepth)
    }

    private func drafts(_ path: String, called address: String, depth: Int) throws -> Found {
        // A remote item is fetched directly, since the response shows whether it exists.
        if Location(path).fileSystem == .web, SourceAddress.name(of: path).lowercased().hasSuffix(".json") {
            return (try file(path, called: address), [])
        }
        var path = path
        // A folder may have such a name, too: some programs unpack into it.
        let isArchive = SceneArchive.hasArchiveExtension(SourceAddress.name(of: path))
        if isArchive, !SourceAddress.isListable(path) || !files.isFolder(path) {
            path = SourceAddress.archive(path)
        }
        if let archive = Location(path).archive, files.isFile(archive) {
            try files.checkArchive(archive)
        }
        if CubeAddress.isZarr(path), !SourceAddress.isLocal(path) {
            return (try rasters.drafts(path, called: address), [])
        }
        let status = files.status(path)
        if status?.isFolder ?? !SourceAddress.isLocal(path), files.isZarr(path) {
            return (try rasters.drafts(path, called: address), [])
        }
        if status?.isFolder == true || Location(path).isArchived && status == nil {
            let found = try folder(path, called: address, depth: depth)
            // The folder of a single remote scene is not worth a second listing.
            guard readOptions.listsSkipped, SourceAddress.isLocal(path) || found.drafts.count > 1 else {
                return found
            }
            let skipped = SkippedEntries(
                folder: try FolderScenes.unwrapped(path, in: files), address: address, files: files,
                readOptions: readOptions)
            return (found.drafts, try found.strays + skipped.besides(found.drafts, found.strays))
        }
        guard status != nil || !SourceAddress.isLocal(path) else {
            throw SceneError(
                "cannot read scene \(address.onOneLine): no such file or folder; check the "
                    + "path, or remove the scene from the job")
        }
        // GDAL would otherwise repeat its cached "no such file" without the cause.
        if status == nil { files.forget(path) }
        if SourceAddress.name(of: path) == "mosaic.json" {
            var stray = NotAScene(
                address,
                "cannot use \(address.onOneLine): it is the STAC item of a finished mosaic, not of a scene")
            stray.results =
                try ResultScenes(in: SourceAddress.folder(of: path), files)?.drafts(called: address, files)
                ?? []
            guard stray.results.isEmpty else { throw stray }
        }
        do {
            return (try file(path, called: address), [])
        } catch {
            guard try isStray(path) else { throw error }
            throw NotAScene(address, "\(error)")
        }
    }

    private func folder(_ path: String, called address: String, depth: Int) throws -> Found {
        var products = try SafeProduct.find(at: path, called: address, in: files)
        // The product's folder in a zip may have any name.
        let inner = try FolderScenes.unwrapped(path, in: files)
        if inner != path, files.isZarr(inner) { return (try rasters.drafts(inner, called: address), []) }
        if products.isEmpty, inner != path {
            products = try SafeProduct.find(at: inner, called: address, in: files)
        }
        if !products.isEmpty { return (try products.flatMap { try $0.drafts() }, []) }
        do {
            return (try FolderScenes.drafts(folder: path, called: address, in: files, readOptions), [])
        } catch let error as SceneError where error.isAboutBands {
            if let found = try series(in: inner, called: address) { return found }
            guard error.description.hasSuffix(FolderScenes.namingAdvice) else { throw error }
            let bands = try StoredBands.sample(of: inner, files, readOptions)
            guard !bands.isEmpty else { throw error }
            throw SceneError(
                "\(error). To use the values as stored, set \(StoredBands.advice(for: bands))"
                    + FormulaNames.inspectHint, isAboutBands: true)
        } catch var stray as NotAScene {
            if let found = try series(in: inner, called: address) { return found }
            stray.results = try ResultScenes(in: inner, files)?.drafts(called: address, files) ?? []
            guard depth > 0, SourceAddress.isListable(path) else { throw stray }
            let found = try scenes(in: inner, called: address, depth: depth - 1)
            guard
                !found.drafts.isEmpty
                    || stray.results.isEmpty && found.strays.contains(where: { !$0.results.isEmpty })
            else { throw stray }
            return found
        }
    }

    /// Reads a folder in which each file is a scene or a part of one. Returns nil if no file has a known or
    /// requested band.
    private func series(in folder: String, called address: String) throws -> Found? {
        let all = try BandFolder.names(in: folder, files)
        try BandFolder.rejectGzipped(all, called: address)
        var names = all.filter { name in
            (BandFileName.isRaster(name) || BandFolder.isContainer(name))
                && !readOptions.isMask(SourceAddress.join(folder, name))
        }
        // Forecasts have names such as gfs.t00z.pgrb2.0p25.f003.
        if names.isEmpty {
            names = all.filter {
                !NotAScene.isSidecar($0) && files.hasCubeSignature(SourceAddress.join(folder, $0))
            }
        }
        let found = try drafts(
            at: PlainScenes.candidateFiles(among: names, readOptions), in: folder, called: address, .raster)
        if found.drafts.contains(where: \.hasBands) { return found }
        // The names of containers such as NetCDF files do not reveal their variables.
        if let first = found.strays.first, !names.contains(where: BandFileName.isRaster) {
            throw NotAScene(address, first.description(among: found.strays))
        }
        return nil
    }

    private var rasters: RasterScenes { RasterScenes(bands: bands, readOptions: readOptions, files: files) }

    /// Returns the scenes in the subfolders and archives of a folder without bands.
    private func scenes(in folder: String, called address: String, depth: Int) throws -> Found {
        let names = try files.list(folder)
        let archives = Set(SceneArchive.landsat(among: names, unpacked: names))
        let entries = archives.union(files.subfolders(among: names, in: folder)).sorted()
        return try drafts(at: entries, in: folder, called: address, .entry, depth: depth)
    }

    private func file(_ path: String, called address: String) throws -> [SceneDraft] {
        let part = SubdatasetName(path)
        if let part, part.isSentinel2 {
            let products = try SafeProduct.find(at: part.file, called: address, in: files)
            return try products.flatMap { try $0.drafts(metres: part.sentinel2Metres) }
        }
        if part == nil {
            if SafeProduct.isProductXML(SourceAddress.name(of: path)) {
                return try SafeProduct.find(at: path, called: address, in: files).flatMap { try $0.drafts() }
            }
            if try isJson(path) {
                do {
                    return try ItemScenes.drafts(file: path, called: address, in: files, readOptions)
                } catch let
                    error as SceneError where error.isAboutBands
                { throw NotAScene(address, error.description) }
            }
        }
        return try rasters.drafts(path, called: address)
    }

    /// Returns whether a file that failed to read is unrelated rather than a damaged scene.
    private func isStray(_ path: String) throws -> Bool {
        guard SourceAddress.isListable(path), SubdatasetName(path) == nil, files.isFile(path) else {
            return false
        }
        let folder = SourceAddress.folder(of: path)
        let hasJsonExtension = SourceAddress.name(of: path).lowercased().hasSuffix("json")
        if try hasJsonExtension || isJson(path) { return try !ItemScenes.holdsItems(path, in: files) }
        if files.status(SourceAddress.join(folder, "mosaic.json")) != nil,
            try BandFolder.mosaic(in: folder, files).contains(SourceAddress.name(of: path))
        {
            return true
        }
        return NotAScene.isStray(path, in: files)
    }

    /// Detects JSON by the extension or, except for remote rasters, by the first bytes. One byte is not
    /// enough, because a headerless raster may also start with `{`.
    private func isJson(_ path: String) throws -> Bool {
        let name = SourceAddress.name(of: path).lowercased()
        if name.hasSuffix(".json") || name.hasSuffix(".geojson") { return true }
        guard !BandFileName.isRaster(name) || SourceAddress.isLocal(path) else { return false }
        let start = try files.start(path, bytes: 64)
        let spaces = " \t\r\n".utf8
        let firstCharacters = start.filter { !spaces.contains($0) }.prefix(2)
        return firstCharacters.first == UInt8(ascii: "{")
            && [UInt8(ascii: "\""), UInt8(ascii: "}")].contains(firstCharacters.last)
            && start.allSatisfy { $0 >= 32 && $0 != 127 || spaces.contains($0) }
    }
}
