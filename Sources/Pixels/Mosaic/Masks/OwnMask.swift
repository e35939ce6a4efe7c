/// Who made a mask of the user's own, and so what its numbers say (Clouds.md, Own masks).
public enum MaskKind: String, Codable, CaseIterable, Sendable {
    /// 0 clear, 1 hidden.
    case flags
    /// 0 clear, 1 thick cloud, 2 thin cloud, 3 shadow.
    case omnicloudmask
    /// How probable a cloud is.
    case s2cloudless
    /// How clear the pixel is: `cs` or `cs_cdf`.
    case cloudscore
    /// The masks of products, decoded as these are.
    case scl, fmask, udm2, qa60
    case qaPixel = "qa_pixel"
    case pixelQA = "pixel_qa"

    /// For people; nil for the mask of a product, whose profile says it.
    public var title: String? {
        switch self {
        case .flags: "0 clear and 1 hidden"
        case .omnicloudmask: "OmniCloudMask"
        case .s2cloudless: "s2cloudless"
        case .cloudscore: "Cloud Score+"
        case .scl, .fmask, .udm2, .qa60, .qaPixel, .pixelQA: nil
        }
    }

    /// Words in the names of files and bands.
    private static let words: [(word: String, kind: MaskKind)] = [
        ("omnicloudmask", .omnicloudmask), ("ocm", .omnicloudmask), ("cs_cdf", .cloudscore),
        ("cloudscore", .cloudscore), ("cloud_score", .cloudscore), ("cs", .cloudscore),
        ("s2cloudless", .s2cloudless), ("probability", .s2cloudless), ("cloud_prob", .s2cloudless),
        ("cldprb", .s2cloudless), ("clp", .s2cloudless),
    ]

    /// The kind by a name; nil for one that tells nothing.
    public init?(naming name: String) {
        guard let found = Self.words.first(where: { name.has(word: $0.word) }) else { return nil }
        self = found.kind
    }

    /// The whole number that means "certain" in a file or band of this name; nil where the name does not
    /// tell. Sentinel Hub's CLP fills a byte, and Sen2Cor counts per cent.
    public static func unit(naming name: String) -> Double? {
        name.has(word: "clp") ? 255 : ["cldprb", "probability", "prob"].contains(where: name.has) ? 100 : nil
    }
}

extension String {
    fileprivate func has(word: String) -> Bool {
        let tokens = lowercased().split { !$0.isLetter && !$0.isNumber }
        return ("_" + tokens.joined(separator: "_") + "_").contains("_\(word)_")
    }
}

/// What the numbers of a user's own mask say. They count as the SCL classes that mean the same.
public enum MaskNumbers: Codable, Hashable, Sendable {
    /// These hide their pixels, all others do not.
    case hidden([Int])
    /// The SCL class of each number from 0 on; every mask hides the numbers beyond.
    case classes([UInt8])
    /// Probabilities of a cloud: from here on they hide.
    case cloudy(from: Double)
    /// Clearness: what is below hides.
    case clear(from: Double)

    private static let (clear, shadow, cloud, thinCloud) = (UInt8(5), UInt8(3), UInt8(9), UInt8(10))

    /// From which probability a pixel is a cloud, as s2cloudless itself decides.
    private static let cloudProbability = 0.4
    /// From which score a pixel is clear, as the authors of Cloud Score+ advise.
    private static let clearScore = 0.6
    /// Cubic resampling, also that of overviews, leaves numbers beyond their range.
    private static let overshoot = 1.25

    /// What the numbers of a mask say, by its kind and a coarse look.
    ///
    /// - Parameters:
    ///   - kind: nil: neither the user nor a name tells.
    ///   - values: some samples, those without data left out.
    ///   - unit: the number that means 1, where the file tells: a clear scene has no large numbers.
    /// - Returns: nil when nobody can tell.
    public init?(_ kind: MaskKind?, values: [Double], unit: Double? = nil) {
        let most = values.max() ?? 0
        let one = unit.flatMap { most <= $0 * Self.overshoot ? $0 : nil } ?? Self.unit(most)
        let isWhole = values.allSatisfy { $0 == $0.rounded() }
        switch kind {
        case .flags: self = .classes([Self.clear, Self.cloud])
        case .omnicloudmask, nil:
            guard isWhole, most <= 3 else { return nil }
            let all = [Self.clear, Self.cloud, Self.thinCloud, Self.shadow]
            self = .classes(most <= 1 && kind == nil ? Array(all[..<2]) : all)
        case .s2cloudless where isWhole && most <= 3 && unit == nil:
            // Digital Earth's has 1 for clear and 2 for cloud.
            guard most <= 1 else { return nil }
            self = .classes([Self.clear, Self.cloud])
        case .s2cloudless: self = .cloudy(from: Self.cloudProbability * one)
        case .cloudscore: self = .clear(from: Self.clearScore * one)
        case .scl, .fmask, .udm2, .qa60, .qaPixel, .pixelQA: return nil
        }
    }

    /// The number that means 1: files hold fractions, per cent, bytes or ten-thousandths.
    private static func unit(_ most: Double) -> Double {
        [1, 100, 255].first { most <= $0 * overshoot } ?? 10_000
    }

    /// The SCL class of a number that is data.
    public func sclClass(of number: Float) -> UInt8 {
        switch self {
        case .hidden(let numbers): numbers.contains { Float($0) == number } ? Self.cloud : Self.clear
        case .classes(let classes):
            number >= 0 && number < Float(classes.count) ? classes[Int(number)] : .max
        case .cloudy(let least): number <= -1 ? .max : number >= Float(least) ? Self.cloud : Self.clear
        case .clear(let least): number >= Float(least) ? Self.clear : Self.cloud
        }
    }
}
