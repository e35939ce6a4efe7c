/// Which pixels of the Sentinel-2 scene classification (SCL) are hidden from an index (Clouds.md, Classes).
public struct CloudMask: Codable, Hashable, Sendable {
    /// Nodata, saturated, shadow, cloud (medium and high probability), cirrus.
    public static let defaultClasses = [0, 1, 3, 8, 9, 10]
    /// The classes that mean something. Values from 12 on occur too, and every mask hides them.
    public static let knownClasses = 0...11
    /// The classes that a request may name: published lists have 12, too. A larger one is a slip, such as 38
    /// for 3,8, that would unmask clouds.
    public static let namableClasses = 0...12
    /// What the classes 0 to 11 mean (Sentinel-2 Level-2A Algorithm Theoretical Basis Document, SCL).
    public static let classNames = [
        "nodata", "saturated", "dark", "shadow", "vegetation", "bare", "water", "unclassified", "cloud",
        "cloud", "cirrus", "snow",
    ]
    /// The same in forms.
    public static let classTitles = [
        "No data", "Saturated", "Dark", "Cloud shadow", "Vegetation", "Bare soil", "Water", "Unclassified",
        "Cloud, probably", "Cloud", "Thin cirrus", "Snow or ice",
    ]
    /// A class with its name, for people: `9 cloud`.
    ///
    /// - Parameter isDecoded: whether the class was made of flags, and is not SCL's own.
    public static func describe(_ value: UInt8, isDecoded: Bool) -> String {
        let known = classNames.indices.contains(Int(value)) ? classNames[Int(value)] : "unknown"
        let decoded: [UInt8: String] = isDecoded ? [5: "clear", 8: "near cloud"] : [:]
        return "\(value) \(decoded[value] ?? known)"
    }

    /// Snow or ice.
    public static let snow = 11

    /// 256 entries, one for each SCL value: 1 hides the pixel, 0 does not.
    public let table: [UInt8]

    /// The table of one index; nil when the request masks nothing, so that SCL need not be read.
    public init?(_ rule: MaskRule, for index: SpectralIndex) {
        self.init(rule, canMaskSnow: index.canMaskSnow)
    }

    /// The table of what may show snow or not; nil when the request masks nothing.
    public init?(_ rule: MaskRule, canMaskSnow: Bool) {
        let classes: [Int]
        switch rule {
        case .none: return nil
        case .automatic: classes = Self.defaultClasses
        case .classes(let given): classes = given
        }
        table = (0...255).map { value in
            if value == Self.snow, !canMaskSnow { return 0 }
            return classes.contains(value) || value > Self.knownClasses.upperBound ? 1 : 0
        }
    }

    /// Whether an SCL value hides its pixel.
    public func hides(_ value: UInt8) -> Bool { table[Int(value)] == 1 }
}
