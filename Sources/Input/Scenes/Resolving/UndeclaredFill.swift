import Mosaic
import Raster

/// Images that name no value for no data are often filled with 0 in all bands (Radiometry.md, No data and
/// zero). Where each band has a file of its own, the others have to be asked whether a 0 is dark or fill.
enum UnnamedFill {
    /// The files of the scene's other bands, if they are such an image together; sorted by address.
    static func companions(of source: SceneDraft.Source, _ info: RasterInfo, in draft: SceneDraft)
        -> [SourceFile]
    {
        guard info.bands.count == 1, let sample = info.bands.first?.sample,
            !sample.isInteger || draft.about.sensor == .plain, isPart(info, of: info.grid, sample)
        else { return [] }
        let others = draft.sources.filter { name, other in
            BandName.common.contains(name) && other.address != source.address
                && other.isLocal == source.isLocal
        }
        return Set(others.values.map(\.address)).sorted().compactMap { address in
            do {
                let other = try draft.files.info(address)
                return isPart(other, of: info.grid, sample) ? other.file : nil
            } catch {
                // The job may do without this band; the bands that it reads name what is wrong.
                return nil
            }
        }
    }

    private static func isPart(_ info: RasterInfo, of grid: Grid, _ sample: SampleType) -> Bool {
        guard info.bands.count == 1, info.grid == grid, let band = info.bands.first else { return false }
        let canBe = sample == .uint8 || !sample.isInteger
        return canBe && band.sample == sample && band.nodata == nil && !band.hasMask
    }
}
