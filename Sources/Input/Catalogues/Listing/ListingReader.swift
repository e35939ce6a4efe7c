import Foundation
import Mosaic
import Raster

/// Finds out which scenes lie at a folder or file, as planning would. Of rasters at most a header is read. A
/// reader is used by one thread.
public final class ListingReader {
    private var transforms: [CRS: CoordinateTransform] = [:]
    private let clock: () -> Double

    /// Folders with more JSON files hold no band folder's item, and reading all of them takes long.
    private static let maxItems = 1000
    /// Rasters of a folder that are opened to see whether they are scenes of their own.
    private static let maxRasters = 1000
    /// Folders of a product whose rasters are no images.
    private static let besideImages = ["AUX_DATA", "QI_DATA"]

    /// A reader that knows nothing yet.
    ///
    /// - Parameter clock: seconds since 1970, which tell how long ago a file changed.
    public init(clock: @escaping () -> Double) { self.clock = clock }

    /// Whether a place is as it was when it was read.
    public static func isCurrent(_ place: ListedPath, at path: String) -> Bool {
        place.stamp != 0 && place.stamp == PathStamp.of(path, place.witnesses)
    }

    /// The scenes at a path, and the names in it at which there may be more. What cannot be read is told in
    /// the place's `problem`.
    public func read(_ path: String) -> ListedPath {
        var place = ListedPath()
        var facts = stat()
        // A link stands for a folder only where it is a root.
        let isFolder = stat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFDIR
        do {
            if isFolder { try readFolder(path, into: &place) } else { try readFile(path, into: &place) }
        } catch {
            place.problem = "\(error)"
        }
        place.stamp = PathStamp.settled(path, place.witnesses, isReadable: place.problem == nil, now: clock())
        return place
    }

    /// A place that is not read, until it changes.
    public func passedOver(_ path: String, because reason: String) -> ListedPath {
        var place = ListedPath()
        place.problem = reason
        place.stamp = PathStamp.of(path, place.witnesses)
        return place
    }

    // MARK: Folders

    private func readFolder(_ path: String, into place: inout ListedPath) throws {
        let entries = try FolderEntries(path)
        let files = SceneFiles()
        let xml = entries.files.filter(SafeProduct.isProductXML)
        if !xml.isEmpty || entries.folders.contains("GRANULE") {
            place.witnesses += xml + Self.folders(in: path, from: "GRANULE")
            let products = try SafeProduct.find(at: path, called: path, in: files, depth: 0)
            guard products.isEmpty else {
                return try add(products.flatMap { try $0.drafts() }, files, at: path, to: &place)
            }
        }
        let unpacked = entries.folders.filter { $0.lowercased().hasSuffix(".safe") }
        place.inner = entries.folders.filter { !Self.besideImages.contains($0) && $0 != "GRANULE" }
        place.inner += SafeProduct.archives(among: entries.files, unpacked: unpacked)
        place.inner += SceneArchive.landsat(among: entries.files, unpacked: entries.folders)
        let tiers = entries.folders.filter { BandFileName.resolution(ofFolder: $0) != nil }
        let isProduct = ProductFolder.isMeant(SourceAddress.name(of: path)) && entries.folders.isEmpty
        guard isProduct || !tiers.isEmpty || entries.files.contains(where: BandFileName.isRaster) else {
            return
        }
        try readBands(path, entries, files, isProduct: isProduct, into: &place)
        if !place.scenes.isEmpty {
            place.witnesses += tiers
            place.inner.removeAll(where: tiers.contains)
        }
    }

    /// Looks for a folder of bands, else for rasters that are scenes of their own.
    private func readBands(
        _ path: String, _ entries: FolderEntries, _ files: SceneFiles, isProduct: Bool,
        into place: inout ListedPath
    ) throws {
        let items = entries.files.count { $0.lowercased().hasSuffix("json") }
        guard items <= Self.maxItems else {
            throw SceneError(
                "\(path.onOneLine) contains rasters and \(items) JSON files, too many to search "
                    + "for their item; move the scenes to separate folders")
        }
        let rasters = try BandFolder.names(in: path, files).filter(BandFileName.isRaster)
        switch Result(catching: { try FolderScenes.drafts(folder: path, called: path, in: files) }) {
        case .success(let drafts): return try add(drafts, files, at: path, to: &place)
        case .failure(let error):
            let isMeant = isProduct || rasters.contains(where: Self.saysBand)
            guard error is NoScene || !isMeant else { throw error }
        }
        let single = rasters.filter { !$0.contains("/") }
        guard single.count <= Self.maxRasters else {
            throw SceneError(
                "\(path.onOneLine) contains \(single.count) rasters whose names do not say "
                    + "which bands they are, and at most \(Self.maxRasters) are opened; move the "
                    + "scenes to separate folders")
        }
        place.inner += single
    }

    /// Whether a file's name is that of a band, of whichever satellite.
    private static func saysBand(_ name: String) -> Bool {
        [Scene.Sensor.sentinel2, .landsat].contains { BandFileName(name, sensor: $0) != nil }
    }

    /// The folders of a product's images, from the product's own on.
    private static func folders(in path: String, from name: String) -> [String] {
        guard !besideImages.contains(SourceAddress.name(of: name)),
            let entries = try? FolderEntries("\(path)/\(name)")
        else { return [] }
        return [name] + entries.folders.flatMap { folders(in: path, from: "\(name)/\($0)") }
    }

    // MARK: Files

    private func readFile(_ path: String, into place: inout ListedPath) throws {
        let files = SceneFiles()
        let finder = SceneFinder(bands: [:], files: files)
        switch Result(catching: { try finder.drafts(path, called: path) }) {
        case .success(let found): try add(found.drafts, files, at: path, to: &place)
        case .failure(let error):
            // Most rasters are no scenes: nothing names their bands.
            let isArchive = SceneArchive.isNamed(path)
            let isDamaged = error is RasterError && ProductFolder.isMeant(SourceAddress.name(of: path))
            if !(error is NoScene), isArchive || isDamaged { throw error }
        }
    }

    // MARK: Scenes

    private func add(
        _ drafts: [SceneDraft], _ files: SceneFiles, at path: String, to place: inout ListedPath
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
                if let file = PeerAddress.file(band.address), file.hasPrefix(path + "/") {
                    place.witnesses.append(String(file.dropFirst(path.count + 1)))
                }
                scene.footprint = try footprint(of: band.address, files)
            }
            place.scenes.append(scene)
        }
    }

    /// The rectangle of a raster, by its header; nil when PROJ finds no place for it.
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
    /// What names and metadata tell of a scene on a disk.
    fileprivate init(_ about: Acquisition) {
        self.init(id: about.id, collection: ListedCollection(about).rawValue, sensor: about.sensor)
        name(about.product)
        level = about.level
        datetime = about.acquired.flatMap { SceneTime(Timestamp.text($0)) }
        (cloudCover, tile, datatake, strip) = (about.cloudCover, about.tile, about.datatake, about.strip)
        (generated, baseline) = (about.generated, about.baseline)
    }
}
