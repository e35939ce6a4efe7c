/// What one source says of a band; nil where it is silent (Description.md).
public struct BandFacts: Codable, Hashable, Sendable {
    /// value = scale · stored number + offset.
    public var scale: Double?
    public var offset: Double?
    /// The stored numbers that mean no data. An empty list says that none does, but for NaN.
    public var nodata: [Double]?
    /// Stored numbers outside it mean no data.
    public var valid: ValueRange?
    public var unit: String?
    /// Whether its numbers are codes or bits, which have no mean.
    public var isClasses: Bool?
    public var isReflectance: Bool?

    /// The most values without data that a source can name.
    public static let maxNodata = 32

    public init(
        scale: Double? = nil, offset: Double? = nil, nodata: [Double]? = nil, valid: ValueRange? = nil,
        unit: String? = nil, isClasses: Bool? = nil, isReflectance: Bool? = nil
    ) {
        (self.scale, self.offset, self.nodata, self.valid) = (scale, offset, nodata, valid)
        (self.unit, self.isClasses, self.isReflectance) = (unit, isClasses, isReflectance)
    }

    /// The same without a scale and an offset that cannot be, or that change nothing: programs write 1 and 0
    /// where they know neither.
    public var withoutIdleScale: BandFacts {
        var facts = self
        facts.scale = scale.flatMap { Float($0).isNormal ? $0 : nil }
        facts.offset = offset.flatMap { Float($0 / (facts.scale ?? 1)).isFinite ? $0 : nil }
        if facts.scale ?? 1 == 1, facts.offset ?? 0 == 0 { (facts.scale, facts.offset) = (nil, nil) }
        return facts
    }
}

/// Who says a fact. The cases are in the order in which they count.
public enum FactOrigin: String, Codable, CaseIterable, Sendable {
    case option
    case userProfile = "user_profile"
    /// What a built-in profile says that the maker's files get wrong.
    case correction
    case item, file, profile, name
    /// How the request's formulas use the band.
    case formula
    case pixels, assumed

    /// For people.
    public var words: String {
        switch self {
        case .userProfile: "your profile"
        case .correction: "profile"
        case .option, .item, .file, .profile, .name, .formula, .pixels, .assumed: rawValue
        }
    }
}

/// A value, and who says it.
public struct Fact<Value: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    public var value: Value
    public var origin: FactOrigin

    public init(_ value: Value, _ origin: FactOrigin) { (self.value, self.origin) = (value, origin) }
}
