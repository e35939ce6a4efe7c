/// A histogram that needs no range in advance, and does not depend on the order in which values and other
/// histograms are added (Engine.md, Area statistics).
///
/// A bin holds the float32 numbers that differ only in their last bits. The histogram ignores as few bits as
/// keep it within `maxBins`, so it is exact for few distinct values, and an outlier costs only one bin.
public struct AdaptiveHistogram {
    private struct Bin {
        /// The bits of the smallest and the largest magnitude in the bin.
        var first = UInt32.max
        var last: UInt32 = 0
        var count = 0

        var low: Double { Double(min(Float(bitPattern: first), Float(bitPattern: last))) }
        var high: Double { Double(max(Float(bitPattern: first), Float(bitPattern: last))) }
    }

    /// The maximum number of bins that hold a value.
    public static let maxBins = 1 << 15

    /// The number of equal bins from which scikit-image chooses Otsu's threshold.
    private static let otsuBins = 256

    /// A hash table with linear probing, which is at most half full.
    private var slots = [Bin](repeating: Bin(), count: 2 * maxBins)
    private var binCount = 0
    private var ignoredBits: UInt32 = 0

    public init() {}

    /// Adds the finite values.
    public mutating func add(_ values: UnsafeBufferPointer<Float>) {
        if binCount == 0, values.count > Self.maxBins {
            ignoredBits =
                Self.bitsToIgnore(in: values, beyond: 7) ?? Self.bitsToIgnore(in: values, beyond: 0) ?? 0
        }
        var next = 0
        while next < values.count {
            let shift = ignoredBits
            binCount = slots.withUnsafeMutableBufferPointer { [binCount] slots in
                var count = binCount
                while next < values.count, count <= Self.maxBins {
                    // Adding 0 turns −0 into 0.
                    let value = values[next] + 0
                    next += 1
                    guard value.isFinite else { continue }
                    let bin = Bin(first: value.bitPattern, last: value.bitPattern, count: 1)
                    count &+= Self.insert(bin, into: slots, ignoring: shift)
                }
                return count
            }
            coarsenToFit()
        }
    }

    /// Returns a lower bound for `ignoredBits` that is at most seven above `shift`, or nil if it finds none.
    /// Finding that number by repeated coarsening would take longer than adding the values of a task.
    private static func bitsToIgnore(in values: UnsafeBufferPointer<Float>, beyond shift: UInt32) -> UInt32? {
        // Distant bins may share a bit of this set, which can only lower the bound.
        var seen = [UInt64](repeating: 0, count: 1 << 14)
        for value in values where value.isFinite {
            let bits = (value + 0).bitPattern
            let key = (bits &>> shift ^ (bits >> 31) << 19) & 0xF_FFFF
            seen[Int(key >> 6)] |= 1 &<< UInt64(key & 63)
        }
        seen.removeAll { $0 == 0 }
        var bound: UInt32?
        for level in UInt32(0)...6 {
            // The lowest bit of each group of `width` bits says whether the group has a value.
            let width = UInt64(1) << level
            let lowestBits = UInt64.max / (.max >> (64 - width))
            guard seen.reduce(0, { $0 + ($1 & lowestBits).nonzeroBitCount }) > maxBins else { break }
            bound = shift + level + 1
            seen = seen.map { $0 | $0 >> width }
        }
        return bound
    }

    /// The encoded histogram of one task, whose counts fit into 32 bits.
    public var words: [UInt32] {
        [UInt32](unsafeUninitializedCapacity: 3 * binCount + 4) { words, count in
            words[0] = ignoredBits
            var end = 1
            // The next bin overwrites an empty slot, which is faster than a branch.
            for bin in slots {
                (words[end], words[end + 1], words[end + 2]) = (bin.first, bin.last, UInt32(bin.count))
                end += 3 * bin.count.signum()
            }
            count = end
        }
    }

    /// Adds the `words` of another histogram, and returns false if they are damaged.
    public mutating func add(words: [UInt32]) -> Bool {
        guard words.count % 3 == 1, words[0] < 23 else { return false }
        if words[0] > ignoredBits { coarsen(to: words[0]) }
        for index in stride(from: 1, to: words.count, by: 3) {
            let bin = Bin(first: words[index], last: words[index + 1], count: Int(words[index + 2]))
            guard bin.count > 0, bin.first >> words[0] == bin.last >> words[0], bin.low.isFinite else {
                return false
            }
            insert(bin)
            coarsenToFit()
        }
        return true
    }

    @inline(__always)
    private mutating func coarsenToFit() {
        while binCount > Self.maxBins { coarsen(to: ignoredBits + 1) }
    }

    @inline(__always)
    private mutating func insert(_ bin: Bin) {
        let shift = ignoredBits
        binCount += slots.withUnsafeMutableBufferPointer { Self.insert(bin, into: $0, ignoring: shift) }
    }

    /// Returns 1 if the bin takes a new slot, and otherwise 0.
    @inline(__always)
    private static func insert(
        _ bin: Bin, into slots: UnsafeMutableBufferPointer<Bin>, ignoring shift: UInt32
    ) -> Int {
        let key = bin.first &>> shift
        // Multiplying by the golden ratio spreads consecutive keys evenly over the 2¹⁶ slots.
        var slot = Int((key &* 0x9E37_79B9) &>> 16)
        // The minimum is 0 for an empty slot and for the bin's own, and needs only one branch.
        while min(slots[slot].count, Int(slots[slot].first &>> shift ^ key)) != 0 {
            slot = (slot + 1) & 0xFFFF
        }
        let known = slots[slot]
        slots[slot] = Bin(
            first: min(known.first, bin.first), last: max(known.last, bin.last),
            count: known.count + bin.count)
        return known.count == 0 ? 1 : 0
    }

    private mutating func coarsen(to bits: UInt32) {
        let bins = slots.filter { $0.count > 0 }
        slots.withUnsafeMutableBufferPointer { $0.update(repeating: Bin()) }
        binCount = 0
        ignoredBits = bits
        for bin in bins { insert(bin) }
    }

    private var sortedBins: [Bin] { slots.filter { $0.count > 0 }.sorted { $0.low < $1.low } }

    /// Returns the percentile as numpy interpolates it and its largest possible error, or nil without values.
    public func percentile(_ percent: Double) -> (value: Double, error: Double)? {
        let bins = sortedBins
        guard !bins.isEmpty else { return nil }
        /// The values of a bin are assumed to be evenly spaced. Only its first and last are known.
        func value(at rank: Int) -> (value: Double, error: Double) {
            var rank = rank
            var index = 0
            while rank >= bins[index].count {
                rank -= bins[index].count
                index += 1
            }
            let bin = bins[index]
            guard rank > 0, rank < bin.count - 1 else { return (rank == 0 ? bin.low : bin.high, 0) }
            let value = bin.low + (bin.high - bin.low) * Double(rank) / Double(bin.count - 1)
            return (value, max(value - bin.low, bin.high - value))
        }
        let position = percent / 100 * Double(bins.reduce(-1) { $0 + $1.count })
        let below = value(at: Int(position))
        let above = value(at: Int(position.rounded(.up)))
        return (
            below.value + (above.value - below.value) * (position - position.rounded(.down)),
            max(below.error, above.error)
        )
    }

    /// Returns Otsu's threshold and the width of the equal bins that it was chosen from, or nil without
    /// values. The threshold is the centre of the last bin of the lower class.
    public func otsuThreshold() -> (value: Double, error: Double)? {
        let bins = sortedBins
        guard let low = bins.first?.low, let high = bins.last?.high else { return nil }
        guard low < high else { return (low, 0) }
        let width = (high - low) / Double(Self.otsuBins)
        var counts = [Double](repeating: 0, count: Self.otsuBins)
        for bin in bins {
            let start = (bin.low - low) / width
            let end = (bin.high - low) / width
            let touched = min(Int(start), Self.otsuBins - 1)...min(Int(end), Self.otsuBins - 1)
            for index in touched {
                let overlap = min(end, Double(index + 1)) - max(start, Double(index))
                counts[index] += Double(bin.count) * (touched.count == 1 ? 1 : overlap / (end - start))
            }
        }
        let total = (
            count: counts.reduce(0, +),
            sum: counts.enumerated().reduce(0) { $0 + Double($1.offset) * $1.element }
        )
        var lower = (count: 0.0, sum: 0.0)
        var best = (index: 0, variance: 0.0)
        for (index, count) in counts.dropLast().enumerated() {
            lower = (lower.count + count, lower.sum + Double(index) * count)
            let upperCount = total.count - lower.count
            let distance = lower.sum / lower.count - (total.sum - lower.sum) / upperCount
            let variance = lower.count * upperCount * distance * distance
            if variance > best.variance { best = (index, variance) }
        }
        return (low + (Double(best.index) + 0.5) * width, width)
    }
}
