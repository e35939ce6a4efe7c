import Foundation
import Fuzzing
import TestSupport
import Testing

@testable import Entries

/// Fuzzes the importers: a damaged file must give entries or an error, and never a crash. `.ci/nightly`
/// runs many more rounds.
struct DamagedFilesTests {
    @Test(arguments: EntryFile.Format.allCases)
    func files(_ format: EntryFile.Format) {
        let good = EntryFile.write(Samples.entries, as: format)
        var (readable, errors) = (0, 0)
        var mutations: Set<Fuzzer.Mutation> = []
        Fuzzer.rounds(100) { fuzzer in
            defer { mutations.formUnion(fuzzer.mutations) }
            do {
                let read = try EntryFile.read(fuzzer.damaged(good), name: "x")
                // What is read can be written and read again.
                let again = try EntryFile.read(EntryFile.write(read.entries, as: .geojson), name: "x")
                expectEqual(again.entries, read.entries, "seed \(fuzzer.seed)")
                readable += 1
            } catch {
                #expect(error is EntryError, "seed \(fuzzer.seed)")
                errors += 1
            }
        }
        expectTrue(readable > 0 && errors > 0)
        expectEqual(mutations, Set(Fuzzer.Mutation.allCases))
    }

    @Test func shapesAsWellKnownText() {
        let shapes = [
            "POINT Z (15 47 300)", "MULTILINESTRING((15 47, 16 48), (1 2, 3 4))",
            "SRID=4326;MULTIPOLYGON(((0 0, 1 0, 1 1, 0 0), (.2 .1, .8 .1, .8 .7, .2 .1)))",
            "GEOMETRYCOLLECTION(POINT(1 2), POLYGON EMPTY)",
        ]
        var readable = 0
        Fuzzer.rounds(1000) { fuzzer in
            let table = "name,wkt\na,\"\(fuzzer.damaged(fuzzer.pick(shapes), words: ["EMPTY", "ZM"]))\"\n"
            do { readable += try EntryFile.read(Array(table.utf8), name: "x.csv").entries.count } catch {
                #expect(error is EntryError, "seed \(fuzzer.seed)")
            }
        }
        #expect(readable > 0)
    }

    @Test func photosAndArchives() throws {
        var exif = ExifBlock()
        (exif.orientation, exif.place) = (6, Entry.Position(15, 47))
        let block = try unwrap(exif.bytes)
        let archive = Array(try unwrap(Data(base64Encoded: KmlTests.archive)))
        Fuzzer.rounds(2000) { fuzzer in
            _ = ExifBlock(fuzzer.damaged(block)[...])
            let copy = fuzzer.damaged(archive)
            if case .failure(let error) = Result(catching: { try EntryFile.read(copy, name: "x") }) {
                #expect(error is EntryError, "seed \(fuzzer.seed)")
            }
        }
    }
}
