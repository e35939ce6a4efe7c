import Basics

/// Splits a name into lower-case words, so that `500m 16 days NDVI` matches `_500m_16_days_ndvi`.
package struct NameWords: Codable, Hashable, Sendable {
    package private(set) var words: [String] = []
    /// The byte range of each word in the name.
    private var ranges: [Range<Int>] = []

    private enum CodingKeys: String, CodingKey {
        case words
        case ranges = "places"
    }

    package init(_ name: String) {
        let bytes = Array(name.utf8)
        for part in bytes.split(whereSeparator: { !Self.isLetter($0) }) {
            words.append(String(decoding: part, as: UTF8.self).lowercased())
            ranges.append(part.startIndex..<part.endIndex)
        }
    }

    /// Returns whether a byte belongs to a letter or digit of any script.
    static func isLetter(_ byte: UInt8) -> Bool {
        (48...57).contains(byte) || (97...122).contains(byte | 32) || byte >= 128
    }

    /// Returns a name without leading, trailing or repeated separators.
    package static func joined(_ bytes: [UInt8]) -> String {
        var kept: [UInt8] = []
        for byte in bytes where isLetter(byte) || kept.last.map(isLetter) == true { kept.append(byte) }
        return String(decoding: kept.last.map(isLetter) == false ? kept.dropLast() : kept[...], as: UTF8.self)
    }

    /// Returns whether a word names one satellite of a constellation, such as `s2a` or FORCE's `lnd08`.
    package static func isSatellite(_ word: String) -> Bool {
        word.utf8.count <= 5 && (word.first == "s" || word.first == "l")
            && word.wholeMatch(of: compiled(/s(?:en)?[123][a-d]|(?:lnd|l[cet])0[4-9]/)) != nil
    }

    /// The name as an identifier in expressions, such as `land_cover`.
    package var identifier: String { words.joined(separator: "_") }

    /// Returns the byte range of the last occurrence of another name's words, if they occur.
    package func range(of other: NameWords) -> Range<Int>? {
        let count = other.words.count
        guard count > 0, count <= words.count else { return nil }
        let first = (0...words.count - count).last { words[$0..<$0 + count].elementsEqual(other.words) }
        return first.map { ranges[$0].lowerBound..<ranges[$0 + count - 1].upperBound }
    }

    /// Returns whether the word after this range changes its meaning, as `std` does in `ndvi_std_dev`.
    package func isQualified(_ range: Range<Int>) -> Bool {
        ranges.firstIndex { $0.lowerBound >= range.upperBound }.map {
            Product.plain.qualifiers.contains(words[$0])
        } ?? false
    }

    /// Returns the element with the longest name that occurs in this name.
    package func longest<Thing>(
        of things: [Thing], _ names: (Thing) -> [NameWords]
    ) -> (thing: Thing, range: Range<Int>)? {
        let found = things.flatMap { thing in names(thing).compactMap(range).map { (thing: thing, range: $0) }
        }
        return found.max { $0.range.count < $1.range.count }
    }
}
