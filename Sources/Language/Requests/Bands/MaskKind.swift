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

    private static let (clear, cloud) = (MaskCoding.Meaning.clear.sclClass, MaskCoding.Meaning.cloud.sclClass)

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
