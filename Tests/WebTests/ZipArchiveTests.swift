import Basics
import Foundation
import HTTPTypes
import Hummingbird
import Platform
import TestSupport
import Testing

@testable import Web

/// Tests the streamed ZIP archive of a job's outputs.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(2))) struct ZipArchiveTests {
    private static let python =
        URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().path + "/.build-python/bin/python"
    private static var hasPython: Bool { FileManager.default.isExecutableFile(atPath: python) }

    /// Has Python's zipfile read an archive.
    private static func read(_ path: String, _ script: String) throws -> String {
        let process = Process()
        process.executableURL = URL(filePath: python)
        process.arguments = ["-c", "import sys, zipfile\nz = zipfile.ZipFile(sys.argv[1])\n\(script)", path]
        let pipe = Pipe()
        (process.standardOutput, process.standardError) = (pipe, pipe)
        try process.run()
        let output = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        return output.trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private static func withFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "arbutus-zip-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer {
            do { try FileManager.default.removeItem(atPath: folder) } catch { Issue.record("\(error)") }
        }
        try body(folder)
    }

    /// Another program must be able to read sizes and offsets beyond 4 GiB. The large file is sparse.
    @Test(.enabled(if: hasPython, "run scripts/setup --test"))
    func aFileOfFiveGibibytesLeavesItsNeighboursReadable() throws {
        let texts: [String?] = ["first", nil, "last"]
        let files = zip(["a.txt", "large.tif", "ü.txt"], texts).map {
            ZipArchive.File(name: $0, bytes: $1?.utf8.count ?? 5 << 30)
        }
        let archive = ZipArchive(files, time: Date(timeIntervalSince1970: 1_700_000_000))
        try Self.withFolder { folder in
            let path = folder + "/all.zip"
            try #require(FileManager.default.createFile(atPath: path, contents: nil))
            let handle = try unwrap(FileHandle(forWritingAtPath: path))
            var sums: [UInt32] = []
            for (file, text) in zip(files, texts) {
                try handle.write(contentsOf: Data(archive.header(of: file)))
                var sum = CRC32()
                if let text {
                    try handle.write(contentsOf: Data(text.utf8))
                    Array(text.utf8).withUnsafeBytes { sum.add($0) }
                } else {
                    try handle.seek(toOffset: try handle.offset() + UInt64(file.bytes))
                }
                sums.append(sum.value)
                try handle.write(contentsOf: Data(archive.trailer(of: file, sum: sum.value)))
            }
            try handle.write(contentsOf: Data(archive.directory(sums: sums)))
            try expectEqual(handle.offset(), UInt64(archive.byteCount))
            try handle.close()
            let script = """
                print(z.read('a.txt').decode(), z.read('ü.txt').decode(), z.getinfo('large.tif').file_size)
                print(*z.getinfo('a.txt').date_time)
                """
            try expectEqual(Self.read(path, script), "first last 5368709120\n2023 11 14 22 13 20")
        }
    }

    @Test func theArchiveHoldsEachFileOfTheJob() async throws {
        try await FinishedMosaic.withClient { client, mosaic in
            let answer = try await client.get("/jobs/\(mosaic.job)/results.zip")
            expectEqual(answer.status, .ok)
            expectEqual(answer.headers[.contentType], "application/zip")
            let results = try await client.json("/jobs/\(mosaic.job)/results")
            guard case .object(let files) = results else { return #expect(Bool(false), "no files") }
            let sizes = files.mapValues { Int($0["file:size"]?.number ?? 0) }
            let expected = ZipArchive(
                sizes.map { ZipArchive.File(name: $0.key, bytes: $0.value) }, time: Date())
            expectEqual(answer.body.readableBytes, expected.byteCount)
            guard Self.hasPython else { return }
            try Self.withFolder { folder in
                let path = folder + "/all.zip"
                try Data(answer.body.readableBytesView).write(to: URL(filePath: path))
                let names = try Self.read(path, "print(z.testzip(), *sorted(z.namelist()))")
                expectEqual(names, "None " + files.keys.sorted().joined(separator: " "))
            }
            let missing = try await client.get("/jobs/\(String(repeating: "0", count: 32))/results.zip")
            expectEqual(missing.status, .notFound)
        }
    }
}
