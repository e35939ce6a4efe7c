/// How the numbers of a classification become SCL classes (Profiles.md, Masks). The first flag that a pixel
/// has gives its class.
public struct MaskCoding: Codable, Hashable, Sendable {
    /// Numbers or bits with one meaning.
    public struct Flag: Codable, Hashable, Sendable {
        /// The band of the mask's file that has it, from 1; nil: the mask's own.
        public var band: Int?
        /// The bits that make its number, the lowest first; nil: all.
        public var bits: [Int]?
        /// The numbers that mean it; nil: all but 0.
        public var values: [Int]?
        public var sclClass: UInt8

        public init(_ meaning: Meaning, band: Int? = nil, bits: [Int]? = nil, values: [Int]? = nil) {
            (self.band, self.bits, self.values, sclClass) = (band, bits, values, meaning.sclClass)
        }

        fileprivate func isSet(in sample: Int) -> Bool {
            let number = bits?.reversed().reduce(0) { $0 << 1 | sample >> $1 & 1 } ?? sample
            return values?.contains(number) ?? (number != 0)
        }
    }

    /// What a flag can say, as profiles write it.
    public enum Meaning: String, CaseIterable, Sendable {
        case nodata, defective, shadow, clear, water
        case nearCloud = "near-cloud"
        case cloud, cirrus, snow, unknown

        /// Clear land has a class that masks seldom name; an unknown one is hidden by every mask.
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
        (self.flags, self.otherwise) = (flags, otherwise.sclClass)
    }

    /// Whether it can be decoded: for one that came from elsewhere.
    public var isValid: Bool {
        flags.count <= Self.maxFlags
            && flags.allSatisfy { flag in
                flag.band ?? 1 >= 1 && flag.values?.count ?? 0 <= 256 && flag.bits?.count ?? 0 <= 16
                    && (flag.bits ?? []).allSatisfy((0..<16).contains)
            }
    }

    /// The bands that its flags lie in, each once; nil is the mask's own.
    public var bands: [Int?] { Set(flags.map(\.band)).sorted { $0 ?? 0 < $1 ?? 0 } }

    /// The classes of its flags in their order, and `otherwise` behind them.
    public var classes: [UInt8] { flags.map(\.sclClass) + [otherwise] }

    /// For each sample of a band, the place in `classes` of the first flag that it has.
    public func ranks(in band: Int?) -> [UInt8] {
        let own = flags.indices.filter { flags[$0].band == band }
        return Self.samples.map { sample in UInt8(own.first { flags[$0].isSet(in: sample) } ?? flags.count) }
    }

    /// For the keys of tasks.
    var text: String {
        flags.map { "\($0.band ?? 0) \($0.bits ?? []) \($0.values ?? []) \($0.sclClass), " }.joined()
            + "\(otherwise)"
    }
}
