/// A length-limited Huffman code. It derives code lengths from symbol frequencies (D. A. Huffman, 1952), and
/// canonical codes from the lengths (RFC 1951, 3.2.2).
struct HuffmanCode {
    /// The code length of each symbol in bits, or 0 for an unused symbol.
    private(set) var lengths: [UInt8]

    /// - Parameters:
    ///   - frequencies: the count of each symbol, for fewer than 2¹⁶ symbols.
    ///   - limit: the maximum code length, at most 15. It must allow a code for every used symbol.
    init(frequencies: [UInt32], limit: Int) {
        lengths = [UInt8](repeating: 0, count: frequencies.count)
        // Sorting by frequency and then by symbol makes the code deterministic.
        var symbols = frequencies.indices.filter { frequencies[$0] > 0 }
            .map { UInt64(frequencies[$0]) << 16 | UInt64($0) }
        symbols.sort()
        guard symbols.count > 1 else {
            for symbol in symbols { lengths[Int(symbol & 0xFFFF)] = 1 }
            return
        }
        var counts = Self.depths(of: symbols.map { $0 >> 16 }, limit: limit)
        Self.shorten(&counts)
        var rarest = symbols.makeIterator()
        for length in stride(from: limit, through: 1, by: -1) {
            for _ in 0..<counts[length] { lengths[Int(rarest.next()! & 0xFFFF)] = UInt8(length) }
        }
    }

    /// Counts the leaves of the Huffman tree at each depth. Deeper leaves are counted at `limit`.
    ///
    /// - Parameter weights: two or more, ascending: then the inner nodes come out ascending as well, and the
    ///   two lightest are always at the heads of two queues.
    private static func depths(of weights: [UInt64], limit: Int) -> [Int] {
        let leaves = weights.count
        var weights = weights
        weights.reserveCapacity(2 * leaves)
        var parents = [Int](repeating: 0, count: 2 * leaves)
        var leaf = 0
        var inner = leaves
        for node in leaves..<(2 * leaves - 1) {
            var sum: UInt64 = 0
            for _ in 0..<2 {
                let takesLeaf = leaf < leaves && (inner == node || weights[leaf] <= weights[inner])
                let lightest = takesLeaf ? leaf : inner
                if takesLeaf { leaf += 1 } else { inner += 1 }
                sum += weights[lightest]
                parents[lightest] = node
            }
            weights.append(sum)
        }
        var depths = [Int](repeating: 0, count: 2 * leaves - 1)
        var counts = [Int](repeating: 0, count: limit + 1)
        for node in stride(from: 2 * leaves - 3, through: 0, by: -1) {
            depths[node] = depths[parents[node]] + 1
            if node < leaves { counts[min(depths[node], limit)] += 1 }
        }
        return counts
    }

    /// Restores a valid tree after depths were clamped. While there are too many leaves, one at the limit
    /// becomes the sibling of the deepest leaf above it.
    private static func shorten(_ counts: inout [Int]) {
        let limit = counts.count - 1
        var codeSpace = (1...limit).reduce(0) { $0 + counts[$1] << (limit - $1) }
        while codeSpace > 1 << limit {
            var above = limit - 1
            while counts[above] == 0 { above -= 1 }
            counts[above] -= 1
            counts[above + 1] += 2
            counts[limit] -= 1
            codeSpace -= 1
        }
    }

    /// Returns each symbol's code in the format of `arb_deflate_emit`: the length in the low 8 bits, and
    /// above them the code with its first bit lowest. An unused symbol gets 0.
    func entries() -> [UInt32] {
        var next = [UInt32](repeating: 0, count: 17)
        for length in lengths where length > 0 { next[Int(length) + 1] += 1 }
        for length in 1...16 { next[length] = (next[length] + next[length - 1]) << 1 }
        return lengths.map { length in
            guard length > 0 else { return 0 }
            defer { next[Int(length)] += 1 }
            let reversed = UInt32(UInt16(truncatingIfNeeded: next[Int(length)]).bitReversed >> (16 - length))
            return reversed << 8 | UInt32(length)
        }
    }
}

extension UInt16 {
    /// The value with its bits in reverse order.
    fileprivate var bitReversed: UInt16 {
        var value = self
        value = value >> 1 & 0x5555 | (value & 0x5555) << 1
        value = value >> 2 & 0x3333 | (value & 0x3333) << 2
        value = value >> 4 & 0x0F0F | (value & 0x0F0F) << 4
        return value.byteSwapped
    }
}
