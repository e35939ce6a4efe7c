public import Foundation

/// Tracks the current versions of map entries, meaning those that no other version supersedes.
///
/// Nodes that have received the same versions converge, regardless of order and duplicates.
public struct EntryIndex: Sendable {
    /// A version's record with its name, which is the hash of the record.
    public struct Version: Equatable, Sendable {
        public let name: String
        public let record: EntryRecord

        public init(name: String, record: EntryRecord) {
            self.name = name
            self.record = record
        }
    }

    /// The current versions of each entry, including deletions.
    public private(set) var versions: [UUID: [Version]] = [:]
    private var entryIDs: [String: UUID] = [:]
    /// A checksum of the versions' names, for comparing two indexes cheaply.
    public private(set) var checksum: UInt64 = 0

    public init() {}

    /// The names of all current versions.
    public var names: Set<String> { Set(entryIDs.keys) }

    /// Whether this version is current here.
    public func has(_ name: String) -> Bool { entryIDs[name] != nil }

    /// Whether `add` would change anything.
    public func wants(_ version: Version) -> Bool {
        let current = versions[version.record.id] ?? []
        return !Self.isKnownOrSuperseded(version, beside: current)
            || current.contains { version.record.follows.contains($0.name) }
    }

    /// Adds a version, unless it is already superseded.
    ///
    /// - Returns: the versions that it replaced; nil if nothing changed.
    @discardableResult
    public mutating func add(_ version: Version) -> [Version]? {
        guard wants(version) else { return nil }
        let id = version.record.id
        let follows = Set(version.record.follows)
        let current = versions[id] ?? []
        let replaced = current.filter { follows.contains($0.name) }
        for old in replaced { forget(old.name) }
        versions[id] = current.filter { !follows.contains($0.name) }
        guard !Self.isKnownOrSuperseded(version, beside: current) else { return replaced }
        versions[id, default: []].append(version)
        entryIDs[version.name] = id
        checksum ^= Self.checksumTerm(version.name)
        return replaced
    }

    private static func isKnownOrSuperseded(_ version: Version, beside current: [Version]) -> Bool {
        current.contains { $0.name == version.name || $0.record.follows.contains(version.name) }
    }

    /// Returns an entry's visible versions: the latest, then concurrent ones with different content. The list
    /// is empty for a deleted or unknown entry.
    public func visibleVersions(_ id: UUID) -> [Version] {
        let current = (versions[id] ?? []).filter { $0.record.entry != nil }.sorted {
            ($1.record.updated, $1.name) < ($0.record.updated, $0.name)
        }
        guard current.count > 1 else { return current }
        return current.enumerated().filter { index, version in
            !current[..<index].contains { $0.record.entry == version.record.entry }
        }.map(\.element)
    }

    /// Whether the entry was deleted and nobody changed it meanwhile.
    public func isDeleted(_ id: UUID) -> Bool {
        versions[id].map { $0.allSatisfy { $0.record.entry == nil } } ?? false
    }

    /// Returns the versions that an edit of `named` supersedes: these and their ancestors.
    ///
    /// Invisible concurrent versions, meaning deletions and duplicates, are superseded, too.
    public func follows(of id: UUID, named: [String]) -> [String] {
        let current = versions[id] ?? []
        let editedContents = current.filter { named.contains($0.name) }.map(\.record.entry)
        var all = named
        for version in current {
            let entry = version.record.entry
            if named.contains(version.name) || entry == nil || editedContents.contains(entry) {
                all += [version.name] + version.record.follows
            } else if !Set(version.record.follows).isDisjoint(with: named) {
                all += version.record.follows
            }
        }
        var seen: Set<String> = []
        return Array(all.filter { seen.insert($0).inserted }.prefix(EntryRecord.maxFollowed))
    }

    /// Forgets entries that were deleted before a time.
    ///
    /// - Returns: the names of the removed versions.
    public mutating func forgetDeleted(before time: Int) -> [String] {
        var names: [String] = []
        for (id, current) in versions
        where current.allSatisfy({ $0.record.entry == nil && $0.record.updated < time }) {
            for version in current { forget(version.name) }
            versions[id] = nil
            names += current.map(\.name)
        }
        return names
    }

    private mutating func forget(_ name: String) {
        entryIDs[name] = nil
        checksum ^= Self.checksumTerm(name)
    }

    /// The first 64 bits of a name.
    private static func checksumTerm(_ name: String) -> UInt64 { UInt64(name.prefix(16), radix: 16) ?? 0 }
}
