import Entries
import Foundation
import TestSupport
import Testing

@testable import ShareNode

/// Tests how concurrent edits and deletions of a map entry are merged, without running nodes.
struct EntryIndexTests {
    private static let id = UUID()

    private func version(
        _ name: String?, after parents: [EntryIndex.Version] = [], at time: Int = 1
    ) throws -> EntryIndex.Version {
        let entry = name.map { Entry(id: Self.id, name: $0, shape: .point(Entry.Position(15, 47))) }
        let follows = parents.map(\.name) + parents.flatMap(\.record.follows)
        return try EntryLine(
            EntryRecord(id: Self.id, follows: follows, created: 1, updated: time, entry: entry)
        ).version
    }

    private func names(_ index: EntryIndex) -> [String] {
        index.visibleVersions(Self.id).compactMap(\.record.entry?.name)
    }

    /// Returns all permutations of the versions.
    private func permutations(_ versions: [EntryIndex.Version]) -> [[EntryIndex.Version]] {
        guard let first = versions.first else { return [[]] }
        return permutations(Array(versions.dropFirst())).flatMap { rest in
            (0...rest.count).map { Array(rest[..<$0]) + [first] + Array(rest[$0...]) }
        }
    }

    @Test func concurrentEditsAreBothKeptInAnyOrder() throws {
        let first = try version("Landslide")
        let ann = try version("Landslide, old", after: [first], at: 5)
        let bob = try version("Rockfall", after: [first], at: 6)
        for order in permutations([first, ann, bob, ann]) {
            var index = EntryIndex()
            for version in order { index.add(version) }
            expectEqual(names(index), ["Rockfall", "Landslide, old"])
            expectEqual(index.names, [ann.name, bob.name])
            let joined = try version("Rockfall, old", after: [ann, bob], at: 7)
            index.add(joined)
            expectEqual(names(index), ["Rockfall, old"])
        }
    }

    @Test func aChangeOutlivesADeletionThatDidNotKnowOfIt() throws {
        let first = try version("Landslide")
        let (deleted, changed) = (
            try version(nil, after: [first], at: 9), try version("Rockfall", after: [first])
        )
        for order in permutations([first, deleted, changed]) {
            var index = EntryIndex()
            for version in order { index.add(version) }
            expectEqual(names(index), ["Rockfall"])
            #expect(!index.isDeleted(Self.id))
            // The deletion is invisible to users, so the next edit supersedes it too.
            let follows = index.follows(of: Self.id, named: [changed.name])
            expectEqual(Set(follows), [changed.name, deleted.name, first.name])
        }
        var index = EntryIndex()
        for version in [first, deleted] { index.add(version) }
        expectTrue(index.isDeleted(Self.id) && names(index).isEmpty)
        expectEqual(index.add(first), nil)
        expectEqual(index.forgetDeleted(before: 9), [])
        expectEqual(index.forgetDeleted(before: 10), [deleted.name])
        expectEqual(index.checksum, EntryIndex().checksum)
    }

    @Test func oneVersionWrittenTwiceIsShownOnce() throws {
        var index = EntryIndex()
        let (one, same) = (try version("Landslide", at: 1), try version("Landslide", at: 2))
        index.add(one)
        index.add(same)
        expectTrue(index.names.count == 2 && names(index) == ["Landslide"])
        expectEqual(Set(index.follows(of: Self.id, named: [same.name])), [one.name, same.name])
    }

    /// An edit based on an old version does not supersede versions that its author has not seen.
    @Test func aStaleEditIsKeptBesideTheNewerVersion() throws {
        let first = try version("Landslide")
        let second = try version("Rockfall", after: [first], at: 5)
        var index = EntryIndex()
        for version in [first, second] { index.add(version) }
        let follows = index.follows(of: Self.id, named: [first.name])
        expectEqual(follows, [first.name])
        let entry = Entry(id: Self.id, name: "Mudflow", shape: .point(Entry.Position(15, 47)))
        index.add(
            try EntryLine(
                EntryRecord(id: Self.id, follows: follows, created: 1, updated: 6, entry: entry)
            ).version)
        expectEqual(names(index), ["Mudflow", "Rockfall"])
    }

    @Test func aRecordReadsAsItWasWritten() throws {
        var entry = Entry(
            id: Self.id, name: "Quote \" and\nline", note: "Größe", date: "2024-07-01", creator: "Ann",
            isShared: true,
            shape: .area([
                [Entry.Position(1, 2), Entry.Position(3, 2), Entry.Position(3, 4), Entry.Position(1, 2)]
            ]))
        let file = Entry.File(
            digest: String(repeating: "a", count: 64), size: 7, type: "image/png", name: "x")
        entry.photos = [Entry.Photo(file: file, width: 30, height: 20)]
        entry.overlay = Entry.Overlay(file: file, image: file)
        let record = EntryRecord(id: Self.id, follows: ["b"], created: 5, updated: 6, entry: entry)
        try expectEqual(EntryRecord(record.json), record)
        let line = try EntryLine(record)
        expectEqual(EntryLine(line.bytes[...])?.version, line.version)
        var damaged = line.bytes
        damaged[damaged.count - 9] ^= 1
        let text = line.bytes + [10, 10] + damaged + [10] + line.bytes.dropLast(5)
        let read = EntryLine.all(in: text)
        expectTrue(read.lines.count == 1 && read.damaged == 2)
    }
}
