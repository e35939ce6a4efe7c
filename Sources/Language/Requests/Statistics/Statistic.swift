/// Describes a reduction of a pixel's time series to one value, such as the median. The parser, planner,
/// renderer and metadata all work from this description (HowToChange.md, A statistic).
public struct Statistic: Sendable {
    /// The order in which a kernel gets its values. `planned` is the job's order of scenes, which also breaks
    /// ties.
    package enum Order: Sendable { case time, planned, reversed, newest, leastCloud }

    /// The kind of quantity that results, which decides colours and units.
    enum Unit: Sendable { case input, mean, sum, count, spread, perYear, probability }

    /// How a composite selects the one scene that supplies a pixel.
    public enum Pick: Hashable, Sendable {
        /// The first scene with a value. Later scenes are not read once each pixel has one.
        case first
        /// Compares values. Nodata counts as `worst` if the scene may still supply other outputs.
        case byValue(worst: Float)
        /// Compares the reflectances of the output's bands.
        case bySpectrum
    }

    /// The statistic's behaviour as a compositing method, without temporal resampling (Rules.md,
    /// Compositing).
    package struct Composite: Sendable {
        /// Is nil if the value combines all scenes.
        var pick: Pick?
        /// Whether overlapping scenes of one pass count once. Outside composites they always do.
        var countsPasses = false
        /// The explanation in web forms.
        let hint: String
        /// Help text, if the name is not self-explanatory.
        var help: String?
        /// The text that follows the name in the metadata of output files.
        var metadata = " of the index of each scene"
    }

    /// The buffers of one kernel call. NaN means nodata.
    package struct Call {
        /// A plane for each date.
        package let values: [UnsafePointer<Float>?]
        /// The planes of an index that ranks scenes, or of bands, grouped by date.
        package let others: [UnsafePointer<Float>?]
        /// The time of each date, in years.
        package let years: [Double]
        /// One plane, or one for each band where the statistic `givesBands`.
        package let results: [UnsafeMutablePointer<Float>?]
        /// A kernel that selects a date writes that date's position here, counted from 1.
        package let chosen: UnsafeMutablePointer<UInt16>
        package let scratch: UnsafeMutableRawPointer
        /// The number of pixels, a multiple of 16.
        package let pixels: Int

        package init(
            values: [UnsafePointer<Float>?], others: [UnsafePointer<Float>?], years: [Double],
            results: [UnsafeMutablePointer<Float>?], chosen: UnsafeMutablePointer<UInt16>,
            scratch: UnsafeMutableRawPointer, pixels: Int
        ) {
            self.values = values
            self.others = others
            self.years = years
            self.results = results
            self.chosen = chosen
            self.scratch = scratch
            self.pixels = pixels
        }

        var dates: Int { values.count }
        var bands: Int { others.count / Swift.max(1, dates) }
    }

    /// An incremental form of the kernel, which gives identical results without storing the series.
    public struct Running: Sendable {
        /// A plane of results, and `stateBytes` for each of its pixels.
        public typealias Memory = (
            result: UnsafeMutablePointer<Float>, state: UnsafeMutableRawPointer, pixels: Int
        )

        /// The result before the first date. The state begins as zeros.
        public let start: Float
        public let stateBytes: Int
        /// Whether dates must be added in the kernel's order. Otherwise `rank` gives each date's position in
        /// that order, from 1.
        public let isOrdered: Bool
        public let add: @Sendable (_ values: UnsafePointer<Float>, _ rank: Float, Memory) -> Void
        public var finish: @Sendable (Memory) -> Void = { _ in }
        /// Whether the result of a single date is its value.
        public var picksValue = false
    }

    /// The name in requests and task keys.
    package let name: String
    let title: String
    /// Whether expressions can call it.
    var isFunction = true
    /// How many series it takes. The second is in `Call.others`.
    package var arguments = 1
    /// Is nil if it is computed as a statistic over time even when `select` names it.
    var composite: Composite?
    package var order = Order.time
    /// Whether every scene must have a date.
    var usesDates = false
    let unit: Unit
    /// The result for a pixel without valid values.
    package var empty = Float.nan
    /// The minimum number of values that gives a result.
    package var minValues = 1
    package var maxValues = Int.max
    /// Whether all operands are bands, each of which gets a result.
    package var givesBands = false
    /// Is set if the statistic is a percentile. Percentiles of one series share a sort.
    var percent: Int?
    package var scratchBytes: @Sendable (_ dates: Int, _ operands: Int) -> Int = { _, _ in 0 }
    /// The approximate number of arithmetic operations per pixel.
    package var cost: @Sendable (_ dates: Int, _ operands: Int) -> Int = { dates, _ in dates }
    /// Is nil if the statistic needs all values of a pixel at once.
    package var running: Running?
    /// A pixel's result may depend on that pixel's values alone. Several threads call it at once.
    package let kernel: @Sendable (Call) -> Void
}

extension Statistic: Hashable {
    public static func == (a: Self, b: Self) -> Bool { a.name == b.name }

    public func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
