import CKernels

/// The value of the one scene whose observation of the pixel has the least sum of Euclidean distances to
/// those of the other scenes. It compares all pairs, so its time grows with the square of the dates.
///
/// An observation is the reflectances of all bands that the index uses; only scenes with a value there take
/// part. Each index decides by its own bands, so another index in the job changes none of its pixels.
/// Reflectances and distances are rounded to `step`: equal sums are then equal in floating point, too. Of
/// scenes with equal sums, and so always of two, the first in plan order gives the value: a search puts the
/// newest first, and otherwise it is the order of the request.
struct Medoid: SeriesReducer {
    /// A thousandth of the noise of a good sensor.
    static let step = 1e-5

    let name = "medoid"
    let pick: ScenePick? = .bySpectrum

    func scratchBytes(dates: Int, bands: Int) -> Int { dates * (bands + 2) * 64 }

    func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult) {
        let dates = series.values.count
        arb_medoid(
            series.values, series.bands, dates, series.bands.count / dates, Float(1 / Self.step),
            result.values[0], result.scenes, result.count, scratch)
    }
}
