import Basics
import Formats
import Products
import Requests

// Reads the names of bands for advice. Files that cannot be opened are left out, because another error is
// being reported.

extension StoredBands {
    init(_ raster: RasterContents, in files: SceneFiles) {
        let names = zip(raster.layers, PlainScenes.undatedLabels(of: raster)).enumerated().map {
            index, band in
            FormulaNames.isBand(band.1.identifier) ? band.1.identifier : "b\(band.0.number ?? index + 1)"
        }
        let info = raster.hasVariables ? nil : try? files.info(raster.path)
        self.init(
            names: names == ["b1"] ? [PlainScenes.name(of: raster.stem)] : names,
            grid: info?.grid, sample: info?.bands[0].sample,
            time: NamedDate.of([SourceAddress.name(of: raster.path)])?.start)
    }

    /// Returns the bands of the first rasters in a folder, and of one raster for each further name.
    static func sample(of folder: String, _ files: SceneFiles, _ readOptions: ReadOptions) throws
        -> [StoredBands]
    {
        var seen: Set<String> = []
        let paths = try BandFolder.names(in: folder, files).filter(BandFileName.isRaster).map {
            SourceAddress.join(folder, $0)
        }
        return paths.filter { !readOptions.isOtherInput($0) }.enumerated().filter { index, path in
            seen.insert(PlainScenes.name(of: SourceAddress.name(of: path))).inserted || index < maxListed
        }.prefix(2 * maxListed + 1).compactMap { _, path in
            (try? RasterContents(path, in: files, readOptions, of: .plain)).map { StoredBands($0, in: files) }
        }
    }
}
