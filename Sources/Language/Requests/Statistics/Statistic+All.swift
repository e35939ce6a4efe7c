import CKernels

/// Defines the built-in statistics over time and binds them to their kernels.
extension Statistic {
    /// The statistics of a single series, except percentiles, in the order of the help.
    static let all = [
        first, last, newest, leastCloud, mean, median, quartile, medoid, min, max, count, sum, std, earliest,
        latest, slope, sen, kendall, geomedian, mode,
    ]

    /// The statistic of this name, `p1` to `p99` among them.
    static func named(_ name: String) -> Statistic? {
        if let known = all.first(where: { $0.name == name }) { return known }
        if name == welch.name { return welch }
        guard name.hasPrefix("p"), name.dropFirst().allSatisfy(\.isNumber),
            let percent = Int(name.dropFirst()), (1...99).contains(percent)
        else { return nil }
        return percentile(percent)
    }

    // MARK: Statistics that pick one observation

    static let first = firstValid("first", "first in the list", .planned, hint: "Other scenes fill its gaps.")
    static let last = firstValid("last", "last in the list", .reversed, hint: "Other scenes fill its gaps.")
    static let newest = firstValid("newest", "newest", .newest, hint: "Older scenes fill its gaps.")
    static let leastCloud = firstValid(
        "least-cloud", "least cloud", .leastCloud, hint: "The clearest scene; others fill its gaps.")

    // `best` keeps the value for which sign · value is lowest, so a sign of 0 keeps the first. `running` is
    // the incremental form of a kernel.
    static let earliest = Statistic(
        name: "earliest", title: "earliest value", usesDates: true, unit: .input, running: .best(sign: 0),
        kernel: best(sign: 0))
    static let latest = Statistic(
        name: "latest", title: "latest value", order: .newest, usesDates: true, unit: .input,
        running: .best(sign: 0), kernel: best(sign: 0))

    static let min = extreme("min", "minimum", "lowest", sign: 1)
    static let max = extreme("max", "maximum", "highest", sign: -1)

    /// The observation with the least sum of distances to the others. Reflectances and distances are rounded
    /// to 10⁻⁵, a thousandth of a good sensor's noise, so that equal sums are equal in floating point, too.
    /// The first in plan order wins a tie, which always occurs with two observations.
    static let medoid = Statistic(
        name: "medoid", title: "medoid (the most typical scene)", isFunction: false,
        composite: Composite(
            pick: .bySpectrum, countsPasses: true,
            hint: "One real scene for each pixel, the closest to all others. Suits true colour.",
            help: "the scene closest to all others in the bands of the index",
            metadata: ": the scene whose bands are nearest to those of the others"),
        order: .planned, unit: .input, scratchBytes: spectrumBytes,
        cost: { dates, bands in dates * dates / 2 * bands },
        kernel: {
            arb_medoid(
                $0.values, $0.others, $0.dates, $0.bands, 1e5, $0.results[0], $0.chosen, $0.pixels, $0.scratch
            )
        })

    // MARK: Sums, in float64

    package static let count = Statistic(
        name: "count", title: "number of scenes",
        composite: Composite(
            countsPasses: true, hint: "The number of scenes with a valid value.",
            metadata: ": scenes with a value"),
        unit: .count, empty: 0,
        running: Running(
            start: 0, stateBytes: 0, isOrdered: false,
            add: { values, _, memory in arb_count(values, memory.result, memory.pixels) }),
        kernel: summary(ARB_COUNT))

    package static let sum = Statistic(
        name: "sum", title: "sum", unit: .sum, running: .sum(isMean: false), kernel: summary(ARB_SUM))

    static let mean = Statistic(
        name: "mean", title: "mean",
        composite: Composite(
            countsPasses: true, hint: "The mean of all scenes. Clouds that the mask misses show through."),
        unit: .mean, running: .sum(isMean: true), kernel: summary(ARB_MEAN))

    static let std = Statistic(
        name: "std", title: "standard deviation", unit: .spread, minValues: 2, kernel: summary(ARB_DEVIATION))

    static let slope = Statistic(
        name: "slope", title: "slope per year", usesDates: true, unit: .perYear, minValues: 3,
        kernel: summary(ARB_SLOPE))

    // MARK: Ranks

    package static let median = Statistic(
        name: "median", title: "median",
        composite: Composite(
            countsPasses: true, hint: "The middle value of all scenes, which single clouds do not change."),
        unit: .input, percent: 50, scratchBytes: selectionBytes, cost: sortCost,
        kernel: { arb_median($0.values, $0.dates, $0.results[0], $0.pixels, $0.scratch) })

    /// Takes index ⌊n / 4⌋ of n sorted values, as Sentinel Hub's cloudless mosaics do.
    static let quartile = Statistic(
        name: "quartile", title: "first quartile", isFunction: false,
        composite: Composite(
            countsPasses: true, hint: "A quarter of the scenes have lower values.",
            help: "the first quartile of the scenes' values",
            metadata: ": the first quartile of the index of each scene"),
        unit: .input, scratchBytes: selectionBytes,
        kernel: { arb_quartile($0.values, $0.dates, $0.results[0], $0.pixels, $0.scratch) })

    /// The most frequent value, and the lowest of equally frequent ones.
    static let mode = Statistic(
        name: "mode", title: "most frequent value", unit: .input, scratchBytes: { dates, _ in 4 * dates },
        cost: sortCost,
        kernel: { call in
            let values = call.scratch.assumingMemoryBound(to: Float.self)
            for pixel in 0..<call.pixels {
                var count = 0
                for case let plane? in call.values where !plane[pixel].isNaN {
                    values[count] = plane[pixel] + 0  // Adding 0 turns −0 into 0.
                    count += 1
                }
                var sorted = UnsafeMutableBufferPointer(start: values, count: count)
                sorted.sort()
                var best = Float.nan
                var length = 0
                // If a value equals the one `length` positions earlier, its run is the longest so far.
                for index in 0..<count where values[index] == values[index - length] {
                    best = values[index]
                    length += 1
                }
                call.results[0]?[pixel] = best
            }
        })

    package static func percentile(_ percent: Int) -> Statistic {
        Statistic(
            name: "p\(percent)", title: "percentile \(percent)", unit: .input, percent: percent,
            scratchBytes: selectionBytes, cost: sortCost,
            kernel: {
                arb_select_percentile(
                    $0.values, $0.dates, Int32(percent), $0.results[0], $0.pixels, $0.scratch)
            })
    }

    static let sen = Statistic(
        name: "sen", title: "Sen's slope per year", usesDates: true, unit: .perYear, minValues: 3,
        maxValues: maxSenValues, scratchBytes: { dates, _ in dates * dates / 2 * Int(ARB_PAIR_BYTES) + 256 },
        cost: { dates, _ in 16 * (dates * dates / 2) },
        kernel: { arb_sen($0.values, $0.years, $0.dates, $0.results[0], $0.pixels, $0.scratch) })

    /// The most values that Sen's slope can take.
    public static let maxSenValues = Int(ARB_SEN_PLANES)

    static let geomedian = Statistic(
        name: "geomedian", title: "geometric median of the bands", isFunction: false, unit: .input,
        givesBands: true, scratchBytes: spectrumBytes, cost: { dates, bands in 50 * dates * bands },
        kernel: { arb_geomedian($0.others, $0.dates, $0.results.count, $0.results, $0.pixels, $0.scratch) })

    // MARK: Shared constructors

    private static func firstValid(_ name: String, _ title: String, _ order: Order, hint: String) -> Statistic
    {
        Statistic(
            name: name, title: title, isFunction: false,
            composite: Composite(pick: .first, hint: hint, metadata: ": the first scene with a value"),
            order: order, usesDates: order == .newest, unit: .input, running: .best(sign: 0),
            kernel: best(sign: 0))
    }

    private static func extreme(_ name: String, _ title: String, _ word: String, sign: Float) -> Statistic {
        Statistic(
            name: name, title: title,
            composite: Composite(
                pick: .byValue(worst: sign * .greatestFiniteMagnitude),
                hint: "The \(word) value of all scenes, computed separately for each index."),
            unit: .input, running: .best(sign: sign), kernel: best(sign: sign))
    }

    /// - Parameter sign: makes the better value the lower one; with 0, the first value is the best.
    private static func best(sign: Float) -> @Sendable (Call) -> Void {
        {
            let guides = $0.others.isEmpty ? $0.values : $0.others
            arb_guided($0.values, guides, $0.dates, sign, $0.results[0], $0.chosen, $0.pixels)
        }
    }

    private static func summary(_ kind: arb_statistic) -> @Sendable (Call) -> Void {
        { arb_summarise(kind, $0.values, $0.years, $0.dates, $0.results[0], $0.pixels) }
    }

    /// Each date needs 16 floats (64 bytes) for each band, and for up to two working values.
    private static func spectrumBytes(dates: Int, bands: Int) -> Int { dates * (bands + 2) * 64 }
    private static func selectionBytes(dates: Int, _: Int) -> Int { dates * Int(ARB_SELECTION_BYTES) }

    private static func sortCost(dates: Int, _: Int) -> Int { 8 * dates }
}

extension Statistic.Running {
    /// Keeps the best value. The state is the rank of each pixel's best date so far, as a float.
    fileprivate static func best(sign: Float) -> Self {
        Self(
            start: .nan, stateBytes: 4, isOrdered: false,
            add: { values, rank, memory in
                let bestRanks = memory.state.assumingMemoryBound(to: Float.self)
                arb_keep_best(values, rank, sign, memory.result, bestRanks, memory.pixels)
            }, picksValue: true)
    }

    /// Accumulates a sum. The result plane holds the count until `finish`.
    fileprivate static func sum(isMean: Bool) -> Self {
        Self(
            start: 0, stateBytes: 8, isOrdered: true,
            add: { values, _, memory in
                let sums = memory.state.assumingMemoryBound(to: Double.self)
                arb_accumulate(values, sums, memory.result, memory.pixels)
            },
            finish: {
                arb_finish_sums(
                    $0.state.assumingMemoryBound(to: Double.self), isMean ? 1 : 0, $0.result, $0.pixels)
            })
    }
}
