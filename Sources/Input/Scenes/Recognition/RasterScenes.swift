import Mosaic
import Raster

/// A single file as a scene, or as one for each of its dates: bands by `bands`, by their descriptions, or by
/// the file's own name.
struct RasterScenes {
    /// Of the request: band name → band number. In a file of several rasters it counts these.
    let bands: [String: Int]
    let wishes: ReadingWishes
    let files: SceneFiles

    /// - Throws: `SceneError` when nothing tells which band is which, `NoScene` for a part of a product that
    ///   is no band; `RasterError` when it cannot be read.
    func drafts(_ path: String, called address: String) throws -> [SceneDraft] {
        try BandFolder.refusePacked([path], called: address)
        let products = DescribedScenes(wishes: wishes, files: files, bands: bands)
        let described = try products.drafts(ofFile: path, called: address)
        guard described.isEmpty else { return described }
        let raster = try RasterContents(path, in: files, wishes)
        do {
            return try raster.steps(of: draft(raster, called: address))
        } catch let error as SceneError {
            // A preview has bands, too.
            if error.isAboutBands, !NoScene.isStray(path, in: files),
                let plain = PlainScenes.draft(of: raster, wishes, files, called: address)
            {
                return try raster.steps(of: plain)
            }
            // Angles and flags lie beside the bands of a product.
            // And heat lies beside rain.
            let isOther =
                error == unnamed(raster, address) && (raster.hasVariables || raster.layers.count == 1)
            guard isOther || raster.layers.count == 1 && products.isNamed(path) else { throw error }
            throw NoScene(address, error.description)
        }
    }

    /// By the names that bands of reflectance have.
    private func draft(_ raster: RasterContents, called address: String) throws -> SceneDraft {
        let labels = raster.layers.map(\.label)
        if let product = wishes.product, product.isDescribed {
            throw SceneError(
                "cannot read scene \(address.onOneLine): its name and its bands are not those of "
                    + "\(product.title) (\(product.bandNames.joined(separator: ", "))); "
                    + "assign them with `bands`",
                isAboutBands: product.bands.isEmpty)
        }
        let stack = try StackBands(
            labels, in: files.names(above: raster.path) + [raster.fullLabel].compactMap(\.self),
            isNamed: !bands.isEmpty, as: wishes.product,
            called: address)
        var draft = stack.draft(id: raster.stem, called: address)
        var numbers = bands.isEmpty ? stack.numbers : bands
        if numbers.isEmpty, stack.owner.sensor == .earthDaily, labels.count >= 4 {
            for band in Product.earthDaily.bands where band.number ?? 0 <= labels.count {
                numbers[band.name] = band.number
            }
            draft.warnings.append("the bands have no names; assuming blue, green, red and nir in this order")
        }
        guard !numbers.isEmpty else { throw unnamed(raster, address) }
        draft.sources =
            try bands.isEmpty
            ? numbers.mapValues { raster.layers[$0 - 1].source } : raster.sources(bands, called: address)
        if bands.isEmpty { try CodeDoubt.check(draft, in: files) }
        let own = PlainScenes.sources(in: raster, wishes, byNumber: false)
        draft.sources.merge(own.filter { draft.about.product?.band($0.key) == nil }) { known, _ in known }
        for name in draft.sources.keys { draft.sources[name]?.evidence = stack.evidence }
        draft.otherBands = labels.map { NameWords($0).identifier }.filter(BandWords.isBand)
        return draft
    }

    private func unnamed(_ raster: RasterContents, _ address: String) -> SceneError {
        let names = raster.layers.map(\.label)
        let count = names.count == 1 ? "its band" : "its \(names.count) bands"
        let reason =
            names.allSatisfy(\.isEmpty)
            ? "nothing names \(count)"
            : "it has no band with a name of reflectance, but \(raster.numbered)"
        return SceneError(
            "cannot read scene \(address.onOneLine): \(reason); assign them by number: `bands=red=N,nir=N`, "
                + PlainScenes.offer(raster) + BandWords.pointer, isAboutBands: true)
    }
}
