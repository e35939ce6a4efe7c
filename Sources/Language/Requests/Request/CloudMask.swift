/// A lookup table of the Sentinel-2 scene classification (SCL) classes that are masked (Rules.md).
public struct CloudMask: Codable, Hashable, Sendable {
    /// Nodata, saturated, shadow, cloud (medium and high probability), cirrus.
    public static let defaultClasses = [0, 1, 3, 8, 9, 10]
    /// The defined classes. Higher values also occur, and are always masked.
    public static let knownClasses = 0...11
    /// The classes that a request may list; published lists include 12. A larger number is a typo, such as 38
    /// for 3,8, that would unmask clouds.
    public static let namableClasses = 0...12
    /// What the classes 0 to 11 mean (Sentinel-2 Level-2A Algorithm Theoretical Basis Document, SCL).
    public static let classNames = [
        "nodata", "saturated", "dark", "shadow", "vegetation", "bare", "water", "unclassified", "cloud",
        "cloud", "cirrus", "snow",
    ]
    /// The class labels for web forms.
    public static let classTitles = [
        "No data", "Saturated", "Dark", "Cloud shadow", "Vegetation", "Bare soil", "Water", "Unclassified",
        "Cloud, probably", "Cloud", "Thin cirrus", "Snow or ice",
    ]
    /// Formats a class with its name: `9 cloud`.
    ///
    /// - Parameter isDecoded: whether the class was translated from another product's quality flags.
    public static func describe(_ value: UInt8, isDecoded: Bool) -> String {
        let known = classNames.indices.contains(Int(value)) ? classNames[Int(value)] : "unknown"
        let decoded: [UInt8: String] = isDecoded ? [5: "clear", 8: "near cloud"] : [:]
        return "\(value) \(decoded[value] ?? known)"
    }

    /// Snow or ice.
    public static let snow = 11

    /// One entry for each of the 256 values: 1 masks the pixel, and 0 keeps it.
    public let table: [UInt8]

    /// Builds the table for an output, or returns nil if the request masks nothing, so that SCL need not be
    /// read.
    public init?(_ rule: MaskRule, for layer: OutputLayer) {
        self.init(rule, canMaskSnow: layer.canMaskSnow)
    }

    /// Builds the table, or returns nil if the request masks nothing.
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

    /// Returns whether an SCL value is masked.
    public func isMasked(_ value: UInt8) -> Bool { table[Int(value)] == 1 }
}
