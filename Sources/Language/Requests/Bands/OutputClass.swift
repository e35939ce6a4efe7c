public import Basics

/// A class that a pixel can have, with its integer code and optional label.
public struct OutputClass: Codable, Hashable, Sendable {
    /// The number of classes is limited by the 8-bit palette.
    public static let maxCount = 255
    /// The integers that float32 represents exactly.
    public static let values = -(1 << 24)...1 << 24

    public let value: Int
    public let name: String?
    /// The colour as 0xRRGGBB, if the source of the class gives one.
    public let colour: Int?

    public init(value: Int, name: String?, colour: Int? = nil) {
        self.value = value
        self.colour = colour
        self.name = name.map { String($0.prefix(200).filter(\.isPrintable)) }
    }

    /// Parses the titles of classes that are joined by semicolons, or returns nil.
    ///
    /// - Parameter colours: the colour of each class as `#rrggbb`, joined by spaces.
    public static func list(_ text: String, colours: String? = nil) -> [OutputClass]? {
        let colours = (colours ?? "").split(separator: " ").map { colour(String($0)) }
        let titles = text.split(separator: /; (?=-?\d+( |;|$))/)
        let classes = titles.enumerated().compactMap { index, title -> OutputClass? in
            let words = title.split(separator: " ", maxSplits: 1)
            return words.first.flatMap { Int($0) }.map {
                OutputClass(
                    value: $0, name: words.dropFirst().first.map(String.init),
                    colour: colours.count == titles.count ? colours[index] : nil)
            }
        }
        return classes.count == titles.count ? validated(classes) : nil
    }

    /// Reads the classes of a STAC band, without those that mean nodata.
    public static func list(in entries: [Json]) -> [OutputClass]? {
        validated(
            entries.filter { $0["nodata"]?.bool != true }.compactMap { entry in
                guard let value = entry["value"]?.number.flatMap(Int.init(exactly:)) else { return nil }
                let name = entry[first: "title", "name", "description"]?.string
                return OutputClass(
                    value: value, name: name == "\(value)" ? nil : name,
                    colour: entry[first: "color", "color_hint", "color-hint"]?.string.flatMap(colour))
            })
    }

    private static func colour(_ hex: String) -> Int? {
        let digits = hex.trimmingPrefix("#")
        return digits.count == 6 ? UInt32(digits, radix: 16).map(Int.init) : nil
    }

    /// Returns the classes if a palette can show them, and otherwise nil.
    public static func validated(_ classes: [OutputClass]) -> [OutputClass]? {
        let codes = classes.map(\.value)
        return (1...maxCount).contains(codes.count) && codes.allSatisfy(values.contains)
            && Set(codes).count == codes.count ? classes : nil
    }

    /// The text for legends: `2 maize`.
    public var title: String { "\(value)" + (name.map { " " + $0 } ?? "") }
}
