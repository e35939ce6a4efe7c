import Mosaic
import Raster

/// Finds out what lies at an address: a product, a folder of bands or of scenes, an item, a raster.
struct SceneFinder {
    /// Of the request: common band name → band number.
    let bands: [String: Int]
    let files: SceneFiles
    var wishes = ReadingWishes()
    /// Looks at the entries of a large folder in parallel.
    var findMany: (([ScenePlace]) throws -> [Result<Found, any Error>])?

    typealias Found = (drafts: [SceneDraft], strays: [NoScene])

    /// Returns the scenes at a place of any kind.
    func drafts(at place: ScenePlace) throws -> Found {
        switch place.kind {
        case .named: try drafts(files.address(of: place.path), called: place.address)
        case .entry: try drafts(place.path, called: place.address, depth: place.depth)
        case .raster: (try rasters.drafts(place.path, called: place.address), [])
        }
    }

    /// Returns the scenes at some entries of a folder, in their order.
    private func drafts(
        at names: [String], in folder: String, called address: String, _ kind: ScenePlace.Kind, depth: Int = 0
    ) throws -> Found {
        let places = names.map {
            ScenePlace(
                path: SourceAddress.join(folder, $0), address: SourceAddress.join(address, $0), kind: kind,
                depth: depth)
        }
        let results = places.count < BatchQueue.minItems ? nil : try findMany?(places)
        var found: Found = ([], [])
        for (index, place) in places.enumerated() {
            do {
                let inner = try results?[index].get() ?? drafts(at: place)
                found.drafts += inner.drafts
                found.strays += inner.strays
            } catch let error as SceneError where kind == .raster && error.isAboutBands {
                found.strays.append(NoScene(place.address, error.description))
            } catch let stray as NoScene {
                found.strays.append(stray)
            }
        }
        return found
    }

    /// What names and metadata tell of the scenes at one path, and what beside them is none.
    ///
    /// - Parameter address: what messages call it: the path as the user wrote it.
    /// - Throws: `NoScene` when nothing there is meant to be one; `SceneError` or `RasterError` when it
    ///   cannot be read.
    func drafts(_ path: String, called address: String) throws -> Found {
        if SourceAddress.isLocal(path) {
            try files.refuseSpecial(
                PeerAddress.isArchived(path) ? String(path.dropFirst("/vsizip/".count)) : path)
        }
        return try drafts(path, called: address, depth: ScenePlace.maxDepth)
    }

    private func drafts(_ path: String, called address: String, depth: Int) throws -> Found {
        // What an item's server answers tells whether there is one.
        if path.hasPrefix("/vsicurl/"), SourceAddress.name(of: path).lowercased().hasSuffix(".json") {
            return (try file(path, called: address), [])
        }
        var path = path
        // A folder may have such a name, too: some programs unpack into it.
        let isArchive = SceneArchive.isNamed(SourceAddress.name(of: path))
        if isArchive, !SourceAddress.isLocal(path) || !files.isFolder(path) {
            path = SourceAddress.archive(path)
        }
        if let archive = PeerAddress.archive(path), files.isFile(archive) {
            try files.checkArchive(archive)
        }
        if CubeAddress.isZarr(path), !SourceAddress.isLocal(path) {
            return (try rasters.drafts(path, called: address), [])
        }
        let status = files.status(path)
        if status?.isFolder ?? !SourceAddress.isLocal(path), files.isZarr(path) {
            return (try rasters.drafts(path, called: address), [])
        }
        if status?.isFolder == true || PeerAddress.isArchived(path) && status == nil {
            return try folder(path, called: address, depth: depth)
        }
        guard status != nil || !SourceAddress.isLocal(path) else {
            throw SceneError(
                "cannot read scene \(address.onOneLine): no such file or folder; check the "
                    + "path, or remove the scene from the job")
        }
        // GDAL would go on saying that there is no such file, and not why.
        if status == nil { files.forget(path) }
        if SourceAddress.name(of: path) == "mosaic.json" {
            var stray = NoScene(address, "cannot use \(address.onOneLine): it is the item of a mosaic")
            stray.results = try OwnResults.drafts(in: SourceAddress.folder(of: path), called: address, files)
            guard stray.results.isEmpty else { throw stray }
        }
        do {
            return (try file(path, called: address), [])
        } catch {
            guard try isStray(path) else { throw error }
            throw NoScene(address, "\(error)")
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
            return (try FolderScenes.drafts(folder: path, called: address, in: files, wishes), [])
        } catch let error as SceneError where error.isAboutBands {
            return try series(in: inner, called: address) ?? { throw error }()
        } catch var stray as NoScene {
            if let found = try series(in: inner, called: address) { return found }
            stray.results = try OwnResults.drafts(in: inner, called: address, files)
            guard depth > 0, SourceAddress.isLocal(path) else { throw stray }
            let found = try scenes(in: inner, called: address, depth: depth - 1)
            guard
                !found.drafts.isEmpty
                    || stray.results.isEmpty && found.strays.contains(where: { !$0.results.isEmpty })
            else { throw stray }
            return found
        }
    }

    /// The scenes of a folder whose files are no bands of one scene, but each a scene or a part of one; nil
    /// when none of them has a band that is known or wanted.
    private func series(in folder: String, called address: String) throws -> Found? {
        let all = try BandFolder.names(in: folder, files)
        try BandFolder.refusePacked(all, called: address)
        let names = all.filter { name in
            (BandFileName.isRaster(name) || BandFolder.isContainer(name))
                && !wishes.isMask(SourceAddress.join(folder, name))
        }
        let found = try drafts(
            at: PlainScenes.wanted(among: names, wishes), in: folder, called: address, .raster)
        if found.drafts.contains(where: \.hasBands) { return found }
        // The names of such files say nothing of their variables.
        if let first = found.strays.first, names.allSatisfy(BandFolder.isContainer) {
            throw NoScene(address, first.description)
        }
        return nil
    }

    private var rasters: RasterScenes { RasterScenes(bands: bands, wishes: wishes, files: files) }

    /// The scenes of a folder that holds no band itself: one a folder.
    private func scenes(in folder: String, called address: String, depth: Int) throws -> Found {
        let names = try files.list(folder)
        let archives = Set(SceneArchive.landsat(among: names, unpacked: names))
        let entries = names.filter { archives.contains($0) || files.isFolder(SourceAddress.join(folder, $0)) }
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
                do { return try ItemScenes.drafts(file: path, called: address, in: files, wishes) } catch let
                    error as SceneError where error.isAboutBands
                { throw NoScene(address, error.description) }
            }
        }
        return try rasters.drafts(path, called: address)
    }

    /// Whether a file that gives no scene was none in the first place.
    private func isStray(_ path: String) throws -> Bool {
        guard SourceAddress.isLocal(path), SubdatasetName(path) == nil else { return false }
        let folder = SourceAddress.folder(of: path)
        let isNamed = SourceAddress.name(of: path).lowercased().hasSuffix("json")
        if try isNamed || isJson(path) { return try !ItemScenes.holdsItems(path, in: files) }
        if files.status(SourceAddress.join(folder, "mosaic.json")) != nil,
            try BandFolder.mosaic(in: folder, files).contains(SourceAddress.name(of: path))
        {
            return true
        }
        return NoScene.isStray(path, in: files)
    }

    /// Whether a file is JSON: by its name, or, unless that is a raster's elsewhere, by its beginning. That
    /// of a raster without a header of its own may be any byte, `{` too.
    private func isJson(_ path: String) throws -> Bool {
        let name = SourceAddress.name(of: path).lowercased()
        if name.hasSuffix(".json") || name.hasSuffix(".geojson") { return true }
        guard !BandFileName.isRaster(name) || SourceAddress.isLocal(path) else { return false }
        let start = try files.start(path, bytes: 64)
        let spaces = " \t\r\n".utf8
        let marks = start.filter { !spaces.contains($0) }.prefix(2)
        return marks.first == UInt8(ascii: "{")
            && [UInt8(ascii: "\""), UInt8(ascii: "}")].contains(marks.last)
            && start.allSatisfy { $0 >= 32 && $0 != 127 || spaces.contains($0) }
    }
}
