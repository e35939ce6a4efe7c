import CGDAL
import Foundation
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Basics
@testable import Files
@testable import Formats

/// Serves a local folder as if it were on another node and records the reads, for the tests of the GDAL
/// virtual file system that reads files from peers.
final class FolderSource: PeerFileSource {
    private struct State {
        var reads: [(offset: Int, count: Int)] = []
        var failure: RasterError?
    }

    private let root: String
    private let state = Mutex(State())

    init(root: String) { self.root = root }

    var reads: [(offset: Int, count: Int)] { state.withLock { $0.reads } }

    func fail(_ reason: String) { state.withLock { $0.failure = RasterError(reason) } }

    func status(node: String, path: String) throws -> PeerFileStatus? {
        guard let found = VirtualFile.status(root + path) else { return nil }
        return PeerFileStatus(
            size: found.isFolder ? 0 : found.size, modified: found.modified, isFolder: found.isFolder,
            version: 1)
    }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        let count = target.count
        let failure = state.withLock {
            $0.reads.append((offset, count))
            return $0.failure
        }
        if let failure { throw failure }
        let bytes = try VirtualFile.read(root + path, limit: 64 << 20)
        return Array(bytes[min(offset, bytes.count)..<min(offset + count, bytes.count)]).copyBytes(to: target)
    }

    func list(node: String, path: String) throws -> [String] { try VirtualFile.list(root + path) }
}

/// Tests reading rasters on other nodes through `PeerFileSystem`.
struct PeerFileSystemTests {
    /// Each test uses a unique node ID, because GDAL's file systems are global to the process.
    private let node = UUID().uuidString
    private let source: FolderSource
    private var folder: String { "/vsimem/peer-\(node)" }

    init() {
        source = FolderSource(root: "/vsimem/peer-\(node)")
        PeerFileSystem.use(source, onlyFor: node)
        VSIMkdir(folder, 0o755)
        VSIMkdir(folder + "/data", 0o755)
    }

    /// 1024 × 768 pixels that no two rows share, written by a driver of GDAL.
    private func write(_ name: String, driver: String, options: [String]) throws {
        let (columns, rows): (Int32, Int32) = (1024, 768)
        let memory = GDALCreate(GDALGetDriverByName("MEM"), "", columns, rows, 1, GDT_UInt16, nil)
        defer { GDALClose(memory) }
        var transform = [500_000.0, 10, 0, 4_700_000, 0, -10]
        GDALSetGeoTransform(memory, &transform)
        var samples = [UInt16](repeating: 0, count: Int(columns * rows))
        samples.withUnsafeMutableBufferPointer { all in
            guard let first = all.baseAddress else { return }
            countUp(to: all.count) { first[$0] = UInt16(($0 &* 331_804) & 0xFFFF) }
        }
        let band = GDALGetRasterBand(memory, 1)
        let written = GDALRasterIO(
            band, GF_Write, 0, 0, columns, rows, &samples, columns, rows, GDT_UInt16, 0, 0)
        expectEqual(written, CE_None)
        let copy = StringList.with(options) {
            GDALCreateCopy(GDALGetDriverByName(driver), folder + "/data/" + name, memory, 0, $0, nil, nil)
        }
        #expect(copy != nil, "GDAL has no driver \(driver)")
        GDALClose(copy)
    }

    private func pixels(
        _ path: String, _ x: Int32 = 0, _ y: Int32 = 0, _ width: Int32 = 1024, _ height: Int32 = 768
    )
        throws -> [UInt16]
    {
        let opened = GDALRuntime.capturing { GDALOpen(path, GA_ReadOnly) }
        let dataset = try unwrap(opened.value, "cannot open \(path): \(opened.message ?? "")")
        defer { GDALClose(dataset) }
        var samples = [UInt16](repeating: 0, count: Int(width * height))
        let code = GDALRasterIO(
            GDALGetRasterBand(dataset, 1), GF_Read, x, y, width, height, &samples, width, height, GDT_UInt16,
            0, 0)
        expectEqual(code, CE_None, "cannot read \(path)")
        return samples
    }

    private func address(_ name: String) -> String {
        PeerFileSystem.address(node: node, path: "/data/" + name)
    }

    @Test(arguments: [
        ("a.tif", "COG", ["COMPRESS=DEFLATE", "PREDICTOR=2"]), ("b.tif", "GTiff", ["TILED=YES"]),
        ("c.jp2", "JP2OpenJPEG", ["QUALITY=100", "REVERSIBLE=YES"]),
    ]) func aRemoteFileHasTheSamePixels(name: String, driver: String, options: [String]) throws {
        try write(name, driver: driver, options: options)
        try expectEqual(pixels(address(name)), pixels(folder + "/data/" + name))
    }

    @Test func aWindowCostsItsBlocksAndEachBlockOnce() throws {
        try write("w.tif", driver: "GTiff", options: ["TILED=YES", "BLOCKXSIZE=256", "BLOCKYSIZE=256"])
        let first = try pixels(address("w.tif"), 300, 300, 16, 16)
        expectEqual(first, (try pixels(folder + "/data/w.tif", 300, 300, 16, 16)))
        let bytes = source.reads.reduce(0) { $0 + $1.count }
        #expect(bytes < 1_200_000, "1.5 MB of file for a window of a tile of 128 KiB: \(source.reads)")
        let reads = source.reads.count
        _ = try pixels(address("w.tif"), 300, 300, 16, 16)
        expectEqual(source.reads.count, reads)
        let blocks = source.reads.flatMap { read in
            stride(from: read.offset, to: read.offset + read.count, by: Download.chunk).map { $0 }
        }
        expectEqual(Set(blocks).count, blocks.count, "a block was fetched twice: \(source.reads)")
        #expect(source.reads.allSatisfy { $0.offset % Download.chunk == 0 })
    }

    @Test func manyThreadsFetchABlockOnce() throws {
        try write("t.tif", driver: "GTiff", options: ["TILED=YES"])
        let expected = try pixels(folder + "/data/t.tif")
        let address = address("t.tif")
        let mismatches = Mutex(0)
        DispatchQueue.concurrentPerform(iterations: 8) { _ in
            do {
                let same = try pixels(address) == expected
                if !same { mismatches.withLock { $0 += 1 } }
            } catch {
                mismatches.withLock { $0 += 1 }
            }
        }
        expectEqual(mismatches.withLock { $0 }, 0)
        let blocks = source.reads.flatMap { read in
            stride(from: read.offset, to: read.offset + read.count, by: Download.chunk).map { $0 }
        }
        expectEqual(Set(blocks).count, blocks.count)
    }

    @Test func aShortReadFromAProviderIsAnError() throws {
        try write("s.tif", driver: "GTiff", options: [])
        let size = try unwrap(VirtualFile.status(folder + "/data/s.tif")).size
        let status = PeerFileStatus(size: size + 997, modified: 0, isFolder: false, version: 1)
        let failure = #expect(throws: RasterError.self) {
            try PeerFetch(source: source, node: node, path: "/data/s.tif", status: status).range(
                size - 3..<status.size)
        }
        expectEqual(failure?.description.contains("sent 3 of 1000 bytes"), true)
    }

    @Test(arguments: [
        ["PREDICTOR=2", "TILED=YES"], ["BLOCKYSIZE=32"], ["TILED=YES", "BLOCKXSIZE=64", "BIGTIFF=YES"],
    ])
    func aLayoutIsTheSameWithoutGDAL(options: [String]) throws {
        try write("l.tif", driver: "GTiff", options: options + ["COMPRESS=DEFLATE"])
        let dataset = try Dataset(opening: address("l.tif"))
        let file = SourceFile(address: address("l.tif"), version: "1")
        #expect(TiffLayout.remember(dataset, as: file))
        let direct = TiffEntries(opening: address("l.tif")).flatMap { TiffLayout($0) }
        expectEqual(String(describing: direct), String(describing: TiffLayout.known(file)))
    }

    @Test func foldersAreListedAndMissingPathsAreAbsent() throws {
        try write("a.tif", driver: "GTiff", options: [])
        let data = PeerFileSystem.address(node: node, path: "/data")
        try expectEqual(VirtualFile.list(data), ["a.tif"])
        expectEqual(VirtualFile.status(data)?.isFolder, true)
        let size = VirtualFile.status(folder + "/data/a.tif")?.size
        expectEqual(VirtualFile.status(data + "/a.tif")?.size, size)
        expectEqual(VirtualFile.status(data + "/none.tif"), nil)
        expectEqual(VirtualFile.status("/vsipeer/"), nil)
        expectEqual(VirtualFile.status("/vsipeer/\(node)"), nil)
        expectEqual(GDALRuntime.capturing { VSIFOpenL(data + "/a.tif", "wb") }.value, nil)
    }

    @Test func aFailureBecomesGDALsErrorWithItsMessage() throws {
        try write("f.tif", driver: "GTiff", options: [])
        source.fail("cannot read /data/f.tif of node 5f1c: the node does not answer; start it again")
        let opened = GDALRuntime.capturing { () -> Int in
            let file = VSIFOpenL(address("f.tif"), "rb")
            defer { VSIFCloseL(file) }
            var byte: UInt8 = 0
            return VSIFReadL(&byte, 1, 1, file)
        }
        expectEqual(opened.value, 0)
        expectEqual(
            opened.message, "cannot read /data/f.tif of node 5f1c: the node does not answer; start it again"
        )
        PeerFileSystem.use(nil, onlyFor: node)
        expectEqual(VirtualFile.status(address("f.tif")), nil)
    }
}
