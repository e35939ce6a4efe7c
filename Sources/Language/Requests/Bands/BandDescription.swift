/// Describes how to interpret a band's samples: scale, offset, nodata and unit. It merges the `BandFacts` of
/// all metadata sources, and records the origin of each value (Description.md).
public struct BandDescription: Codable, Hashable, Sendable {
    public var scale: Fact<Double>?
    public var offset: Fact<Double>?
    public var nodata: Fact<[Double]>?
    public var valid: Fact<ValueRange>?
    public var unit: Fact<String>?
    public var isClasses: Fact<Bool>?
    public var isReflectance: Fact<Bool>?
    /// Whether conventional fill values such as −9999 count as nodata, because the band declares none.
    public var assumesFill: Bool

    private enum CodingKeys: String, CodingKey {
        case scale, offset, nodata, valid, unit
        case isClasses = "classes"
        case isReflectance = "reflectance"
        case assumesFill = "assumes_fill"
    }

    /// Takes each field from the first source that has it, in the order of `FactOrigin`.
    public init(merging sources: [FactOrigin: BandFacts], of sample: SampleType) {
        let ordered = FactOrigin.allCases.compactMap { origin in sources[origin].map { (origin, $0) } }
        func candidates<Value>(_ field: (BandFacts) -> Value?) -> [Fact<Value>] {
            ordered.compactMap { origin, facts in field(facts).map { Fact($0, origin) } }
        }
        (scale, valid, unit) = (
            candidates(\.scale).first, candidates(\.valid).first, candidates(\.unit).first
        )
        (isClasses, isReflectance) = (candidates(\.isClasses).first, candidates(\.isReflectance).first)

        // Ignore an offset from a source that declares a different scale.
        let factor = scale?.value ?? 1
        offset = candidates { Self.agree($0.scale ?? factor, factor) ? $0.offset : nil }.first

        let nodataLists = candidates(\.nodata)
        let declared = nodataLists.filter { [.option, .userProfile, .item, .file].contains($0.origin) }
        assumesFill = declared.isEmpty
        guard var merged = nodataLists.first else { return }
        // The first source wins, but must not turn a file's fill value into data, so the declared values are
        // added: under an option the conventional fill values, and otherwise all but 0, which is often
        // declared by mistake.
        let isOption = merged.origin == .option
        let disablesNodata = merged.value.isEmpty && merged.origin != .item
        for value in declared.flatMap(\.value) where !disablesNodata && !merged.value.contains(value) {
            if isOption ? sample.usualFill?.contains(value) == true : value != 0 {
                merged.value.append(value)
            }
        }
        nodata = merged
    }

    /// Whether two scales are the same but for the rounding to float32.
    public static func agree(_ a: Double, _ b: Double) -> Bool { abs(a / b - 1) < 1e-6 }
}
