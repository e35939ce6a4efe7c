/// A name as its words, in small letters: `500m 16 days NDVI` and `_500m_16_days_ndvi` are the same.
struct NameWords: Codable, Hashable, Sendable {
    private(set) var words: [String] = []
    /// Of each word, its bytes in the name.
    private var places: [Range<Int>] = []

    init(_ name: String) {
        let bytes = Array(name.utf8)
        for part in bytes.split(whereSeparator: { !Self.isLetter($0) }) {
            words.append(String(decoding: part, as: UTF8.self).lowercased())
            places.append(part.startIndex..<part.endIndex)
        }
    }

    /// Letters and digits, of any script.
    static func isLetter(_ byte: UInt8) -> Bool {
        (48...57).contains(byte) || (97...122).contains(byte | 32) || byte >= 128
    }

    /// What is left of a name, without marks at its ends or beside each other.
    static func joined(_ bytes: [UInt8]) -> String {
        var kept: [UInt8] = []
        for byte in bytes where isLetter(byte) || kept.last.map(isLetter) == true { kept.append(byte) }
        return String(decoding: kept.last.map(isLetter) == false ? kept.dropLast() : kept[...], as: UTF8.self)
    }

    /// As an expression writes it: `land_cover`.
    var identifier: String { words.joined(separator: "_") }

    /// The bytes of this name that are another one's words, the last time that they occur; nil: they do not.
    func range(of other: NameWords) -> Range<Int>? {
        let count = other.words.count
        guard count > 0, count <= words.count else { return nil }
        let first = (0...words.count - count).last { words[$0..<$0 + count].elementsEqual(other.words) }
        return first.map { places[$0].lowerBound..<places[$0 + count - 1].upperBound }
    }

    /// Whether the word behind these bytes makes them the name of something else, as in `ndvi_std_dev`.
    func isQualified(_ range: Range<Int>) -> Bool {
        places.firstIndex { $0.lowerBound >= range.upperBound }.map {
            Product.plain.qualifiers.contains(words[$0])
        } ?? false
    }

    /// Of some things with names, the one with the longest name that occurs in this one.
    func longest<Thing>(
        of things: [Thing], _ names: (Thing) -> [NameWords]
    ) -> (thing: Thing, range: Range<Int>)? {
        let found = things.flatMap { thing in names(thing).compactMap(range).map { (thing: thing, range: $0) }
        }
        return found.max { $0.range.count < $1.range.count }
    }
}
