import Basics
import Formats
import Requests

/// Finds the other band files that are needed to tell whether a 0 is a dark pixel or fill. Images without a
/// declared nodata value are often filled with 0 in all bands (Radiometry.md, Nodata and zero).
enum UndeclaredFill {
    /// Returns the scene's other band files with the same grid and type and no nodata, sorted by address.
    static func companions(of source: SceneDraft.Source, _ info: RasterInfo, in draft: SceneDraft)
        -> [SourceFile]
    {
        guard info.bands.count == 1, let sample = info.bands.first?.sample,
            !sample.isInteger || draft.about.sensor == .plain, isCompanion(info, of: info.grid, sample)
        else { return [] }
        let others = draft.sources.filter { name, other in
            BandName.common.contains(name) && other.address != source.address
                && other.isLocal == source.isLocal
        }
        return Set(others.values.map(\.address)).sorted().compactMap { address in
            // The job may not need this band. If it does, the error is reported when the band is opened.
            guard let other = try? draft.files.info(address) else { return nil }
            return isCompanion(other, of: info.grid, sample) ? other.file : nil
        }
    }

    private static func isCompanion(_ info: RasterInfo, of grid: Grid, _ sample: SampleType) -> Bool {
        guard info.bands.count == 1, info.grid == grid, let band = info.bands.first else { return false }
        let mayHaveZeroFill = sample == .uint8 || !sample.isInteger
        return mayHaveZeroFill && band.sample == sample && band.nodata == nil && !band.hasMask
    }
}
