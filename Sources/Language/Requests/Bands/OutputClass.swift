import Basics

/// A class that a classifier can assign to a pixel, with its integer code and optional label.
public struct OutputClass: Codable, Hashable, Sendable {
    /// The number of classes is limited by the 8-bit palette.
    public static let maxCount = 255
    /// The integers that float32 represents exactly.
    public static let values = -(1 << 24)...1 << 24

    public let value: Int
    /// The label, if the model has one.
    public let name: String?

    public init(value: Int, name: String?) {
        self.value = value
        self.name = name.map { String($0.prefix(200).filter(\.isPrintable)) }
    }

    /// Parses the titles of classes that are joined by semicolons, or returns nil.
    public static func list(_ text: String) -> [OutputClass]? {
        let titles = text.split(separator: /; (?=-?\d+( |;|$))/)
        let classes = titles.compactMap { title -> OutputClass? in
            let words = title.split(separator: " ", maxSplits: 1)
            return words.first.flatMap { Int($0) }.map {
                OutputClass(value: $0, name: words.dropFirst().first.map(String.init))
            }
        }
        return classes.count == titles.count ? validated(classes) : nil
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
