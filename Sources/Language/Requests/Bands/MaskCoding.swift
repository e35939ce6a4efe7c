/// Translates the samples of a quality band to Sentinel-2 scene classification (SCL) classes. The first
/// matching flag gives a pixel's class (Profiles.md, Masks).
public struct MaskCoding: Codable, Hashable, Sendable {
    /// A test on a sample's value or bits, and the class that a match gives.
    public struct Flag: Codable, Hashable, Sendable {
        /// The band of the file to test, from 1, or nil for the mask's default band.
        public var band: Int?
        /// The bits to extract, lowest first, or nil for the whole sample.
        public var bits: [Int]?
        /// The matching values, or nil for any nonzero value.
        public var values: [Int]?
        public var sclClass: UInt8

        public init(_ meaning: Meaning, band: Int? = nil, bits: [Int]? = nil, values: [Int]? = nil) {
            self.band = band
            self.bits = bits
            self.values = values
            sclClass = meaning.sclClass
        }

        @inlinable func isSet(in sample: Int) -> Bool {
            let number = bits?.reversed().reduce(0) { $0 << 1 | sample >> $1 & 1 } ?? sample
            return values?.contains(number) ?? (number != 0)
        }
    }

    /// The meanings that a product profile can give to a flag.
    public enum Meaning: String, CaseIterable, Sendable {
        case nodata, defective, shadow, clear, water
        case nearCloud = "near-cloud"
        case cloud, cirrus, snow, unknown

        /// The equivalent SCL class. `clear` maps to one that is rarely masked, and `unknown` is always
        /// masked.
        public var sclClass: UInt8 {
            switch self {
            case .nodata: 0
            case .defective: 1
            case .shadow: 3
            case .clear: 5
            case .water: 6
            case .nearCloud: 8
            case .cloud: 9
            case .cirrus: 10
            case .snow: 11
            case .unknown: 255
            }
        }
    }

    /// Masks have samples of at most 16 bits.
    public static let samples = 0...65_535
    public static let maxFlags = 32

    public let flags: [Flag]
    /// The class of a pixel without any flag.
    public let otherwise: UInt8

    public init(_ flags: [Flag], otherwise: Meaning = .clear) {
        self.flags = flags
        self.otherwise = otherwise.sclClass
    }

    /// Whether the coding is within the decoder's limits. Received plans are checked with this.
    public var isValid: Bool {
        flags.count <= Self.maxFlags
            && flags.allSatisfy { flag in
                flag.band ?? 1 >= 1 && flag.values?.count ?? 0 <= 256 && flag.bits?.count ?? 0 <= 16
                    && (flag.bits ?? []).allSatisfy((0..<16).contains)
            }
    }

    /// The distinct bands that the flags test, with nil for the mask's default band.
    public var bands: [Int?] { Set(flags.map(\.band)).sorted { $0 ?? 0 < $1 ?? 0 } }

    /// The classes of the flags in order, followed by `otherwise`.
    public var classes: [UInt8] { flags.map(\.sclClass) + [otherwise] }

    /// Returns, for each possible sample of a band, the index in `classes` of the first matching flag.
    @inlinable public func ranks(in band: Int?) -> [UInt8] {
        let bandFlags = flags.indices.filter { flags[$0].band == band }
        return Self.samples.map { sample in
            UInt8(bandFlags.first { flags[$0].isSet(in: sample) } ?? flags.count)
        }
    }

    /// The coding's representation in task keys.
    package var text: String {
        flags.map { "\($0.band ?? 0) \($0.bits ?? []) \($0.values ?? []) \($0.sclClass), " }.joined()
            + "\(otherwise)"
    }
}
