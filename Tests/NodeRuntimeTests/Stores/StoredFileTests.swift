import Blobs
import Cluster
import Engine
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import NodeDisk

/// Tests that a stored file gives out its intact bytes and no others, whatever becomes of its checksums.
final class StoredFileTests: Sendable {
    private let folder = NSTemporaryDirectory() + "arbutus-stored-" + UUID().uuidString
    private let chunk = ChunkChecksums.chunkBytes
    private let reports = Mutex(0)

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func publish(_ bytes: [UInt8]) throws -> (OutputStore, ContentHash, OutputManifest) {
        let store = try OutputStore(folder: folder, node: "1")
        store.onDamage { [weak self] _ in self?.reports.withLock { $0 += 1 } }
        let work = store.workFolder()
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        let file = try PartialFile(work + "/a.tif")
        for start in stride(from: 0, to: bytes.count, by: 50_001) {
            try bytes[start...].prefix(50_001).withUnsafeBytes(file.take)
        }
        let digest = try file.finish()
        let manifest = OutputManifest(files: [
            WrittenFile(name: "a.tif", bytes: bytes.count, digest: "\(digest)")
        ])
        try store.publish(manifest, of: JobID(high: 1, low: 1), from: work)
        return (store, digest, manifest)
    }

    private func noise(_ count: Int) -> [UInt8] { (0..<count).map { UInt8(truncatingIfNeeded: $0 * $0 / 7) } }

    private func read(_ range: Range<Int>, _ digest: ContentHash, _ store: OutputStore) throws -> [UInt8] {
        let file = try unwrap(StoredFile(digest, in: store))
        var bytes = [UInt8](repeating: 0, count: range.count)
        let count = bytes.withUnsafeMutableBytes { file.read(into: $0, at: range.lowerBound) }
        return Array(bytes[..<count])
    }

    private func flip(_ position: Int, in path: String) throws {
        var bytes = try Data(contentsOf: URL(filePath: path))
        bytes[position] ^= 1
        try bytes.write(to: URL(filePath: path))
    }

    @Test(arguments: [1, 65_536, 65_537, 131_072, 300_000]) func aRangeEndsBeforeADamagedChunk(size: Int)
        throws
    {
        let bytes = noise(size)
        let (store, digest, _) = try publish(bytes)
        var chance = SeededGenerator(seed: UInt64(size))
        let position = chance.below(size)
        let damaged = position / chunk * chunk..<(position / chunk + 1) * chunk
        try flip(position, in: store.path(of: digest))
        for _ in 0..<50 {
            let start = chance.below(size)
            let range = start..<start + 1 + chance.below(size - start)
            let end = range.overlaps(damaged) ? max(start, damaged.lowerBound) : range.upperBound
            try expectEqual(read(range, digest, store), Array(bytes[start..<end]))
            expectEqual(reports.withLock { exchange(&$0, with: 0) }, (range.overlaps(damaged) ? 1 : 0))
        }
    }

    @Test(arguments: ["missing", "flipped", "zeroed", "cut", "unwritable"])
    func lostChecksumsAreComputedAgain(fault: String) throws {
        let bytes = noise(200_000)
        let (store, digest, manifest) = try publish(bytes)
        let file = URL(filePath: store.checksumPath(of: digest))
        let sums = try Data(contentsOf: file)
        func spoil() throws {
            switch fault {
            case "flipped": try flip(9, in: file.path)
            case "zeroed": try Data(count: sums.count).write(to: file)
            case "cut": try sums.prefix(11).write(to: file)
            default: try FileManager.default.removeItem(atPath: folder + "/checksums")
            }
            if fault == "unwritable" { try Data().write(to: URL(filePath: folder + "/checksums")) }
        }
        try spoil()
        try expectEqual(read(70_000..<70_010, digest, store), Array(bytes[70_000..<70_010]))
        expectEqual(reports.withLock { $0 }, 0)
        guard fault != "unwritable" else { return }
        try expectEqual(Data(contentsOf: file), sums)
        try spoil()
        expectTrue(try store.damagedFiles(of: manifest).isEmpty && Data(contentsOf: file) == sums)
        try store.remove([JobID(high: 1, low: 1)])
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: folder + "/checksums"), [])
    }

    @Test func aDamagedFileOfAnEarlierReleaseGetsNoChecksums() throws {
        let (store, digest, _) = try publish(noise(200_000))
        unlink(store.checksumPath(of: digest))
        try flip(199_999, in: store.path(of: digest))
        expectTrue(try read(0..<10, digest, store) == [] && reports.withLock { $0 } == 1)
        #expect(access(store.checksumPath(of: digest), F_OK) != 0)
    }
}
