import Mosaic

/// The output folder of an earlier job as scenes: its `mosaic.json` says which raster is which output and
/// period.
enum OwnResults {
    /// A part of a scene for each raster of values; none for another folder.
    ///
    /// - Throws: `SceneError` or `RasterError` when its `mosaic.json` cannot be read.
    static func drafts(in folder: String, called address: String, _ files: SceneFiles) throws -> [SceneDraft]
    {
        let path = SourceAddress.join(folder, "mosaic.json")
        guard SourceAddress.isLocal(path), files.isFile(path) else { return [] }
        let item = try files.json(path)
        guard let about = item["properties"], about["processing:software"]?["arbutus"] != nil else {
            return []
        }
        let mosaics = Dictionary(grouping: about["arbutus:mosaics"]?.array ?? []) { $0["href"]?.string }
        return (item["assets"]?.members ?? []).compactMap { _, asset in
            guard let href = asset["href"]?.string, BandFileName.isRaster(href),
                let bands = asset["bands"]?.array,
                bands.count == 1, let name = bands[0]["name"]?.string
            else { return nil }
            let (time, file) = (mosaics[href]?.first ?? about, SourceAddress.name(of: href))
            var draft = SceneDraft(
                address: address, files: files,
                about: Acquisition(id: BandFileName.stem(file), sensor: .plain))
            draft.about.date = SceneDate(
                period: time["period"]?.string, from: time[first: "datetime", "start_datetime"]?.string,
                to: time["end_datetime"]?.string, .item)
            var source = SceneDraft.Source(address: SourceAddress.join(folder, file))
            source.evidence.item = BandFacts(item: bands)
            source.evidence.item.isReflectance = false
            (draft.sources, draft.whole) = ([BandWords.identifier(name): source], path)
            return draft
        }
    }
}
