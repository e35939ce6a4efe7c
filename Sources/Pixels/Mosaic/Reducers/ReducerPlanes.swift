// What a reducer is handed. The memory is the renderer's, and valid during the call.

/// What one scene shows of some pixels.
public struct Observation {
    /// Meaningless where the reason is not `valid`.
    public let values: UnsafePointer<Float>
    /// Raw values of `Reason`.
    public let reasons: UnsafePointer<UInt8>
    /// The scene's place in its task, from 1.
    public let scene: UInt16
    /// Seconds since 1970, UTC; NaN for a scene without a date, which no reducer gets that `needsDates`.
    public let date: Double

    public init(values: UnsafePointer<Float>, reasons: UnsafePointer<UInt8>, scene: UInt16, date: Double) {
        (self.values, self.reasons, self.scene, self.date) = (values, reasons, scene, date)
    }
}

/// The values of some pixels on all dates, in the order of the scenes. Dates without any may be left out.
public struct PixelSeries {
    /// A plane for each date, NaN where it has no value.
    public let values: [UnsafePointer<Float>?]
    /// As `Observation.date`.
    public let dates: [Double]
    /// For a reducer that picks `bySpectrum`: the planes of reflectance, those of a date side by side.
    public let bands: [UnsafePointer<Float>?]

    public init(values: [UnsafePointer<Float>?], dates: [Double], bands: [UnsafePointer<Float>?] = []) {
        (self.values, self.dates, self.bands) = (values, dates, bands)
    }
}

/// Where the result of some pixels goes. What it holds where no scene has a value is ignored.
public struct ReducerResult {
    /// Pixels.
    public let count: Int
    /// A plane for each output, NaN at first.
    public let values: [UnsafeMutablePointer<Float>]
    /// Without a `pick`, how many values each pixel has, counted by the renderer. With one, the reducer
    /// writes its choice here: `Observation.scene`, or the place in a `PixelSeries` from 1. Unless provenance
    /// is recorded, only a `RunningReducer` has the counts, and only a `SeriesReducer` is asked for its
    /// choice.
    public let scenes: UnsafeMutablePointer<UInt16>?

    public init(count: Int, values: [UnsafeMutablePointer<Float>], scenes: UnsafeMutablePointer<UInt16>?) {
        (self.count, self.values, self.scenes) = (count, values, scenes)
    }
}
