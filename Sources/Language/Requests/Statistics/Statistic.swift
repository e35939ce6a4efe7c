/// How many values of a pixel become one. This is all that the language, the planner, the renderer and the
/// metadata know of a statistic (HowToChange.md, A statistic).
public struct Statistic: Sendable {
    /// The order in which a kernel gets its values; ties keep the order of the plan.
    enum Order: Sendable { case time, planned, reversed, newest, leastCloud }

    /// What the result's numbers are; colours and units follow from it.
    enum Unit: Sendable { case input, mean, sum, count, spread, perYear, probability }

    /// How a composite finds the one scene that gives a pixel.
    public enum Pick: Hashable, Sendable {
        /// The first scene with a value. Later scenes are not read once each pixel has one.
        case first
        /// By comparing values. A scene without one counts as `worst` where it may still give other outputs.
        case byValue(worst: Float)
        /// By comparing the reflectances of the bands that the value is made of.
        case bySpectrum
    }

    /// What a rule does as `select` of an output without steps (Compositing.md, Rules).
    struct Composite: Sendable {
        /// nil: the value is made of all scenes.
        var pick: Pick?
        /// Whether overlapping scenes of one pass count once. Outside composites they always do.
        var countsPasses = false
        /// A form shows it below the rule.
        let hint: String
        /// The help shows it where the name says too little.
        var help: String?
        /// The outputs have it behind the name.
        var metadata = " of the index of each scene"
    }

    /// The memory of one call of a kernel. NaN is no value.
    struct Call {
        /// A plane for each date.
        let values: [UnsafePointer<Float>?]
        /// The planes of a guide or of bands, those of a date side by side.
        let others: [UnsafePointer<Float>?]
        /// The time of each date.
        let years: [Double]
        /// One plane, or one for each band where the statistic `givesBands`.
        let results: [UnsafeMutablePointer<Float>?]
        /// A kernel that picks writes the place of its date here, from 1.
        let chosen: UnsafeMutablePointer<UInt16>
        let scratch: UnsafeMutableRawPointer
        /// A multiple of 16.
        let pixels: Int

        var dates: Int { values.count }
        var bands: Int { others.count / Swift.max(1, dates) }
    }

    /// A way to the kernel's bits that takes one date after the other, and so keeps no series.
    public struct Running: Sendable {
        /// A plane of results, and `stateBytes` for each of its pixels.
        public typealias Memory = (
            result: UnsafeMutablePointer<Float>, state: UnsafeMutableRawPointer, pixels: Int
        )

        /// The result before the first date. The state begins as zeros.
        public let start: Float
        public let stateBytes: Int
        /// Whether dates must come in the kernel's order. Otherwise `rank` tells their place in it, from 1.
        public let isOrdered: Bool
        public let add: @Sendable (_ values: UnsafePointer<Float>, _ rank: Float, Memory) -> Void
        public var finish: @Sendable (Memory) -> Void = { _ in }
    }

    /// Requests and the keys of tasks have it.
    let name: String
    let title: String
    /// Whether expressions can call it.
    var isFunction = true
    /// How many series it takes. The second is in `Call.others`.
    var arguments = 1
    /// nil: as `select`, too, it is a statistic over time.
    var composite: Composite?
    var order = Order.time
    /// Whether every scene must have a date.
    var usesDates = false
    let unit: Unit
    /// The result of no values.
    var empty = Float.nan
    /// With fewer values it has no result.
    var minValues = 1
    var maxValues = Int.max
    /// Whether all operands are bands, each of which gets a result.
    var givesBands = false
    /// Percentiles of one series share a sort.
    var percent: Int?
    var scratchBytes: @Sendable (_ dates: Int, _ operands: Int) -> Int = { _, _ in 0 }
    /// Steps of arithmetic for a pixel, roughly.
    var cost: @Sendable (_ dates: Int, _ operands: Int) -> Int = { dates, _ in dates }
    /// nil: it needs all values of a pixel together.
    var running: Running?
    /// A pixel's result may depend on that pixel's values alone. Several threads call it at once.
    let kernel: @Sendable (Call) -> Void
}

extension Statistic: Hashable {
    public static func == (a: Self, b: Self) -> Bool { a.name == b.name }

    public func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
