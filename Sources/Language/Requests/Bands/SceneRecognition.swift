/// Records which product and cloud mask a scene was recognised as, and why (Description.md, Products).
public struct SceneRecognition: Codable, Hashable, Sendable {
    /// The information on which the recognition is based.
    public enum Evidence: String, Codable, Sendable {
        case request, metadata, name
        case bandCodes = "band_codes"
        case numbers, product, none

        /// The phrase that is shown to the user.
        public var displayText: String {
            switch self {
            case .request: "as requested"
            case .metadata: "by metadata"
            case .name: "by name"
            case .bandCodes: "guessed from band codes"
            case .numbers: "guessed from pixel values"
            case .product: "the product's default"
            case .none: "no product is recognised"
            }
        }
    }

    /// The name of the product profile.
    public var product: String
    public var title: String
    public var evidence: Evidence
    /// Describes how the cloud mask is decoded. It is nil if the scene has no mask.
    public var mask: String?
    public var maskEvidence: Evidence?
    /// Is `name` if the date was guessed from a file name that matches no product's pattern.
    public var dates: FactOrigin?
    /// One line about the interpretation of each band that is not plain reflectance.
    public var bands: [String]?

    private enum CodingKeys: String, CodingKey {
        case product, title, evidence, mask, dates, bands
        case maskEvidence = "mask_evidence"
    }

    public init(product: String, title: String, evidence: Evidence) {
        self.product = product
        self.title = title
        self.evidence = evidence
    }
}
