import Products
import Requests

/// Reads the output folder of an earlier job as input scenes. Its `mosaic.json` gives the output name and the
/// period of each raster. A draft is a scene as known from names and metadata.
enum ResultScenes {
    /// Returns a partial scene for each single-band output, or nothing if this is not an output folder.
    ///
    /// - Throws: `SceneError` or `RasterError` when its `mosaic.json` cannot be read.
    static func drafts(in folder: String, called address: String, _ files: SceneFiles) throws -> [SceneDraft]
    {
        let path = SourceAddress.join(folder, "mosaic.json")
        guard SourceAddress.isLocal(path), files.isFile(path) else { return [] }
        guard let item = ResultItem(try files.json(path)), item.isFromArbutus else { return [] }
        let mosaics = Dictionary(grouping: item.mosaics ?? [], by: \.href)
        return item.assets.sorted { $0.key < $1.key }.compactMap { _, asset in
            guard BandFileName.isRaster(asset.href), let bands = asset.bands, bands.count == 1 else {
                return nil
            }
            let mosaic = mosaics[asset.href]?.first
            let file = SourceAddress.name(of: asset.href)
            let (start, end) = mosaic.map { ($0.start, $0.end) } ?? (item.start, item.end)
            var draft = SceneDraft(
                address: address, files: files,
                about: Acquisition(id: BandFileName.stem(file), sensor: .plain))
            draft.about.date = SceneDate(period: mosaic?.period, from: start, to: end, .item)
            var source = SceneDraft.Source(address: SourceAddress.join(folder, file))
            source.evidence.item = BandFacts(item: [bands[0].json])
            source.evidence.item.isReflectance = false
            draft.sources = [FormulaNames.identifier(bands[0].name): source]
            // Drafts with the same `whole` key and date are later merged into one scene.
            draft.whole = path
            return draft
        }
    }
}
