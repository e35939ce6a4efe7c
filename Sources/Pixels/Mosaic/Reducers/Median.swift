import CKernels

/// The middle value; of an even number, the mean of the two in the middle.
struct Median: SeriesReducer {
    let name = "median"

    func scratchBytes(dates: Int, bands: Int) -> Int { dates * Int(ARB_SELECTION_BYTES) }

    func reduce(_ series: PixelSeries, scratch: UnsafeMutableRawPointer, into result: ReducerResult) {
        arb_median(series.values, series.values.count, result.values[0], result.count, scratch)
    }
}
