import Basics

/// A selection of months that applies to every year, written as `6-8`, `jun-aug`, `1,7` or `11-3`.
public struct MonthSet: Codable, Hashable, Sendable, CustomStringConvertible {
    /// The distinct months (1 to 12) in seasonal order, such as 11, 12, 1.
    public let months: [Int]

    /// The English month names.
    public static let names = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October",
        "November", "December",
    ]

    /// - Throws: `RequestError` that shows the right form.
    public init(_ text: String) throws {
        let invalid = RequestError(
            "`months` \(RequestError.quoted(text)) is invalid; use numbers from 1 to 12 or names, such as "
                + "6-8, jun-aug, 1,7 or 11-3")
        let plain = String(decoding: text.prefix(200).map(FormulaSymbol.byte), as: UTF8.self).lowercased()
        var chosen = Set<Int>()
        var start = 1
        for part in plain.filter({ $0 != " " }).split(separator: ",", omittingEmptySubsequences: false) {
            let ends = part.split(separator: "-", omittingEmptySubsequences: false).map(Self.month)
            guard ends.count <= 2, let first = ends[0], let last = ends[ends.count - 1] else { throw invalid }
            chosen.formUnion((0...(last - first + 12) % 12).map { (first - 1 + $0) % 12 + 1 })
            if first > last { start = first }
        }
        // 12,1,2 is a winter like 12-2.
        if start == 1, chosen.count < 12, chosen.isSuperset(of: [12, 1]) {
            start = 1 + ((1...12).last { !chosen.contains($0) } ?? 0)
        }
        months = chosen.sorted { ($0 - start + 12) % 12 < ($1 - start + 12) % 12 }
    }

    private static func month(_ word: Substring) -> Int? {
        if let number = Int(word) { return (1...12).contains(number) ? number : nil }
        return names.firstIndex { word.count >= 3 && $0.lowercased().hasPrefix(word) }.map { $0 + 1 }
    }

    /// Reads text, a month's number, or a list of numbers.
    public init(from decoder: any Decoder) throws {
        let numbers = (try? [Int](from: decoder)) ?? (try? Int(from: decoder)).map { [$0] }
        try self.init(numbers?.prefix(24).map(String.init).joined(separator: ",") ?? String(from: decoder))
    }

    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }

    /// The months as requests write them: `6-8`, `1,7`, `11-3`.
    public var description: String {
        var runs: [(first: Int, last: Int)] = []
        for month in months {
            let follows = runs.last.map { $0.last % 12 + 1 == month } ?? false
            runs.append((follows ? runs.removeLast().first : month, month))
        }
        return runs.map { $0.first == $0.last ? "\($0.first)" : "\($0.first)-\($0.last)" }.joined(
            separator: ",")
    }

    /// Returns the year of a date. A season across New Year belongs to the year in which it ends.
    func year(of date: CivilDate) -> Int {
        let wraps = months[0] > months[months.count - 1]
        return date.year + (wraps && date.month >= months[0] ? 1 : 0)
    }
}
