import Basics
import Products
import Requests

/// Finds and reads Sentinel-2 products in ESA's SAFE layout, either unpacked or in a zip file.
package struct SafeProduct {
    /// The path as the user gave it, for messages.
    let address: String
    let folder: String
    /// The product's XML; nil when it is missing.
    let metadata: String?
    let files: SceneFiles

    /// The products at a path: the folder itself, those in it, unpacked or as zips, or the folder around a
    /// product's XML. Empty when the path holds none.
    ///
    /// - Parameter depth: how far down to look; some programs unpack `X.zip` to `X.SAFE/X.SAFE`.
    /// - Throws: `RasterError` if a folder cannot be listed; `SceneError` if one of several products is
    ///   empty, because its scene would otherwise be dropped silently.
    package static func find(
        at path: String, called address: String, in files: SceneFiles = SceneFiles(), depth: Int = 2
    ) throws -> [SafeProduct] {
        func product(_ folder: String, metadata: String?) -> [SafeProduct] {
            [SafeProduct(address: address, folder: folder, metadata: metadata, files: files)]
        }
        if isProductXML(SourceAddress.name(of: path)) {
            return product(SourceAddress.folder(of: path), metadata: path)
        }
        let names = try files.list(path)
        if let xml = names.first(where: isProductXML) {
            return product(path, metadata: SourceAddress.join(path, xml))
        }
        if names.contains("GRANULE"), try holdsImages(SourceAddress.join(path, "GRANULE"), files) {
            return product(path, metadata: nil)
        }
        guard depth > 0 else { return [] }
        let found = try productNames(among: names, inArchive: Location(path).isArchived).map {
            name -> (name: String, products: [SafeProduct]) in
            var entryPath = SourceAddress.join(path, name)
            if name.lowercased().hasSuffix(".zip") {
                try files.checkArchive(entryPath)
                entryPath = SourceAddress.archive(entryPath)
            }
            return (name, products: try find(at: entryPath, called: address, in: files, depth: depth - 1))
        }
        let products = found.flatMap(\.products)
        if !products.isEmpty,
            let emptyProduct = found.first(where: { $0.products.isEmpty && $0.name.hasPrefix("S2") })
        {
            throw SceneError(
                "cannot read scene \(SourceAddress.join(address, emptyProduct.name).onOneLine): it "
                    + "has neither images nor the product's XML; restore it, or move it out of the "
                    + "folder")
        }
        return products
    }

    /// Returns the names of the products in a folder: `X.SAFE`, and Sentinel-2 zips without an unpacked copy.
    private static func productNames(among names: [String], inArchive: Bool) -> [String] {
        let folders = names.filter {
            $0.lowercased().hasSuffix(".safe") && $0.lowercased() != "manifest.safe"
        }
        return inArchive ? folders : folders + archives(among: names, unpacked: folders)
    }

    /// Names of zips of Sentinel-2 products that are not unpacked beside them.
    package static func archives(among names: [String], unpacked folders: [String]) -> [String] {
        let unpacked = Set(folders.map { $0.dropLast(".SAFE".count) })
        return names.filter { name in
            guard let match = name.wholeMatch(of: compiled(/(S2[A-Z]_.*?)(?i:\.safe)?(?i:\.zip)/)) else {
                return false
            }
            return !unpacked.contains(match.1)
        }
    }

    /// Whether a file name is that of a product's own XML, in the new or the old naming.
    package static func isProductXML(_ name: String) -> Bool {
        name.wholeMatch(of: compiled(/MTD_MSI(L1C|L2A)\.xml|S2[A-Z]_[A-Z]{4}_MTD_SAF(L1C|L2A)_.*\.xml/))
            != nil
    }

    private static func holdsImages(_ folder: String, _ files: SceneFiles) throws -> Bool {
        guard files.isFolder(folder) else { return false }
        return try files.list(folder).contains { files.isFolder("\(folder)/\($0)/IMG_DATA") }
    }

    /// Returns one draft per granule.
    ///
    /// - Parameter metres: only images with pixels of this size, where the product has such copies.
    /// - Throws: `SceneError` or `RasterError` when the product's XML or folders cannot be read.
    package func drafts(metres: Int? = nil) throws -> [SceneDraft] {
        guard let metadata else { return try draftsByName() }
        let parsed = try SafeMetadata(files.xml(metadata), called: metadata)
        return try parsed.granules.map { granule in
            var granule = granule
            if let metres, granule.images.contains(where: { $0.hasSuffix("_\(metres)m") }) {
                granule.images.removeAll { !$0.hasSuffix("_\(metres)m") && !$0.contains("_SCL_") }
            }
            return try draft(parsed, granule)
        }
    }

    private func draft(_ product: SafeMetadata, _ granule: SafeMetadata.Granule) throws -> SceneDraft {
        var warnings: [String] = []
        let (images, missing) = try imageFiles(granule, warnings: &warnings)
        let imageFolder = images.first.map { SourceAddress.folder(of: $0.path) } ?? folder
        let granuleInfo = try granuleMetadata(
            near: imageFolder, granule: granule.identifier, warnings: &warnings)
        let name = product.uri ?? SourceAddress.name(of: folder)
        let ids = ProductName(granule.identifier)
        let isAlone = product.granules.count == 1
        let about = Acquisition(
            id: isAlone ? stem(name) : granule.identifier, sensor: .sentinel2, level: product.level,
            acquired: granuleInfo?.acquired ?? product.acquired,
            cloudCover: (isAlone ? product.cloudCover : nil) ?? granuleInfo?.cloudCover ?? product.cloudCover,
            tile: granuleInfo?.tile ?? ids.tile ?? ProductName(name).tile,
            datatake: product.datatake ?? ProductName(name).datatake, strip: granuleInfo?.strip,
            generated: ProductName(name).times.last.flatMap(Timestamp.seconds), baseline: product.baseline)
        var draft = SceneDraft(address: address, about: about, warnings: warnings)
        draft.footprint = isAlone ? product.footprint : nil
        draft.lostOffsets = product.lostOffsets
        draft.lostClassification = missing.contains(BandFileName.classification)
        draft.lostBands = missing.filter { $0 != BandFileName.classification }
        for image in images {
            var evidence = RadiometryEvidence()
            if image.name.band != BandFileName.classification {
                evidence.product = product.radiometry(of: image.esaName)
                evidence.baseline = product.baseline
            }
            draft.sources[image.name.band] = SceneDraft.Source(
                address: image.path, evidence: evidence)
        }
        return draft
    }

    private struct Image {
        var path: String
        var name: BandFileName
        /// The band's name in the product's XML, such as `B04`.
        var esaName: String
    }

    /// The finest existing image of each band that the product's XML lists, and the bands that have none.
    private func imageFiles(
        _ granule: SafeMetadata.Granule, warnings: inout [String]
    ) throws -> (found: [Image], missing: [String]) {
        let listed = BandFolder.bandFiles(granule.images, sensor: .sentinel2)
        let finest = BandFolder.finest(listed)
        var (found, missing) = ([Image](), [String]())
        for band in finest.keys.sorted() {
            let files = listed.filter { $0.1.band == band }
            if let image = try finestExisting(files, of: granule) {
                found.append(image)
            } else {
                missing.append(band)
            }
        }
        guard !found.isEmpty else {
            throw SceneError(
                "cannot read scene \(address.onOneLine): all images listed in its XML are "
                    + "missing; restore the product or remove it from the job")
        }
        if !missing.isEmpty {
            warnings.append(
                "files listed in the product's XML are missing: \(missing.joined(separator: ", "))")
        }
        let coarse = found.filter { $0.name.metres > finest[$0.name.band]!.file.metres }
        if !coarse.isEmpty {
            warnings.append(
                "the highest-resolution files of \(coarse.map(\.name.band).joined(separator: ", ")) are "
                    + "missing; using coarser ones")
        }
        return (found, missing)
    }

    private func finestExisting(_ files: [(String, BandFileName)], of granule: SafeMetadata.Granule) throws
        -> Image?
    {
        var rest = files
        while let next = BandFolder.finest(rest).values.first {
            if let path = try locate(next.name, granule: granule.identifier) {
                return Image(path: path, name: next.file, esaName: esaName(next.name))
            }
            rest.removeAll { $0.0 == next.name }
        }
        return nil
    }

    private func esaName(_ image: String) -> String {
        let tokens = SourceAddress.name(of: image).split(whereSeparator: { "_.".contains($0) })
        return tokens.last { $0.wholeMatch(of: compiled(/B[0-9]{2}|B8A|SCL/)) != nil }.map { String($0) }
            ?? ""
    }

    /// Finds an image that the XML lists: relative to the product, or in `IMG_DATA` for old products.
    private func locate(_ image: String, granule: String) throws -> String? {
        var relativePaths = [image]
        if !image.contains("/") {
            relativePaths = ["", "R10m/", "R20m/", "R60m/"].map {
                "GRANULE/\(granule)/IMG_DATA/\($0)\(image)"
            }
        }
        for relativePath in relativePaths {
            guard let path = SourceAddress.inside(folder, relativePath) else {
                throw SceneError(
                    "cannot read scene \(address.onOneLine): its XML refers to \(image.quoted), "
                        + "which is outside the product; restore the product or remove it from the job")
            }
            // Some archives and programs keep the images as GeoTIFF under the same names.
            let stem = BandFileName.isRaster(path) ? String(path[..<path.lastIndex(of: ".")!]) : path
            let candidates = [path + ".jp2", path] + [".jp2", ".tif", ".TIF", ".tiff"].map { stem + $0 }
            for candidate in candidates where files.isFile(candidate) {
                return candidate
            }
        }
        return nil
    }

    /// Reads the granule's XML from a folder above its images. Returns nil, with a warning, if it is missing.
    private func granuleMetadata(
        near images: String, granule: String, warnings: inout [String]
    ) throws -> GranuleMetadata? {
        var granuleFolder = images
        while granuleFolder.count > folder.count,
            SourceAddress.name(of: SourceAddress.folder(of: granuleFolder)) != "GRANULE"
        {
            granuleFolder = SourceAddress.folder(of: granuleFolder)
        }
        let names = files.isFolder(granuleFolder) ? try files.list(granuleFolder) : []
        // Not every server lists its folders in a way that GDAL understands.
        let usual = "MTD_TL.xml"
        guard
            let xml = names.first(where: {
                $0.wholeMatch(of: compiled(/MTD_TL\.xml|S2.*_MTD_.*_TL_.*\.xml/)) != nil
            })
                ?? (files.status(SourceAddress.join(granuleFolder, usual)) == nil ? nil : usual)
        else {
            warnings.append("the granule's own XML (MTD_TL.xml) is missing")
            return nil
        }
        return GranuleMetadata(try files.xml(SourceAddress.join(granuleFolder, xml)))
    }

    private func stem(_ name: String) -> String { name.hasSuffix(".SAFE") ? String(name.dropLast(5)) : name }

    /// Finds the granules by folder and file names alone, for products whose XML is missing.
    private func draftsByName() throws -> [SceneDraft] {
        let root = SourceAddress.join(folder, "GRANULE")
        let product = ProductName(SourceAddress.name(of: folder))
        var drafts: [SceneDraft] = []
        for granule in try files.list(root) {
            let imageFolder = "\(root)/\(granule)/IMG_DATA"
            guard files.isFolder(imageFolder) else { continue }
            let rasters = try BandFolder.names(in: imageFolder, files).filter(BandFileName.isRaster)
            let sources = BandFolder.finest(BandFolder.bandFiles(rasters, sensor: .sentinel2))
            let names = ProductName(granule)
            var ignoredWarnings: [String] = []
            let granuleInfo = try granuleMetadata(
                near: imageFolder, granule: granule, warnings: &ignoredWarnings)
            let about = Acquisition(
                id: stem(SourceAddress.name(of: folder)), sensor: .sentinel2,
                level: product.level ?? names.level ?? (sources["scl"] == nil ? nil : "L2A"),
                acquired: granuleInfo?.acquired ?? product.times.first.flatMap(Timestamp.seconds),
                cloudCover: granuleInfo?.cloudCover, tile: granuleInfo?.tile ?? names.tile ?? product.tile,
                datatake: product.datatake, strip: granuleInfo?.strip ?? names.strip ?? names.times.last,
                generated: product.times.last.flatMap(Timestamp.seconds),
                baseline: granuleInfo?.baseline ?? product.baseline ?? names.baseline)
            var draft = SceneDraft(
                address: address, about: about,
                warnings: ["the product's XML is missing; bands and baseline are taken from file names"])
            draft.sources = sources.mapValues {
                SceneDraft.Source(
                    address: SourceAddress.join(imageFolder, $0.name),
                    evidence: .ofImage($0.name, baseline: about.baseline))
            }
            drafts.append(draft)
        }
        for index in drafts.indices where drafts.count > 1 {
            drafts[index].about.id += "_\(drafts[index].about.tile ?? "\(index)")"
        }
        return drafts
    }
}
