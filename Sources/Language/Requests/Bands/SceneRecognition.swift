/// As what a scene and its mask were read, and why (Recognition.md, Evidence).
public struct SceneReading: Codable, Hashable, Sendable {
    /// What told.
    public enum Evidence: String, Codable, Sendable {
        case request, metadata, name
        case bandCodes = "band_codes"
        case numbers, product, none

        /// For people.
        public var words: String {
            switch self {
            case .request: "as requested"
            case .metadata: "by metadata"
            case .name: "by name"
            case .bandCodes: "by band codes alone"
            case .numbers: "by numbers alone"
            case .product: "as the product has it"
            case .none: "no product is recognised"
            }
        }
    }

    /// The name of the profile.
    public var product: String
    public var title: String
    public var evidence: Evidence
    /// How the mask is decoded; nil: there is none.
    public var mask: String?
    public var maskEvidence: Evidence?
    /// `name` where only a name without a product's pattern tells its date; else nil.
    public var dates: FactOrigin?
    /// What was read into the numbers of its bands, a line for each that has more than reflectance has.
    public var bands: [String]?

    private enum CodingKeys: String, CodingKey {
        case product, title, evidence, mask, dates, bands
        case maskEvidence = "mask_evidence"
    }

    public init(product: String, title: String, evidence: Evidence) {
        (self.product, self.title, self.evidence) = (product, title, evidence)
    }
}
