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

    /// Words in the names of files and bands.
    private static let words: [(word: String, kind: MaskKind)] = [
        ("omnicloudmask", .omnicloudmask), ("ocm", .omnicloudmask), ("cs_cdf", .cloudscore),
        ("cloudscore", .cloudscore), ("cloud_score", .cloudscore), ("cs", .cloudscore),
        ("s2cloudless", .s2cloudless), ("probability", .s2cloudless), ("cloud_prob", .s2cloudless),
        ("cldprb", .s2cloudless), ("clp", .s2cloudless),
    ]

    /// The kind by a name; nil for one that tells nothing.
    public init?(naming name: String) {
        let tokens = name.lowercased().split { !$0.isLetter && !$0.isNumber }
        let text = "_" + tokens.joined(separator: "_") + "_"
        guard let found = Self.words.first(where: { text.contains("_\($0.word)_") }) else { return nil }
        self = found.kind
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

    /// What the numbers of a mask say, by its kind and a coarse look.
    ///
    /// - Parameters:
    ///   - kind: nil: neither the user nor a name tells.
    ///   - values: some samples, those without data left out.
    /// - Returns: nil when nobody can tell.
    public init?(_ kind: MaskKind?, values: [Double]) {
        let most = values.max() ?? 0
        let isWhole = values.allSatisfy { $0 == $0.rounded() && $0 >= 0 }
        switch kind {
        case .flags: self = .classes([Self.clear, Self.cloud])
        case .omnicloudmask, nil:
            guard isWhole, most <= 3 else { return nil }
            let all = [Self.clear, Self.cloud, Self.thinCloud, Self.shadow]
            self = .classes(most <= 1 && kind == nil ? Array(all[..<2]) : all)
        case .s2cloudless where isWhole && most <= 1: self = .classes([Self.clear, Self.cloud])
        case .s2cloudless: self = .cloudy(from: Self.cloudProbability * Self.unit(most))
        case .cloudscore: self = .clear(from: Self.clearScore * Self.unit(most))
        }
    }

    /// The number that means 1: files hold fractions, per cent, bytes or ten-thousandths.
    private static func unit(_ most: Double) -> Double { [1, 100, 255].first { most <= $0 } ?? 10_000 }

    /// The SCL class of a number that is data.
    public func sclClass(of number: Float) -> UInt8 {
        switch self {
        case .hidden(let numbers): numbers.contains { Float($0) == number } ? Self.cloud : Self.clear
        case .classes(let classes):
            number >= 0 && number < Float(classes.count) ? classes[Int(number)] : .max
        case .cloudy(let least): Double(number) >= least ? Self.cloud : Self.clear
        case .clear(let least): Double(number) >= least ? Self.clear : Self.cloud
        }
    }
}
