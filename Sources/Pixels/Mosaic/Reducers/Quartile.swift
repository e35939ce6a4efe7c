import CKernels

/// The first quartile: of n values in ascending order the one at place ⌊n / 4⌋, counted from 0, as Sentinel
/// Hub's cloudless mosaics take it. As with every rule the values are those of the index; for the quartile of
/// a band, the index is that band (the expression `red=red`).
struct Quartile: SeriesReducer {
    let name = "quartile"

    func scratchBytes(dates: Int, bands: Int) -> Int { dates * Int(ARB_SELECTION_BYTES) }

    func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult) {
        arb_quartile(series.values, series.values.count, result.values[0], result.count, scratch)
    }
}
