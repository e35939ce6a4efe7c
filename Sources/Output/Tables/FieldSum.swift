import CKernels

/// The records of a field, of all its tasks together.
public struct FieldSum {
    /// All but the values.
    public private(set) var record = FieldRecord()
    /// Empty without `AreaRules`.
    public var ground = AreaSum()
    /// The cells of the field's statistics, if one task covered the whole field and formatted them.
    private(set) var formattedCells: [UInt8]?
    /// In order: a value, how many pixels have about that one, and the sum of their shares in the field.
    private var entries: [Entry] = []

    private struct Entry {
        let value: Float
        let count: UInt32
        let weight: Double
    }

    /// No pixels yet.
    public init() {}

    /// Adds a record and the values behind it.
    ///
    /// - Returns: false when they are damaged.
    public mutating func add(_ record: FieldRecord, _ packed: UnsafeRawBufferPointer) -> Bool {
        self.record += record
        guard formattedCells == nil else { return false }
        if record.isFormatted {
            formattedCells = Array(packed)
            return entries.isEmpty
        }
        guard !packed.isEmpty else { return record.weight == 0 }
        let room = packed.count / 2 + 1
        let new = withUnsafeTemporaryAllocation(of: Float.self, capacity: room) { values in
            withUnsafeTemporaryAllocation(of: UInt32.self, capacity: room) { counts in
                withUnsafeTemporaryAllocation(of: Double.self, capacity: room) { weights -> [Entry]? in
                    let found = arb_field_unpack(
                        packed.baseAddress!.assumingMemoryBound(to: UInt8.self), packed.count,
                        values.baseAddress!, counts.baseAddress!, weights.baseAddress!)
                    guard (0..<room).contains(found) else { return nil }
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

    /// Both lists keep their order: the first and the last pixel of a bin stay at its ends.
    private static func merged(_ a: [Entry], _ b: [Entry]) -> [Entry] {
        var (merged, place) = ([Entry](), 0)
        merged.reserveCapacity(a.count + b.count)
        for entry in a {
            while place < b.count, b[place].value < entry.value {
                merged.append(b[place])
                place += 1
            }
            merged.append(entry)
        }
        return merged + b[place...]
    }

    /// The values below which these shares of the field lie, ascending.
    ///
    /// Between two pixels they run in a straight line, and a pixel's place depends on its weight and on how
    /// many lie below it: n pixels of equal weight are (n − 1)⁻¹ apart, as for quantiles without weights.
    public func quantiles(_ shares: [Double]) -> [Double] {
        let count = Double(entries.reduce(0) { $0 + Int($1.count) })
        let total = entries.reduce(0) { $0 + $1.weight }
        var (found, below, number) = ([Double](), 0.0, 0.0)
        var last = (value: Double(entries[0].value), place: 0.0)
        for entry in entries {
            let weight = entry.weight / Double(entry.count)
            let value = Double(entry.value)
            let first = number * weight + (count - 1) * below
            while found.count < shares.count, shares[found.count] * total * (count - 1) <= first {
                let place = shares[found.count] * total * (count - 1)
                let way = first > last.place ? (place - last.place) / (first - last.place) : 1
                found.append(last.value + way * (value - last.value))
            }
            number += Double(entry.count)
            below += entry.weight
            last = (value, (number - 1) * weight + (count - 1) * (below - weight))
            while found.count < shares.count, shares[found.count] * total * (count - 1) <= last.place {
                found.append(value)
            }
        }
        while found.count < shares.count { found.append(last.value) }
        return found
    }
}
