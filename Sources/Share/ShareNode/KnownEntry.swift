public import Entries
import Foundation
public import Mosaic

/// An entry as it stands, ready to be found.
public struct KnownEntry: Sendable {
    /// The version that was written last.
    public let version: EntryIndex.Version
    public let entry: Entry
    /// Others, written by somebody who did not know of it; the latest first.
    public let others: [EntryIndex.Version]
    public let kind: Entry.Kind
    /// The smallest box around it.
    public let area: Area
    /// Nodes that have all versions on their disks, as far as this node knows.
    public var copies = 1
    /// What was seen, and when; nil: it has no date.
    fileprivate let period: ClosedRange<Double>?
    /// Name and note in small letters without accents.
    fileprivate let words: [UInt8]

    /// - Parameter shown: current versions, at least one, none of them a deletion.
    init?(_ shown: [EntryIndex.Version]) {
        guard let version = shown.first, let entry = version.record.entry else { return nil }
        (self.version, self.entry, others) = (version, entry, Array(shown.dropFirst()))
        (kind, area) = (entry.kind, Area(around: entry.shape))
        if let date = entry.date, let range = try? DateRange(date),
            let start = range.start, let end = range.end
        {
            period = start...max(start, end)
        } else {
            period = nil
        }
        words = Self.plain("\(entry.name)\n\(entry.note)")
    }

    /// The names of the versions that are shown.
    public var versionNames: [String] { [version.name] + others.map(\.name) }

    fileprivate static func plain(_ text: String) -> [UInt8] {
        Array(text.folding(options: [.caseInsensitive, .diacriticInsensitive], locale: nil).utf8)
    }
}

extension Area {
    /// The box around a shape.
    init(around shape: Entry.Shape) {
        let bounds = shape.bounds
        self.init(west: bounds.west, south: bounds.south, east: bounds.east, north: bounds.north)
    }

    /// Whether two areas touch, also across the 180° meridian.
    func touches(_ other: Area) -> Bool {
        south <= other.north && north >= other.south
            && [0.0, 360, -360].contains {
                west + $0 <= other.unwrappedEast && unwrappedEast + $0 >= other.west
            }
    }
}

/// Which entries are wanted.
public struct EntryFilter: Sendable {
    public var area: Area?
    /// Entries without a date are in no period.
    public var period: DateRange?
    public var kind: Entry.Kind?
    public var creator: String?
    public var isShared: Bool?
    /// All of these words are in the name or the note, whatever their case and accents.
    public var text: String?

    public init() {}

    /// A test that is quick for thousands.
    func test() -> (KnownEntry) -> Bool {
        let words = (text ?? "").split(whereSeparator: \.isWhitespace).map { KnownEntry.plain(String($0)) }
        return { [self] known in
            if let kind, known.kind != kind { return false }
            if let creator, known.entry.creator != creator { return false }
            if let isShared, known.entry.isShared != isShared { return false }
            if let area, !known.area.touches(area) { return false }
            if let period {
                guard let own = known.period, own.upperBound >= period.start ?? -.infinity,
                    own.lowerBound <= period.end ?? .infinity
                else { return false }
            }
            return words.allSatisfy { Self.has(known.words, $0) }
        }
    }

    private static func has(_ text: [UInt8], _ word: [UInt8]) -> Bool {
        guard let first = word.first else { return true }
        return text.withUnsafeBytes { text in
            var place = 0
            while let start = text.baseAddress, place + word.count <= text.count,
                let found = memchr(start + place, Int32(first), text.count - word.count + 1 - place)
            {
                if memcmp(found, word, word.count) == 0 { return true }
                place = UnsafeRawPointer(found) - start + 1
            }
            return false
        }
    }
}

/// A part of the entries that were found.
public struct FoundEntries: Sendable {
    /// All that fit, also those that are not in this part.
    public let count: Int
    public let entries: [KnownEntry]
}
