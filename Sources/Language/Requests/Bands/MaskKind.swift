/// The tool or product that made a user-supplied cloud mask, which defines its values (Grid.md, Cloud masks).
public enum MaskKind: String, Codable, CaseIterable, Sendable {
    /// 0 clear, 1 masked.
    case flags
    /// 0 clear, 1 thick cloud, 2 thin cloud, 3 shadow.
    case omnicloudmask
    /// The values are cloud probabilities.
    case s2cloudless
    /// The values are Cloud Score+ clearness scores: `cs` or `cs_cdf`.
    case cloudscore
    /// The standard quality bands of satellite products.
    case scl, fmask, udm2, qa60
    case qaPixel = "qa_pixel"
    case pixelQA = "pixel_qa"
}

/// Translates the values of a user-supplied mask to Sentinel-2 scene classification (SCL) classes.
public enum MaskNumbers: Codable, Hashable, Sendable {
    /// Only the listed values are masked.
    case hidden([Int])
    /// A table of SCL classes, indexed by value. Values beyond it are always masked.
    case classes([UInt8])
    /// Cloud probabilities at or above the threshold are masked.
    case cloudy(from: Double)
    /// Clearness scores below the threshold are masked.
    case clear(from: Double)

    private static let (clear, cloud) = (MaskCoding.Meaning.clear.sclClass, MaskCoding.Meaning.cloud.sclClass)

    /// Returns the SCL class of a valid sample.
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
