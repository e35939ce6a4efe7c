public import Basics
public import Entries
import Foundation

/// The current state of a map entry, with precomputed values for searching.
public struct KnownEntry: Sendable {
    /// The version that was written last.
    public let version: EntryIndex.Version
    public let entry: Entry
    /// The conflicting versions from concurrent edits, latest first.
    public let others: [EntryIndex.Version]
    public let kind: Entry.Kind
    /// The bounding box.
    public let area: Area
    /// The number of nodes that store all of the entry's versions, as far as this node knows.
    public var copies = 1
    /// The observation's time range in seconds since 1970; nil if it has no date.
    fileprivate let period: ClosedRange<Double>?
    /// The name and note in lower case without accents, for text search.
    fileprivate let searchText: [UInt8]

    /// - Parameter shown: current versions, at least one, none of them a deletion.
    init?(_ shown: [EntryIndex.Version]) {
        guard let version = shown.first, let entry = version.record.entry else { return nil }
        self.version = version
        self.entry = entry
        others = Array(shown.dropFirst())
        kind = entry.kind
        area = Area(around: entry.shape)
        if let date = entry.date, let range = try? DateRange(date),
            let start = range.start, let end = range.end
        {
            period = start...max(start, end)
        } else {
            period = nil
        }
        searchText = Self.folded("\(entry.name)\n\(entry.note)")
    }

    /// The names of the versions that are shown.
    public var versionNames: [String] { [version.name] + others.map(\.name) }

    fileprivate static func folded(_ text: String) -> [UInt8] {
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

/// The criteria of a search for entries.
public struct EntryFilter: Sendable {
    public var area: Area?
    /// The dates to match. Entries without a date never match a period.
    public var period: DateRange?
    public var kind: Entry.Kind?
    public var creator: String?
    public var isShared: Bool?
    /// All of these words are in the name or the note, whatever their case and accents.
    public var text: String?

    public init() {}

    /// Returns a predicate that is fast enough for thousands of entries.
    func makePredicate() -> (KnownEntry) -> Bool {
        let words = (text ?? "").split(whereSeparator: \.isWhitespace).map { KnownEntry.folded(String($0)) }
        return { [self] known in
            if let kind, known.kind != kind { return false }
            if let creator, known.entry.creator != creator { return false }
            if let isShared, known.entry.isShared != isShared { return false }
            if let area, !known.area.touches(area) { return false }
            if let period {
                guard let observed = known.period, observed.upperBound >= period.start ?? -.infinity,
                    observed.lowerBound <= period.end ?? .infinity
                else { return false }
            }
            return words.allSatisfy { Self.has(known.searchText, $0) }
        }
    }

    private static func has(_ text: [UInt8], _ word: [UInt8]) -> Bool {
        guard let first = word.first else { return true }
        return text.withUnsafeBytes { text in
            var offset = 0
            while let start = text.baseAddress, offset + word.count <= text.count,
                let found = memchr(start + offset, Int32(first), text.count - word.count + 1 - offset)
            {
                if memcmp(found, word, word.count) == 0 { return true }
                offset = UnsafeRawPointer(found) - start + 1
            }
            return false
        }
    }
}

/// One page of search results.
public struct FoundEntries: Sendable {
    /// The total number of matches on all pages.
    public let count: Int
    public let entries: [KnownEntry]
}
