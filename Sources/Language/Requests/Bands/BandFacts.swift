/// The metadata that one source, such as a file or a STAC item, gives for a band. Unspecified fields are nil
/// (Description.md).
public struct BandFacts: Codable, Hashable, Sendable {
    /// value = scale · stored number + offset.
    public var scale: Double?
    public var offset: Double?
    /// The nodata values. An empty list means that only NaN is nodata.
    public var nodata: [Double]?
    /// Samples outside this range are nodata.
    public var valid: ValueRange?
    public var unit: String?
    /// Whether the samples are class codes or bit flags, which cannot be averaged.
    public var isClasses: Bool?
    public var classes: [OutputClass]?
    /// The kind that an earlier job has recorded.
    public var kind: OutputKind?
    /// See `BandMeaning.isInferred`.
    public var isInferred: Bool?
    public var isReflectance: Bool?

    /// The maximum number of nodata values per source.
    public static let maxNodata = 32

    public init(
        scale: Double? = nil, offset: Double? = nil, nodata: [Double]? = nil, valid: ValueRange? = nil,
        unit: String? = nil, isClasses: Bool? = nil, isReflectance: Bool? = nil
    ) {
        self.scale = scale
        self.offset = offset
        self.nodata = nodata
        self.valid = valid
        self.unit = unit
        self.isClasses = isClasses
        self.isReflectance = isReflectance
    }

    /// A copy without an invalid or identity scale and offset. Programs write 1 and 0 when they know neither.
    public var withoutIdentityScale: BandFacts {
        var facts = self
        facts.scale = scale.flatMap { Float($0).isNormal ? $0 : nil }
        facts.offset = offset.flatMap { Float($0 / (facts.scale ?? 1)).isFinite ? $0 : nil }
        if facts.scale ?? 1 == 1, facts.offset ?? 0 == 0 { (facts.scale, facts.offset) = (nil, nil) }
        return facts
    }
}

/// The source of a metadata value, in order of precedence.
public enum FactOrigin: String, Codable, CaseIterable, Sendable {
    case option
    case userProfile = "user_profile"
    /// A profile is the YAML description of a satellite product. A built-in one corrects a known error in the
    /// provider's files.
    case correction
    case item, file, profile, name
    /// How the request's formulas use the band.
    case formula
    case pixels, assumed

    /// The display name.
    public var displayName: String {
        switch self {
        case .userProfile: "your profile"
        case .correction: "profile"
        case .option, .item, .file, .profile, .name, .formula, .pixels, .assumed: rawValue
        }
    }
}

/// A metadata value with its source.
public struct Fact<Value: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    public var value: Value
    public var origin: FactOrigin

    public init(_ value: Value, _ origin: FactOrigin) {
        self.value = value
        self.origin = origin
    }
}
