import Basics
import Products
import Requests

/// Reads a single raster file as a scene, or as one scene per date. Bands are identified by the `bands`
/// option, by their descriptions or by the file name. A draft is a scene as known from names and metadata.
struct RasterScenes {
    /// The request's mapping from band names to band numbers, or to subdataset numbers in a container file.
    let bands: [String: Int]
    let readOptions: ReadOptions
    let files: SceneFiles

    /// - Throws: `SceneError` if the bands cannot be identified, `NotAScene` for a product's auxiliary file,
    ///   `RasterError` if the file cannot be read.
    func drafts(_ path: String, called address: String) throws -> [SceneDraft] {
        try BandFolder.rejectGzipped([path], called: address)
        let products = ProfileScenes(readOptions: readOptions, files: files, bands: bands)
        let profileDrafts = try products.drafts(ofFile: path, called: address)
        guard profileDrafts.isEmpty else { return profileDrafts }
        let raster = try RasterContents(path, in: files, readOptions, of: readOptions.product ?? .plain)
        do {
            let found = try draft(raster, called: address)
            guard raster.fullLabel != nil, readOptions.product == nil, let product = found.about.product
            else {
                return try raster.steps(of: found)
            }
            // Only the recognised product tells that the series `B4` and `B04` are one band.
            return try RasterContents(path, in: files, readOptions, of: product).steps(of: found)
        } catch let error as SceneError {
            // Preview images have bands too, but must not become scenes.
            if error.isAboutBands, !NotAScene.isStray(path, in: files),
                let plain = PlainScenes.draft(of: raster, readOptions, files, called: address)
            {
                return try raster.steps(of: plain)
            }
            // Skip a product's angle and flag files, and variables that the job does not read, such as
            // temperature beside precipitation.
            let isUnusedVariable =
                error == unnamedBandsError(raster, address)
                && (raster.hasVariables || raster.layers.count == 1)
            guard isUnusedVariable || raster.layers.count == 1 && products.isNamed(path) else { throw error }
            var stray = NotAScene(address, error.description)
            stray.bands = StoredBands(raster, in: files)
            throw stray
        }
    }

    /// Identifies the bands by the usual names and codes of reflectance bands.
    private func draft(_ raster: RasterContents, called address: String) throws -> SceneDraft {
        let labels = raster.layers.map(\.label)
        if let product = readOptions.product, product.isProfileDefined {
            throw SceneError(
                "cannot read scene \(address.onOneLine): its file name and band names do not match "
                    + "\(product.title) (\(product.bandNames.joined(separator: ", "))); "
                    + "assign the bands with `bands`",
                isAboutBands: product.bands.isEmpty)
        }
        let stack = try StackBands(
            labels, in: files.names(above: raster.path) + [raster.fullLabel].compactMap(\.self),
            isNamed: !bands.isEmpty, as: readOptions.product,
            called: address)
        var draft = stack.draft(id: raster.stem, called: address)
        var numbers = bands.isEmpty ? stack.numbers : bands
        if numbers.isEmpty, stack.identity.sensor == .earthDaily, labels.count >= 4 {
            for band in Product.earthDaily.bands where band.number ?? 0 <= labels.count {
                numbers[band.name] = band.number
            }
            draft.warnings.append("the bands have no names; assuming blue, green, red and nir in this order")
        }
        guard !numbers.isEmpty else { throw unnamedBandsError(raster, address) }
        draft.sources =
            try bands.isEmpty
            ? numbers.mapValues { raster.layers[$0 - 1].source } : raster.sources(bands, called: address)
        if bands.isEmpty { try BandCodeCheck.check(draft, in: files) }
        let plainSources = PlainScenes.sources(in: raster, readOptions, byNumber: false)
        draft.sources.merge(plainSources.filter { draft.about.product?.band($0.key) == nil }) { known, _ in
            known
        }
        for name in draft.sources.keys { draft.sources[name]?.evidence = stack.evidence }
        draft.otherBands = labels.map { NameWords($0).identifier }.filter(FormulaNames.isBand)
        return draft
    }

    private func unnamedBandsError(_ raster: RasterContents, _ address: String) -> SceneError {
        let names = raster.layers.map(\.label)
        let count = names.count == 1 ? "its band" : "its \(names.count) bands"
        let reason =
            names.allSatisfy(\.isEmpty)
            ? "the file gives no name for \(count)"
            : "none of its bands has the name of a reflectance band; it has \(raster.numbered)"
        return SceneError(
            "cannot read scene \(address.onOneLine): \(reason); assign them by number: `bands=red=N,nir=N`, "
                + "or use the values as stored: " + StoredBands.advice(for: [StoredBands(raster, in: files)])
                + FormulaNames.inspectHint, isAboutBands: true)
    }
}
