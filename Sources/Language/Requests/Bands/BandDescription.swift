/// What the numbers of a band mean, merged from all who say something (Description.md). The fields are those
/// of `BandFacts`.
public struct BandDescription: Codable, Hashable, Sendable {
    public var scale: Fact<Double>?
    public var offset: Fact<Double>?
    public var nodata: Fact<[Double]>?
    public var valid: Fact<ValueRange>?
    public var unit: Fact<String>?
    public var isClasses: Fact<Bool>?
    public var isReflectance: Fact<Bool>?
    /// Whether the usual fill of its type is no data, because the band declares none.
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
        func all<Value>(_ field: (BandFacts) -> Value?) -> [Fact<Value>] {
            ordered.compactMap { origin, facts in field(facts).map { Fact($0, origin) } }
        }
        (scale, valid, unit) = (all(\.scale).first, all(\.valid).first, all(\.unit).first)
        (isClasses, isReflectance) = (all(\.isClasses).first, all(\.isReflectance).first)

        // An offset belongs to the scale that it was written with.
        let factor = scale?.value ?? 1
        offset = all { Self.agree($0.scale ?? factor, factor) ? $0.offset : nil }.first

        let lists = all(\.nodata)
        let declared = lists.filter { [.option, .userProfile, .item, .file].contains($0.origin) }
        assumesFill = declared.isEmpty
        guard var first = lists.first else { return }
        // Overruling must not make a measurement of a file's fill. Only 0 is often declared by mistake.
        let (isOption, isNone) = (first.origin == .option, first.value.isEmpty && first.origin != .item)
        for value in declared.flatMap(\.value) where !isNone && !first.value.contains(value) {
            if isOption ? sample.usualFill?.contains(value) == true : value != 0 { first.value.append(value) }
        }
        nodata = first
    }

    /// Whether two scales are the same but for the rounding to float32.
    public static func agree(_ a: Double, _ b: Double) -> Bool { abs(a / b - 1) < 1e-6 }
}
