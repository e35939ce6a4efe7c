import Foundation
import Requests
import TestSupport
import Testing

@testable import Files
@testable import Formats
@testable import Scenes

/// Serves the local disk as if it were another node's, for the tests of remote scenes below.
struct DiskSource: PeerFileSource {
    func status(node: String, path: String) throws -> PeerFileStatus? {
        guard node == "5f1c", let found = VirtualFile.status(path) else { return nil }
        return PeerFileStatus(
            size: found.isFolder ? 0 : found.size, modified: found.modified, isFolder: found.isFolder,
            version: 1)
    }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        let count = target.count
        let bytes = try VirtualFile.read(path, limit: 16 << 20)
        return Array(bytes[min(offset, bytes.count)..<min(offset + count, bytes.count)]).copyBytes(to: target)
    }

    func list(node: String, path: String) throws -> [String] { try VirtualFile.list(path) }
}

/// Tests that a scene resolves identically on a peer's disk and locally (LinksAndKeys.md, Bulk links).
struct PeerScenesTests {
    private let folder: TemporaryFolder
    private let needed: Set = ["red", "nir", "swir16"]

    init() throws {
        folder = try TemporaryFolder()
        PeerFileSystem.use(DiskSource(), onlyFor: "5f1c")
    }

    /// Resolves a scene that a path on this machine's disk names, as if the disk were another node's.
    private func expectSame(_ path: String) throws {
        let local = try resolve(path, needed: needed)[0]
        var request = MosaicRequest()
        request.scenes = [path]
        let owners = SceneProviders([path: PeerDisk(node: "5f1c")])
        try expectSame(local, SceneResolver(request: request, needed: needed, providers: owners))
        // The user may name the node, too.
        request.scenes = [PeerFileSystem.address(node: "5f1c", path: path)]
        try expectSame(local, SceneResolver(request: request, needed: needed))
    }

    private func expectSame(_ local: Scene, _ resolver: SceneResolver) throws {
        let remote = try resolver.resolve()[0]
        expectEqual(remote.id, local.id)
        expectEqual(remote.datatake, local.datatake)
        expectEqual(remote.bands.keys.sorted(), local.bands.keys.sorted())
        expectEqual(remote.warnings, local.warnings)
        let (mask, otherMask) = (try unwrap(local.classification), try unwrap(remote.classification))
        expectEqual(otherMask.file, mask.file)
        for (name, band) in local.bands {
            let other = try unwrap(remote.bands[name])
            expectEqual(other.grid, band.grid)
            expectEqual(other.radiometry, band.radiometry)
            // The plan does not record through which node a file was read.
            expectEqual(other.file, band.file)
            let dataset = try resolver.sources.open(other.file)
            #expect(dataset.path.contains("/vsipeer/5f1c/"))
            try expectEqual(
                dataset.sample(band: 1).values,
                Dataset(opening: band.file.address).sample(band: 1).values)
        }
    }

    @Test func aSAFEProductOfAnotherNodeIsTheSame() throws {
        try expectSame(try TinySafe.write(in: folder))
    }

    @Test func aZippedProductOfAnotherNodeIsTheSame() throws {
        try TinySafe.write(in: folder)
        let zip = "\(folder.path)/product.zip"
        try folder.zip(TinySafe.name, to: zip)
        try expectSame(zip)
    }

    @Test func aProductThatIsNotThereIsAnError() throws {
        let missing = PeerFileSystem.address(node: "77", path: "/data/none.SAFE")
        #expect(thrownMessage { try resolve(missing) }.contains(missing))
    }
}
