import Entries
import Foundation
import Testing

@testable import ShareNode

/// What stands of an entry when its versions meet, without nodes.
@Suite struct EntryIndexTests {
    private static let id = UUID()

    private func version(
        _ name: String?, after former: [EntryIndex.Version] = [], at time: Int = 1
    ) throws -> EntryIndex.Version {
        let entry = name.map { Entry(id: Self.id, name: $0, shape: .point(Entry.Position(15, 47))) }
        let follows = former.map(\.name) + former.flatMap(\.record.follows)
        return try EntryLine(
            EntryRecord(id: Self.id, follows: follows, created: 1, updated: time, entry: entry)
        ).version
    }

    private func names(_ shelf: EntryIndex) -> [String] {
        shelf.shown(Self.id).compactMap(\.record.entry?.name)
    }

    /// All orders of some versions.
    private func orders(_ versions: [EntryIndex.Version]) -> [[EntryIndex.Version]] {
        guard let first = versions.first else { return [[]] }
        return orders(Array(versions.dropFirst())).flatMap { rest in
            (0...rest.count).map { Array(rest[..<$0]) + [first] + Array(rest[$0...]) }
        }
    }

    @Test func twoWhoChangeOneEntryKeepBothInEveryOrder() throws {
        let first = try version("Landslide")
        let ann = try version("Landslide, old", after: [first], at: 5)
        let bob = try version("Rockfall", after: [first], at: 6)
        for order in orders([first, ann, bob, ann]) {
            var shelf = EntryIndex()
            for version in order { shelf.add(version) }
            #expect(names(shelf) == ["Rockfall", "Landslide, old"])
            #expect(shelf.names == [ann.name, bob.name])
            let joined = try version("Rockfall, old", after: [ann, bob], at: 7)
            shelf.add(joined)
            #expect(names(shelf) == ["Rockfall, old"])
        }
    }

    @Test func aChangeOutlivesADeletionThatDidNotKnowOfIt() throws {
        let first = try version("Landslide")
        let (deleted, changed) = (
            try version(nil, after: [first], at: 9), try version("Rockfall", after: [first])
        )
        for order in orders([first, deleted, changed]) {
            var shelf = EntryIndex()
            for version in order { shelf.add(version) }
            #expect(names(shelf) == ["Rockfall"])
            #expect(!shelf.isDeleted(Self.id))
            // Nobody sees the deletion, so it goes with the next change.
            let follows = shelf.follows(of: Self.id, named: [changed.name])
            #expect(Set(follows) == [changed.name, deleted.name, first.name])
        }
        var shelf = EntryIndex()
        for version in [first, deleted] { shelf.add(version) }
        #expect(shelf.isDeleted(Self.id) && names(shelf).isEmpty)
        #expect(shelf.add(first) == nil)
        #expect(shelf.forgetDeleted(before: 9) == [])
        #expect(shelf.forgetDeleted(before: 10) == [deleted.name])
        #expect(shelf.sum == EntryIndex().sum)
    }

    @Test func oneVersionWrittenTwiceIsShownOnce() throws {
        var shelf = EntryIndex()
        let (one, same) = (try version("Landslide", at: 1), try version("Landslide", at: 2))
        shelf.add(one)
        shelf.add(same)
        #expect(shelf.names.count == 2 && names(shelf) == ["Landslide"])
        #expect(Set(shelf.follows(of: Self.id, named: [same.name])) == [one.name, same.name])
    }

    /// Whoever writes over an old version joins nothing that he has not seen.
    @Test func aLateWriterStandsBesideTheOthers() throws {
        let first = try version("Landslide")
        let second = try version("Rockfall", after: [first], at: 5)
        var shelf = EntryIndex()
        for version in [first, second] { shelf.add(version) }
        let follows = shelf.follows(of: Self.id, named: [first.name])
        #expect(follows == [first.name])
        let entry = Entry(id: Self.id, name: "Mudflow", shape: .point(Entry.Position(15, 47)))
        shelf.add(
            try EntryLine(
                EntryRecord(id: Self.id, follows: follows, created: 1, updated: 6, entry: entry)
            ).version)
        #expect(names(shelf) == ["Mudflow", "Rockfall"])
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
        entry.overlay = Entry.Overlay(file: file, picture: file)
        let record = EntryRecord(id: Self.id, follows: ["b"], created: 5, updated: 6, entry: entry)
        #expect(try EntryRecord(record.json) == record)
        let line = try EntryLine(record)
        #expect(EntryLine(line.bytes[...])?.version == line.version)
        var damaged = line.bytes
        damaged[damaged.count - 9] ^= 1
        let text = line.bytes + [10, 10] + damaged + [10] + line.bytes.dropLast(5)
        let read = EntryLine.all(in: text)
        #expect(read.lines.count == 1 && read.damaged == 2)
    }
}
