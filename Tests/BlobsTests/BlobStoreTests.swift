import Foundation
import TestSupport
import Testing

@testable import Blobs

/// Tests the disk cache of task results and downloads: integrity checks, eviction, and sharing between
/// processes.
struct BlobStoreTests {
    private let folder = NSTemporaryDirectory() + "arbutus-store-\(UInt64.random(in: 0 ... .max))"

    private func key(_ number: UInt8) -> ContentHash { ContentHash(of: [number]) }

    private func put(_ store: BlobStore, _ number: UInt8, bytes: Int) throws -> BlobStore.Entry {
        try [UInt8](repeating: number, count: bytes).withUnsafeBytes { try store.put(key(number), $0) }
    }

    @Test func hashesAreBLAKE2b256() {
        // This is the published 32-byte BLAKE2b digest of "abc" (RFC 7693).
        expectEqual(
            ContentHash(of: Array("abc".utf8)).description,
            "bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319")
        expectEqual(ContentHash(hexadecimal: ContentHash(of: [1]).description), ContentHash(of: [1]))
        expectEqual(ContentHash(hexadecimal: "12"), nil)
    }

    @Test func downloadsAreEvictedBeforeTaskResults() throws {
        defer { unlinkTree(folder) }
        let (store, downloads) = (try BlobStore(folder: folder, limit: 50_000), DownloadFolder(store: folder))
        _ = try put(store, 1, bytes: 20_000)
        store.unpin(key(1))
        for offset in [0, 20_000] {
            #expect(
                downloads.write(Data(count: 20_000), at: offset, of: "a", version: DownloadFolder.name("v"))
                    != nil)
        }
        expectEqual(store.usage().downloadBytes, 40_016)
        expectEqual(store.collect(), 20_008)
        expectTrue(store.find(key(1)) != nil && downloads.pieces(of: "a").count == 1)
    }

    @Test(arguments: [0..<1, 5..<16_384, 16_383..<49_153, 16_384..<50_000, 49_999..<50_000])
    func anyRangeOfADownloadCanBeReadAndIsVerified(part: Range<Int>) throws {
        defer { unlinkTree(folder) }
        let data = Data((0..<50_000).map { UInt8($0 % 251) })
        let piece = try unwrap(
            DownloadFolder(store: folder).write(data, at: 77, of: "a", version: DownloadFolder.name("v")))
        var read = Data(count: part.count)
        #expect(read.withUnsafeMutableBytes { piece.read(into: $0, at: 77 + part.lowerBound) })
        expectEqual(read, data[part])
        var file = try Data(contentsOf: URL(filePath: piece.path))
        file[part.upperBound - 1] ^= 1
        try file.write(to: URL(filePath: piece.path))
        #expect(read.withUnsafeMutableBytes { !piece.read(into: $0, at: 77 + part.lowerBound) })
    }

    @Test func aBlobIsFoundAgainByAnotherProcess() throws {
        defer { unlinkTree(folder) }
        let entry = try put(BlobStore(folder: folder, limit: 1000), 1, bytes: 100)
        let again = try BlobStore(folder: folder, limit: 1000)
        expectEqual(again.find(key(1)), entry)
        expectEqual(again.find(key(2)), nil)
        expectEqual(entry.digest, ContentHash(of: [UInt8](repeating: 1, count: 100)))
    }

    @Test func aDamagedBlobIsDropped() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        let file = open(entry.path, O_WRONLY)
        expectEqual(pwrite(file, [UInt8(9)], 1, 80), 1)
        close(file)
        expectEqual(store.find(key(1)), nil)
        #expect(access(entry.path, F_OK) != 0)
    }

    /// A verified, pinned blob is hashed again only if its file changes. The test backdates the damage to
    /// show that.
    @Test func aPinnedBlobIsHashedOnce() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        var status = stat()
        expectEqual(stat(entry.path, &status), 0)
        let file = open(entry.path, O_WRONLY)
        expectEqual(pwrite(file, [UInt8(9)], 1, 80), 1)
        expectEqual(futimens(file, [status.st_atim, status.st_mtim]), 0)
        close(file)
        expectEqual(store.find(key(1)), entry)
        store.unpin(key(1))
        expectEqual(store.find(key(1)), nil)
    }

    /// Otherwise the threads that send parts of a blob would take it for changed, and hash it again.
    @Test func findingAPinnedBlobKeepsItsStamp() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        var (before, after) = (stat(), stat())
        expectEqual(stat(entry.path, &before), 0)
        expectEqual([store.find(key(1)), store.find(key(1), verify: false)], [entry, entry])
        expectEqual(stat(entry.path, &after), 0)
        expectEqual(
            [after.st_mtim.tv_sec, after.st_mtim.tv_nsec], [before.st_mtim.tv_sec, before.st_mtim.tv_nsec])
    }

    @Test func aTruncatedBlobIsDropped() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        expectEqual(truncate(entry.path, 100), 0)
        expectEqual(store.find(key(1), verify: false), nil)
    }

    /// A blob from a peer is stored if its digest matches, and leaves no file otherwise.
    @Test func aStreamedBlobIsStoredOnlyIfItsDigestMatches() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let blob = (0..<100).map(UInt8.init)
        var counters = TaskCounters(bytesRead: 1 << 39, assumedNodata: 7, runTag: TaskCounters.maxRunTag)
        (counters.cpuMilliseconds, counters.waitMilliseconds, counters.sourceTag) = (63, 100 << 20, 255)
        func give(_ ends: [Int], _ take: (UnsafeRawBufferPointer) throws -> Void) throws {
            try BlobHead(digest: ContentHash(of: blob), length: 100, counters: counters).bytes
                .withUnsafeBytes(take)
            var start = 0
            for end in ends {
                try blob[start..<end].withUnsafeBytes(take)
                start = end
            }
        }
        let digest = ContentHash(of: blob)
        let whole = try store.put(key(1), digest: digest) { try give([30, 30, 99, 100], $0) }
        expectTrue(whole?.counters == counters && whole == store.find(key(1)))
        try expectEqual(store.put(key(2), digest: digest) { try give([30, 99], $0) }, nil)
        struct Broken: Error {}
        #expect(throws: Broken.self) {
            try store.put(key(3), digest: digest) { take in
                try give([30], take)
                throw Broken()
            }
        }
        expectTrue(store.find(key(2)) == nil && store.find(key(3)) == nil)
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder).filter {
            $0.contains(".part")
        }
        expectEqual(files, [])
        expectEqual(store.collect(everything: true), 0, "the whole one is pinned")
        store.unpin(key(1))
        expectEqual(store.collect(everything: true), 164)
    }

    /// Drafts cannot be found until they are hashed. Afterwards they behave like blobs from `put`.
    @Test func draftsBecomeBlobsTogether() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 0)
        func draft(_ number: UInt8) throws -> BlobDraft {
            try [UInt8](repeating: number, count: 300 * Int(number)).withUnsafeBytes {
                try store.draft(key(number), $0)
            }
        }
        let drafts = try (1...3).map(draft)
        let unwanted = try draft(4)
        expectEqual(store.find(key(1)), nil)
        let entries = try store.keep(drafts)
        store.drop(unwanted)
        let hashes = (1...3).map { ContentHash(of: [UInt8](repeating: $0, count: 300 * Int($0))) }
        expectEqual(entries.map(\.digest), hashes)
        expectEqual((1...4).map { store.find(key($0)) }, entries + [nil])
        expectEqual(store.collect(everything: true), 0, "all are pinned by their making")
        for number in UInt8(1)...3 { store.unpin(key(number)) }
        expectEqual(store.collect(everything: true), 1800 + 3 * 64)
    }

    /// A mistyped `--store` must not delete unrelated files.
    @Test func filesOfOthersAreLeftAlone() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        store.unpin(key(1))
        let branch = String(entry.path[..<entry.path.lastIndex(of: "/")!])
        let hash = key(1).description
        try FileManager.default.createDirectory(
            atPath: folder + "/tasks/mine", withIntermediateDirectories: true)
        let foreign = ["\(folder)/tasks/mine/notes.txt", "\(folder)/tasks/mine/\(hash)", "\(branch)/.x.part"]
        let left = "\(branch)/.\(hash).1.2.part"
        for path in foreign + [left] {
            try Data([1]).write(to: URL(filePath: path))
            var times = [timespec](repeating: timespec(tv_sec: 1000, tv_nsec: 0), count: 2)
            expectEqual(utimensat(AT_FDCWD, path, &times, 0), 0)
        }
        expectEqual(store.collect(everything: true), 165)
        for path in foreign { expectEqual(access(path, F_OK), 0, "\(path)") }
        expectTrue(access(left, F_OK) != 0 && access(entry.path, F_OK) != 0)
    }

    @Test func theOldestUnpinnedBlobsAreForgotten() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 400)
        for number in UInt8(1)...3 {
            let entry = try put(store, number, bytes: 100)
            var times = [timespec](repeating: timespec(tv_sec: Int(number) * 1000, tv_nsec: 0), count: 2)
            expectEqual(utimensat(AT_FDCWD, entry.path, &times, 0), 0)
        }
        expectEqual(store.collect(), 0, "all are pinned by their making")
        for number in UInt8(1)...3 { store.unpin(key(number)) }
        store.pin(key(1))
        expectEqual(store.collect(), 0, "two unpinned ones fit in the limit")
        store.unpin(key(1))
        expectEqual(store.collect(), 164, "the one used longest ago goes")
        expectEqual(store.find(key(2)), nil)
        #expect(store.find(key(3)) != nil)
        expectEqual(store.collect(everything: true), 328)
        expectEqual(store.usage(), BlobStore.Usage(blobs: 0, bytes: 0, limit: 400))
    }

    /// Two stores on one folder stand for two processes: flock(2) tells open files apart, not processes.
    @Test func whatAnotherProcessUsesNowIsLeftAlone() throws {
        defer { unlinkTree(folder) }
        let (other, mine) = try (BlobStore(folder: folder, limit: 0), BlobStore(folder: folder, limit: 0))
        let old = try put(mine, 1, bytes: 100)
        mine.unpin(key(1))
        var times = [timespec](repeating: timespec(tv_sec: 1000, tv_nsec: 0), count: 2)
        expectEqual(utimensat(AT_FDCWD, old.path, &times, 0), 0)
        _ = try put(other, 2, bytes: 100)
        _ = try put(other, 3, bytes: 100)
        other.unpin(key(3))
        expectEqual(mine.collect(everything: true), 164, "only what was there before")
        expectTrue(other.find(key(2)) != nil && other.find(key(3)) != nil)
        expectEqual(other.collect(), 164, "its own mark does not keep it from clearing")
        other.unpin(key(2))
        expectEqual(mine.collect(everything: true), 164, "with its last pin its mark is gone")
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: folder + "/live"), [])
    }

    /// A resumed job pins all its tasks, and reads some of them hours later.
    @Test func whatAnotherProcessPinnedIsLeftAlone() throws {
        defer { unlinkTree(folder) }
        let (other, mine) = try (BlobStore(folder: folder, limit: 0), BlobStore(folder: folder, limit: 0))
        let old = try put(mine, 1, bytes: 100)
        mine.unpin(key(1))
        var times = [timespec](repeating: timespec(tv_sec: 1000, tv_nsec: 0), count: 2)
        expectEqual(utimensat(AT_FDCWD, old.path, &times, 0), 0)
        other.pin(key(1))
        expectEqual(mine.collect(everything: true), 0)
        other.unpin(key(1))
        expectEqual(mine.collect(everything: true), 164)
    }

    @Test func theLockFileOfADeadProcessProtectsNothing() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 0)
        try FileManager.default.createDirectory(
            atPath: folder + "/live", withIntermediateDirectories: true)
        try Data().write(to: URL(filePath: folder + "/live/1.2"))
        // The file is backdated, because a recent one may be about to be locked.
        var times = [timespec](repeating: timespec(tv_sec: 1000, tv_nsec: 0), count: 2)
        expectEqual(utimensat(AT_FDCWD, folder + "/live/1.2", &times, 0), 0)
        _ = try put(store, 1, bytes: 100)
        store.unpin(key(1))
        expectEqual(store.collect(), 164)
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: folder + "/live"), [])
    }

    @Test func aPipeInABlobsPlaceIsNoBlob() throws {
        defer { unlinkTree(folder) }
        let store = try BlobStore(folder: folder, limit: 1000)
        let entry = try put(store, 1, bytes: 100)
        expectTrue(unlink(entry.path) == 0 && mkfifo(entry.path, 0o600) == 0)
        expectEqual(store.find(key(1)), nil)
    }

    @Test func anUnwritableFolderThrows() throws {
        #expect(throws: StoreError.self) { try BlobStore(folder: "/proc/arbutus") }
    }

    private func unlinkTree(_ path: String) {
        do { try FileManager.default.removeItem(atPath: path) } catch { Issue.record(error) }
    }
}
