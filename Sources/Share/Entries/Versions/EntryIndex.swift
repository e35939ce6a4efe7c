public import Foundation

/// The current versions of entries that a node knows: those whose place no other has taken.
///
/// Who has heard of the same versions shows the same ones, in whichever order and however often they came.
public struct EntryIndex: Sendable {
    /// A version by its name.
    public struct Version: Equatable, Sendable {
        public let name: String
        public let record: EntryRecord

        public init(name: String, record: EntryRecord) { (self.name, self.record) = (name, record) }
    }

    /// What stands of an entry, deletions among it.
    public private(set) var versions: [UUID: [Version]] = [:]
    private var owners: [String: UUID] = [:]
    /// Differs, most likely, between two shelves that differ.
    public private(set) var sum: UInt64 = 0

    public init() {}

    /// The names of all current versions.
    public var names: Set<String> { Set(owners.keys) }

    /// Whether this version is current here.
    public func has(_ name: String) -> Bool { owners[name] != nil }

    /// Whether `add` would change anything.
    public func wants(_ version: Version) -> Bool {
        let standing = versions[version.record.id] ?? []
        return !Self.isOld(version, beside: standing)
            || standing.contains { version.record.follows.contains($0.name) }
    }

    /// Takes a version in, unless another has taken its place.
    ///
    /// - Returns: the versions that went for it; nil when nothing changed.
    @discardableResult
    public mutating func add(_ version: Version) -> [Version]? {
        guard wants(version) else { return nil }
        let (id, follows) = (version.record.id, Set(version.record.follows))
        let standing = versions[id] ?? []
        let replaced = standing.filter { follows.contains($0.name) }
        for old in replaced { forget(old.name) }
        versions[id] = standing.filter { !follows.contains($0.name) }
        guard !Self.isOld(version, beside: standing) else { return replaced }
        versions[id, default: []].append(version)
        owners[version.name] = id
        sum ^= Self.number(version.name)
        return replaced
    }

    private static func isOld(_ version: Version, beside standing: [Version]) -> Bool {
        standing.contains { $0.name == version.name || $0.record.follows.contains(version.name) }
    }

    /// What people see of an entry: the version that was written last, then the others that were written
    /// without knowing of it and say something else. None when it was deleted, or never was.
    public func shown(_ id: UUID) -> [Version] {
        let standing = (versions[id] ?? []).filter { $0.record.entry != nil }.sorted {
            ($1.record.updated, $1.name) < ($0.record.updated, $0.name)
        }
        guard standing.count > 1 else { return standing }
        return standing.enumerated().filter { place, version in
            !standing[..<place].contains { $0.record.entry == version.record.entry }
        }.map(\.element)
    }

    /// Whether the entry was deleted and nobody changed it meanwhile.
    public func isDeleted(_ id: UUID) -> Bool {
        versions[id].map { $0.allSatisfy { $0.record.entry == nil } } ?? false
    }

    /// What a version follows that is written over `named`: these, and what they had replaced.
    ///
    /// What stands beside them and nobody sees goes with them: a deletion, or the same once more.
    public func follows(of id: UUID, named: [String]) -> [String] {
        let standing = versions[id] ?? []
        let known = standing.filter { named.contains($0.name) }.map(\.record.entry)
        var all = named
        for version in standing {
            let entry = version.record.entry
            if named.contains(version.name) || entry == nil || known.contains(entry) {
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
    /// - Returns: the names of the versions that went.
    public mutating func forgetDeleted(before time: Int) -> [String] {
        var names: [String] = []
        for (id, standing) in versions
        where standing.allSatisfy({ $0.record.entry == nil && $0.record.updated < time }) {
            for version in standing { forget(version.name) }
            versions[id] = nil
            names += standing.map(\.name)
        }
        return names
    }

    private mutating func forget(_ name: String) {
        owners[name] = nil
        sum ^= Self.number(name)
    }

    /// The first 64 bits of a name.
    private static func number(_ name: String) -> UInt64 { UInt64(name.prefix(16), radix: 16) ?? 0 }
}
