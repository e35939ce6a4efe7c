import CKernels

extension Statistic {
    /// Those of one series but the percentiles, in the order of the help.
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

    // MARK: One of the values

    static let first = uppermost("first", "first in the list", .planned, hint: "Other scenes fill its gaps.")
    static let last = uppermost("last", "last in the list", .reversed, hint: "Other scenes fill its gaps.")
    static let newest = uppermost("newest", "newest", .newest, hint: "Older scenes fill its gaps.")
    static let leastCloud = uppermost(
        "least-cloud", "least cloud", .leastCloud, hint: "The clearest scene; others fill its gaps.")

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
    /// Of equal ones, and so always of two, the first in plan order gives the value.
    static let medoid = Statistic(
        name: "medoid", title: "medoid (the most typical scene)", isFunction: false,
        composite: Composite(
            pick: .bySpectrum, countsPasses: true,
            hint: "One real scene for each pixel, the closest to all others. Suits true colour.",
            help: "the scene closest to all others in the bands of the index",
            metadata: ": the scene whose bands are nearest to those of the others"),
        order: .planned, unit: .input, scratchBytes: { $0 * ($1 + 2) * 64 }, cost: { $0 * $0 / 2 * $1 },
        kernel: {
            arb_medoid(
                $0.values, $0.others, $0.dates, $0.bands, 1e5, $0.results[0], $0.chosen, $0.pixels, $0.scratch
            )
        })

    // MARK: Sums, in float64

    static let count = Statistic(
        name: "count", title: "number of scenes",
        composite: Composite(
            countsPasses: true, hint: "How many scenes have a value.", metadata: ": scenes with a value"),
        unit: .count, empty: 0,
        running: Running(
            start: 0, stateBytes: 0, isOrdered: false, add: { arb_count($0, $2.result, $2.pixels) }),
        kernel: summary(ARB_COUNT))

    static let sum = Statistic(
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

    static let median = Statistic(
        name: "median", title: "median",
        composite: Composite(
            countsPasses: true, hint: "The middle value of all scenes, which single clouds do not change."),
        unit: .input, percent: 50, scratchBytes: selectionBytes, cost: sortCost,
        kernel: { arb_median($0.values, $0.dates, $0.results[0], $0.pixels, $0.scratch) })

    /// Of n values in ascending order the one at place ⌊n / 4⌋, as Sentinel Hub's cloudless mosaics take it.
    static let quartile = Statistic(
        name: "quartile", title: "first quartile", isFunction: false,
        composite: Composite(
            countsPasses: true, hint: "A quarter of the scenes have lower values.",
            help: "the first quartile of their values",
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
                    values[count] = plane[pixel] + 0
                    count += 1
                }
                var sorted = UnsafeMutableBufferPointer(start: values, count: count)
                sorted.sort()
                var (best, length) = (Float.nan, 0)
                // A value that equals the one `length` places earlier has a longer run than any before it.
                for place in 0..<count where values[place] == values[place - length] {
                    (best, length) = (values[place], length + 1)
                }
                call.results[0]?[pixel] = best
            }
        })

    static func percentile(_ percent: Int) -> Statistic {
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
        givesBands: true, scratchBytes: { $0 * ($1 + 2) * 64 }, cost: { 50 * $0 * $1 },
        kernel: { arb_geomedian($0.others, $0.dates, $0.results.count, $0.results, $0.pixels, $0.scratch) })

    // MARK: What several share

    private static func uppermost(_ name: String, _ title: String, _ order: Order, hint: String) -> Statistic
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
                hint: "The \(word) value of all scenes, for each index alone."),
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

    private static func selectionBytes(dates: Int, _: Int) -> Int { dates * Int(ARB_SELECTION_BYTES) }

    private static func sortCost(dates: Int, _: Int) -> Int { 8 * dates }
}

extension Statistic.Running {
    /// Its state is the rank of each pixel's best date so far, as a float.
    fileprivate static func best(sign: Float) -> Self {
        Self(
            start: .nan, stateBytes: 4, isOrdered: false,
            add: {
                arb_keep_best(
                    $0, $1, sign, $2.result, $2.state.assumingMemoryBound(to: Float.self), $2.pixels)
            })
    }

    /// Its result counts the values until the last date.
    fileprivate static func sum(isMean: Bool) -> Self {
        Self(
            start: 0, stateBytes: 8, isOrdered: true,
            add: { arb_accumulate($0, $2.state.assumingMemoryBound(to: Double.self), $2.result, $2.pixels) },
            finish: {
                arb_finish_sums(
                    $0.state.assumingMemoryBound(to: Double.self), isMean ? 1 : 0, $0.result, $0.pixels)
            })
    }
}
