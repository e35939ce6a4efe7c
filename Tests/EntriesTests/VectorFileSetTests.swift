import Foundation
import TestSupport
import Testing

@testable import Entries

/// Supports these tests of importing GeoPackages and Shapefiles, which run without GDAL.
extension EntryFile {
    /// Imports a file with a GIS reader and a reprojection that both throw.
    static func read(_ bytes: [UInt8], name: String) throws -> ImportedEntries {
        try read(bytes, name: name) { files, _ in
            throw EntryError("no reader for \(files.keys.sorted())")
        } projection: {
            throw EntryError("no way from \($0.crs ?? "")")
        }
    }
}

/// Tests that GeoPackages and Shapefiles are recognised and passed to the injected reader.
struct VectorFileSetTests {
    /// Builds an uncompressed ZIP archive.
    static func archive(_ files: [(name: String, bytes: [UInt8])]) -> [UInt8] {
        func little(_ value: Int, _ size: Int) -> [UInt8] {
            (0..<size).map { UInt8(value >> (8 * $0) & 0xFF) }
        }
        var (body, list) = ([UInt8](), [UInt8]())
        for (name, bytes) in files {
            let sizes = little(bytes.count, 4) + little(bytes.count, 4) + little(name.utf8.count, 2)
            let facts = [UInt8](repeating: 0, count: 12) + sizes + [0, 0]
            let start = little(body.count, 4)
            list += [0x50, 0x4B, 1, 2, 20, 0, 20, 0] + facts
            list += [UInt8](repeating: 0, count: 10) + start + Array(name.utf8)
            body += [0x50, 0x4B, 3, 4, 20, 0] + facts + Array(name.utf8) + bytes
        }
        let end =
            little(files.count, 2) + little(files.count, 2) + little(list.count, 4) + little(body.count, 4)
        return body + list + [0x50, 0x4B, 5, 6, 0, 0, 0, 0] + end + [0, 0]
    }

    @Test func anArchiveGivesEachShapefileWithItsParts() throws {
        let bytes = Self.archive([
            ("__MACOSX/My data/._Trees.shp", [9]), ("My data/Trees.shp", [1]), ("My data/trees.DBF", [2]),
            ("My data/trees.shp.xml", [9]), ("My data/trees.prj", [3]), ("other\\Roads.shp", [4]),
            ("readme.csv", [9]),
        ])
        var seen: [VectorFileSet] = []
        let read = try EntryFile.read(bytes, name: "x.zip") { files, most in
            seen.append(files)
            expectEqual(most, 200_000)
            let features = [
                Feature(at: "feature 1", [("Standort", "Süd")]) { .point(Position(15, 47)) },
                Feature(at: "feature 2", [("Standort", "Nord")]) { nil },
            ]
            return ([FeatureLayer(features)], ["Look twice."])
        } projection: {
            $0
        }
        expectEqual(seen, [["shp": [1], "dbf": [2], "prj": [3]], ["shp": [4]]])
        expectEqual(read.entries.map(\.name), ["Süd", "Süd"])
        expectEqual(
            read.warnings,
            [
                "Left out: feature 2 has no geometry; feature 2 has no geometry.", "Look twice.",
            ])
    }

    @Test func singleFilesAreKnownByTheirFirstBytes() {
        expectEqual(Samples.failure("SQLite format 3\0"), "cannot read “places”: no reader for [\"gpkg\"]")
        let shape = Result { try EntryFile.read([0, 0, 0x27, 0x0A, 0], name: "x") }
        #expect(throws: EntryError("cannot read “x”: no reader for [\"shp\"]")) { try shape.get() }
    }
}
