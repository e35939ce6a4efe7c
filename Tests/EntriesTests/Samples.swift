import Foundation
import TestSupport
import Testing

@testable import Entries

/// Entries and files that several tests use.
enum Samples {
    static let ring = [
        Entry.Position(15.4, 47), Entry.Position(15.5, 47), Entry.Position(15.5, 47.1),
        Entry.Position(15.4, 47),
    ]
    static let hole = [
        Entry.Position(15.45, 47.01), Entry.Position(15.46, 47.01), Entry.Position(15.46, 47.02),
        Entry.Position(15.45, 47.01),
    ]

    static func id(_ number: Int) -> UUID {
        UUID(uuidString: "00000000-0000-4000-8000-00000000000\(number)") ?? UUID()
    }

    /// Entries with every kind of shape, and with text that needs escaping in files and spreadsheets.
    static let entries: [Entry] = [
        Entry(
            id: id(1), name: "=HYPERLINK(\"x\")", note: "-2+3\nTom & Jerry <b>bold</b> &lt; ]]>, \"ä\"; '=x",
            date: "2024-07-01", creator: "Änne", isShared: true,
            shape: .point(Entry.Position(-15.4395, -0.00001))),
        Entry(
            id: id(2), name: "@path", note: "+43 316", date: "2024-07-01T09:30:00Z",
            shape: .line([Entry.Position(15.4, 47), Entry.Position(15.5, 47.1)])),
        Entry(id: id(3), name: "'-quoted", shape: .area([ring, hole])),
        Entry(id: id(4), name: "-12", shape: .several([.area([ring]), .area([hole])])),
        Entry(
            id: id(5), name: "多 places",
            shape: .several([.point(Entry.Position(1, 2)), .point(Entry.Position(3, 4))])),
        Entry(
            id: id(6), name: "mixed",
            shape: .several([
                .point(Entry.Position(1, 2)), .line([Entry.Position(3, 4), Entry.Position(5, 6)]),
            ])),
        Entry(
            id: id(7), name: "Taveuni",
            shape: .line([Entry.Position(179.5, -16.8), Entry.Position(180.25, -16.9)])),
    ]

    static func read(_ text: String, _ name: String = "places") throws -> ImportedEntries {
        try EntryFile.read(Array(text.utf8), name: name)
    }

    /// Returns the error message of an import, or describes its unexpected result.
    static func failure(_ text: String) -> String {
        do { return "no error: \(try read(text))" } catch { return "\(error)" }
    }
}

/// Tests that exported entries are imported unchanged.
struct RoundTripTests {
    @Test(arguments: EntryFile.Format.allCases)
    func entriesComeBack(_ format: EntryFile.Format) throws {
        let bytes = EntryFile.write(Samples.entries, as: format)
        let back = try EntryFile.read(bytes, name: "x")
        expectEqual(back.entries.sorted { $0.id.uuidString < $1.id.uuidString }, Samples.entries)
        expectEqual(back.warnings, [])
    }

    @Test(arguments: EntryFile.Format.allCases)
    func pointsComeBack(_ format: EntryFile.Format) throws {
        let points = [Samples.entries[0]]
        try expectEqual(EntryFile.read(EntryFile.write(points, as: format), name: "x").entries, points)
    }

    @Test func spreadsheetsSeeNoFormula() throws {
        let table = String(decoding: EntryFile.write(Samples.entries, as: .csv), as: UTF8.self)
        let lines = table.split(separator: "\r\n")
        #expect(lines[1].hasPrefix("\"'=HYPERLINK(\"\"x\"\")\",\"'-2+3\n"))
        #expect(
            lines[2].hasPrefix(
                "'@path,\"'+43 316\",2024-07-01T09:30:00Z,,false,\"LINESTRING (15.4 47, 15.5 47.1)\""))
        expectTrue(lines[3].hasPrefix("''-quoted,") && lines[4].hasPrefix("-12,"))
        let points = String(decoding: EntryFile.write([Samples.entries[0]], as: .csv), as: UTF8.self)
        #expect(points.contains(",true,-0.00001,-15.4395,"))
    }
}
