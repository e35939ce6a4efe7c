import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Writers

/// Tests `OutputWriter`, the buffered file writer that can bypass the page cache.
struct OutputWriterTests {
    private let buffer = 1 << 19

    /// Returns pseudo-random bytes, so that misplaced data are noticed.
    private func content(_ count: Int) -> [UInt8] {
        var numbers = TestRandom(state: UInt64(count))
        // The bytes repeat with a prime period, which keeps debug builds fast.
        var bytes = tabulated(min(count, 65_521)) { _ in UInt8(truncatingIfNeeded: numbers.next()) }
        while bytes.count < count { bytes += bytes }
        return Array(bytes[..<count])
    }

    private func writer(
        _ path: String, bypassingCache: Bool,
        observe: @escaping @Sendable (UnsafeRawBufferPointer) -> Void = { _ in }
    ) throws -> OutputWriter {
        let descriptor = open(path, O_RDWR | O_CREAT | O_TRUNC, 0o644)
        try #require(descriptor >= 0)
        return OutputWriter(
            OutputFile(descriptor: descriptor, path: path), bypassingCache: bypassingCache, observe: observe)
    }

    /// Covers lengths near the disk block and buffer sizes, with and without the page cache, on disk and
    /// tmpfs.
    @Test(arguments: [false, true], ["/tmp", "/dev/shm"])
    func theFileHoldsTheAppendedBytes(bypassingCache: Bool, place: String) throws {
        let path = "\(place)/arbutus-test-\(UUID().uuidString)"
        defer { unlink(path) }
        for count in [
            0, 1, 4095, 4096, 4097, buffer - 1, buffer, buffer + 1, 3 * buffer + 4096, 5 * buffer + 7,
            // From 8 MiB on the buffers are large.
            8 << 20, 14 << 20 + 7,
        ] {
            let bytes = content(count)
            let seen = Mutex<[UInt8]>([])
            let output = try writer(path, bypassingCache: bypassingCache) { bytes in
                let bytes = [UInt8](bytes)
                seen.withLock { $0 += bytes }
            }
            var numbers = TestRandom(state: UInt64(count + 1))
            var done = 0
            while done < count {
                let length = min(count - done, Int(numbers.next() % 900_000) + 1)
                try bytes[done..<done + length].withUnsafeBytes { try output.append($0) }
                done += length
            }
            expectEqual(output.byteCount, count)
            try output.finish()
            expectEqual(seen.withLock { Data($0) }, Data(bytes))
            try expectEqual(Data(contentsOf: URL(fileURLWithPath: path)), Data(bytes))
        }
    }

    /// The file is larger than what a disk may keep in its own cache.
    @Test func aLongFileIsWhole() throws {
        let folder = try TestFolder()
        let pieces = (0..<3).map { content(2 * buffer + $0 * 4096 + 1) }
        let output = try writer(folder.path + "/out", bypassingCache: true)
        for number in 0..<140 { try pieces[number % 3].withUnsafeBytes { try output.append($0) } }
        try output.finish()
        let found = try Data(contentsOf: folder.file("out"))
        expectTrue(found.count == output.byteCount && found.count > 1 << 27)
        var place = 0
        for number in 0..<140 {
            let piece = pieces[number % 3]
            expectEqual(found[place..<place + piece.count], Data(piece), "piece \(number)")
            place += piece.count
        }
    }

    @Test func partsOfOtherFilesAreCopied() throws {
        let folder = try TestFolder()
        let bytes = content(2 * buffer + 5000)
        try folder.write("source") { source in
            try bytes.withUnsafeBytes { try source.write($0, at: 0) }
            let seen = Mutex<[UInt8]>([])
            let output = try writer(folder.path + "/out", bypassingCache: true) { bytes in
                let bytes = [UInt8](bytes)
                seen.withLock { $0 += bytes }
            }
            try output.append(bytes.count - 100, from: source.descriptor, at: 100)
            try output.append(100, from: source.descriptor, at: 0)
            try output.finish()
            expectEqual(seen.withLock { $0 }, Array(bytes[100...]) + Array(bytes[..<100]))
            try expectEqual(Array(Data(contentsOf: folder.file("out"))), seen.withLock { $0 })
        }
    }

    /// The failure of a write that was under way comes out at a later call, and the writer can be dropped.
    @Test func aWriteThatFailsIsToldLater() throws {
        let output = try writer("/dev/full", bypassingCache: false)
        let bytes = content(buffer)
        let error = #expect(throws: RasterError.self) {
            for _ in 0..<3 { try bytes.withUnsafeBytes { try output.append($0) } }
            try output.finish()
        }
        expectEqual(error?.description.contains("cannot write /dev/full: No space left on device"), true)
        #expect(throws: RasterError.self) { try output.finish() }
    }
}
