import CKernels

/// Merges the partial zonal statistics of one field from all tasks that touch it.
public struct FieldSum {
    /// The merged counts and moments.
    public private(set) var record = FieldRecord()
    /// The ground area, which is empty unless the job has `AreaRules`.
    public var ground = AreaSum()
    /// The field's statistics as CSV text, if one task covered the whole field and formatted them.
    package private(set) var formattedCells: [UInt8]?
    /// A sorted histogram. Each entry has a value, its pixel count, and the sum of their coverage fractions.
    private var entries: [Entry] = []

    private struct Entry {
        let value: Float
        let count: UInt32
        let weight: Double
    }

    private let hasValues: Bool

    /// Creates an empty sum.
    ///
    /// - Parameter hasValues: whether pixel values follow the records. Only percentiles need them.
    public init(hasValues: Bool = true) { self.hasValues = hasValues }

    /// Adds a record and the packed values that follow it.
    ///
    /// - Returns: false when they are damaged.
    public mutating func add(_ record: FieldRecord, _ packed: UnsafeRawBufferPointer) -> Bool {
        self.record += record
        guard formattedCells == nil else { return false }
        if record.isFormatted {
            formattedCells = Array(packed)
            return entries.isEmpty
        }
        guard !packed.isEmpty else { return record.weight == 0 || !hasValues }
        let capacity = packed.count / 2 + 1
        let new = withUnsafeTemporaryAllocation(of: Float.self, capacity: capacity) { values in
            withUnsafeTemporaryAllocation(of: UInt32.self, capacity: capacity) { counts in
                withUnsafeTemporaryAllocation(of: Double.self, capacity: capacity) { weights -> [Entry]? in
                    let found = arb_field_unpack(
                        packed.baseAddress!.assumingMemoryBound(to: UInt8.self), packed.count,
                        values.baseAddress!, counts.baseAddress!, weights.baseAddress!)
                    guard (0..<capacity).contains(found) else { return nil }
                    return (0..<found).map {
                        Entry(value: values[$0], count: counts[$0], weight: weights[$0])
                    }
                }
            }
        }
        guard let new else { return false }
        entries = entries.isEmpty ? new : Self.merged(entries, new)
        return true
    }

    /// Merges two sorted histograms. Entries of equal value keep their order, with those of `a` first.
    private static func merged(_ a: [Entry], _ b: [Entry]) -> [Entry] {
        var merged = [Entry]()
        var index = 0
        merged.reserveCapacity(a.count + b.count)
        for entry in a {
            while index < b.count, b[index].value < entry.value {
                merged.append(b[index])
                index += 1
            }
            merged.append(entry)
        }
        return merged + b[index...]
    }

    /// Returns the percentiles of a table's row, or none if no pixel is valid.
    package func quantiles(for format: RowFormat) -> [Double] {
        guard record.weight > 0, !format.quantiles.isEmpty else { return [] }
        // If all values are equal, as for a point, the quantiles repeat the minimum.
        return record.minimum == record.maximum
            ? format.quantiles.map { _ in Double(record.minimum) } : quantiles(format.quantiles)
    }

    /// Returns the weighted quantiles for fractions given in ascending order.
    ///
    /// Quantiles are interpolated linearly. A pixel's position depends on its weight and rank, such that n
    /// pixels of equal weight are (n − 1)⁻¹ apart, as for unweighted quantiles.
    public func quantiles(_ shares: [Double]) -> [Double] {
        let count = Double(entries.reduce(0) { $0 + Int($1.count) })
        let total = entries.reduce(0) { $0 + $1.weight }
        var found = [Double]()
        var weightBelow = 0.0
        var pixelsBelow = 0.0
        var last = (value: Double(entries[0].value), position: 0.0)
        for entry in entries {
            let weight = entry.weight / Double(entry.count)
            let value = Double(entry.value)
            // Positions run from 0 to total · (count − 1). This is the position of the entry's first pixel.
            let first = pixelsBelow * weight + (count - 1) * weightBelow
            while found.count < shares.count, shares[found.count] * total * (count - 1) <= first {
                let position = shares[found.count] * total * (count - 1)
                let fraction =
                    first > last.position ? (position - last.position) / (first - last.position) : 1
                found.append(last.value + fraction * (value - last.value))
            }
            pixelsBelow += Double(entry.count)
            weightBelow += entry.weight
            last = (value, (pixelsBelow - 1) * weight + (count - 1) * (weightBelow - weight))
            while found.count < shares.count, shares[found.count] * total * (count - 1) <= last.position {
                found.append(value)
            }
        }
        while found.count < shares.count { found.append(last.value) }
        return found
    }
}
