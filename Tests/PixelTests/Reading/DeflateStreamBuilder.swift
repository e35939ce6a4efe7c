/// Builds a zlib stream token by token (RFC 1950, 1951), to test decoders with unusual or invalid streams.
struct DeflateStreamBuilder {
    /// The uncompressed content of the stream.
    private(set) var plain: [UInt8] = []
    private var bytes: [UInt8] = [0x78, 0x9C]
    private var bitCount = 16
    private var literals: [(code: Int, length: Int)] = []
    private var distances: [(code: Int, length: Int)] = []

    static let fixedLengths = (0..<288).map { $0 < 144 ? 8 : $0 < 256 ? 9 : $0 < 280 ? 7 : 8 }

    var stream: [UInt8] {
        let (low, high) = plain.reduce((1, 0)) { sums, byte in
            let low = (sums.0 + Int(byte)) % 65_521
            return (low, (sums.1 + low) % 65_521)
        }
        return bytes + [high >> 8, high, low >> 8, low].map { UInt8(truncatingIfNeeded: $0) }
    }

    /// Appends a value, least significant bit first.
    mutating func put(_ value: Int, bits: Int) {
        for bit in 0..<bits {
            if bitCount % 8 == 0 { bytes.append(0) }
            bytes[bitCount / 8] |= UInt8(value >> bit & 1) << (bitCount % 8)
            bitCount += 1
        }
    }

    mutating func stored(_ content: [UInt8], isLast: Bool = false) {
        put(isLast ? 1 : 0, bits: 3)
        put(0, bits: -bitCount & 7)
        put(content.count | ~content.count << 16, bits: 32)
        for byte in content { put(Int(byte), bits: 8) }
        plain += content
    }

    mutating func beginFixed(isLast: Bool = true) {
        put(isLast ? 3 : 2, bits: 3)
        (literals, distances) = (Self.codes(Self.fixedLengths), Self.codes([Int](repeating: 5, count: 32)))
    }

    /// Begins the last block, with codes of these lengths.
    mutating func begin(literals: [Int], distances: [Int]) {
        put(5, bits: 3)
        put(literals.count - 257 | (distances.count - 1) << 5 | 15 << 10, bits: 14)
        // Each length is written as itself, in four bits.
        for place in 0..<19 { put(place < 3 ? 0 : 4, bits: 3) }
        for length in literals + distances { put((length, 4)) }
        (self.literals, self.distances) = (Self.codes(literals), Self.codes(distances))
    }

    /// Appends a literal, end-of-block or length symbol.
    mutating func symbol(_ symbol: Int) {
        put(literals[symbol])
        if symbol < 256 { plain.append(UInt8(symbol)) }
    }

    /// A distance before the beginning repeats zeros.
    mutating func match(_ length: Int, back distance: Int) {
        let (lengthSymbol, extra) = Self.split(length - 3, steps: 4)
        symbol(length == 258 ? 285 : 257 + lengthSymbol)
        if length < 258 { put(length - 3, bits: extra) }
        let (far, more) = Self.split(distance - 1, steps: 2)
        put(distances[far])
        put(distance - 1, bits: more)
        for _ in 0..<length { plain.append(distance > plain.count ? 0 : plain[plain.count - distance]) }
    }

    private mutating func put(_ entry: (code: Int, length: Int)) {
        for bit in (0..<entry.length).reversed() { put(entry.code >> bit, bits: 1) }
    }

    /// The symbol and the extra bits of a number, where `steps` symbols share each count of these.
    private static func split(_ number: Int, steps: Int) -> (symbol: Int, extra: Int) {
        var extra = 0
        while number >> extra >= 2 * steps { extra += 1 }
        return (extra * steps + number >> extra, extra)
    }

    private static func codes(_ lengths: [Int]) -> [(code: Int, length: Int)] {
        var codes = lengths.map { (code: 0, length: $0) }
        var next = 0
        for length in 1...15 {
            for symbol in lengths.indices where lengths[symbol] == length {
                codes[symbol].code = next
                next += 1
            }
            next *= 2
        }
        return codes
    }
}
