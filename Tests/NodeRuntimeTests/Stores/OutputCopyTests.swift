import Basics
import Blobs
import CGDAL
import Cluster
import Engine
import Foundation
import FoundationNetworking
import TestSupport
import Testing
import Threads

@testable import NodeDisk
@testable import ObjectStorage

/// Output files for the tests below, which copy them to folders and object storage. Their sizes cover a
/// single upload, one just above Azure's limit for that, and a multipart upload.
final class SampleOutputs {
    let folder = NSTemporaryDirectory() + "arbutus-outputs-" + UUID().uuidString
    let disk: OutputStore
    let manifest: OutputManifest

    /// Each file is a prefix of these bytes, in which no word repeats.
    private static let content: Data = {
        var data = Data(count: 21 << 20)
        data.withUnsafeMutableBytes { (bytes: UnsafeMutableRawBufferPointer) in
            let words = bytes.bindMemory(to: Int.self)
            countUp(to: words.count) { words[$0] = $0 &* 0x1e37_79b9_7f4a_7c15 }
        }
        return data
    }()

    init() throws {
        disk = try OutputStore(folder: folder, node: "1")
        let work = disk.workFolder()
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        let sizes = [
            "mosaic.json": 700, "ndvi.png": 5 << 20, "ndvi.tif": 20 << 20 + 5, "provenance.json": 900,
        ]
        let files = try sizes.map { name, size in
            let bytes = Self.content.prefix(size)
            try bytes.write(to: URL(filePath: "\(work)/\(name)"))
            let digest = bytes.withUnsafeBytes { ContentHash(of: $0) }
            return WrittenFile(name: name, bytes: size, digest: "\(digest)")
        }
        manifest = try unwrap(
            disk.manifest(disk.publish(OutputManifest(files: files), of: JobID(high: 1, low: 1), from: work)))
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left behind: \(folder)") }
    }

    func copy(to address: StoreAddress, readsBack: Bool = false) throws -> StoreFolder {
        let store = StoreFolder(address)
        try OutputCopy(store: store, folder: ["1", "2"], mark: "a", readsBack: readsBack).run(
            manifest, in: disk
        ) { true }
        return store
    }

    /// Checks that every file arrived intact.
    func check(_ store: StoreFolder) throws {
        for file in manifest.files {
            let hasher = ContentHasher()
            try store.forEachPiece(of: ["1", "2", file.name]) { hasher.update($0) }
            expectEqual("\(hasher.finish())", file.digest, "\(file.name)")
        }
    }
}

/// Tests copying outputs to a local folder.
@Suite(.tags(.sockets, .sharedFixture)) struct FolderCopyTests {
    @Test func aCopyIsWholeAndLeavesNoParts() throws {
        let outputs = try SampleOutputs()
        let folder = outputs.folder + "/team"
        let store = try outputs.copy(to: StoreAddress("file://" + folder), readsBack: true)
        try outputs.check(store)
        let names = try FileManager.default.contentsOfDirectory(atPath: folder + "/1/2")
        expectEqual(Set(names), Set(outputs.manifest.files.map(\.name)))
        #expect(throws: StoreFailure.self) {
            try store.signedLink(to: ["1", "2", "ndvi.tif"], from: Date(), seconds: 60)
        }
    }

    /// A copy that was damaged on the way, or there, is found when it is read back.
    @Test func readingBackFindsOtherBytes() throws {
        let outputs = try SampleOutputs()
        let folder = outputs.folder + "/team/1/2"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try Data(count: 20 << 20 + 5).write(to: URL(filePath: folder + "/ndvi.tif"))
        try Data("half".utf8).write(to: URL(filePath: folder + "/.ndvi.png.b.part"))
        let store = try outputs.copy(to: StoreAddress("file://\(outputs.folder)/team"), readsBack: true)
        try outputs.check(store)
        #expect(!FileManager.default.fileExists(atPath: folder + "/.ndvi.png.b.part"))
    }

    @Test func aFolderThatCannotBeWrittenSaysSo() throws {
        let outputs = try SampleOutputs()
        try Data().write(to: URL(filePath: outputs.folder + "/team"))
        #expect(throws: StoreFailure.self) {
            try outputs.copy(to: StoreAddress("file://\(outputs.folder)/team"))
        }
    }
}

/// Tests copying outputs to mock S3 and Azure servers.
@Suite(.tags(.sockets, .sharedFixture), .serialized, .timeLimit(.minutes(3))) struct ServerCopyTests {
    /// A part that fails leaves nothing under the file's name, and the next try sends only what is missing.
    private func resumes(
        _ server: ObjectStorage, _ address: StoreAddress, refusing part: String, small: String
    ) throws {
        let outputs = try SampleOutputs()
        let store = StoreFolder(address)
        try server.refuse(part)
        defer { #expect(throws: Never.self) { try server.refuse(nil) } }
        let failure = #expect(throws: StoreFailure.self) { try outputs.copy(to: address) }
        expectEqual(failure?.description.isEmpty, false)
        expectEqual(store.size(of: ["1", "2", "provenance.json"]), 900)
        expectEqual(store.size(of: ["1", "2", "ndvi.tif"]), nil)
        expectEqual(store.size(of: ["1", "2", "mosaic.json"]), nil)
        let sent = try server.count(small)
        #expect(sent > 0)
        try server.refuse(nil)
        try outputs.check(try outputs.copy(to: address, readsBack: true))
        try expectEqual(server.count(small), sent)
    }

    private func opens(_ link: String) async throws {
        let (data, answer) = try await URLSession.shared.data(from: try unwrap(URL(string: link)))
        expectEqual((answer as? HTTPURLResponse)?.statusCode, 200)
        expectEqual(data.count, 5 << 20)
    }

    @Test(.tags(.system), .enabled(if: ObjectStorage.hasS3, ObjectStorage.noS3)) func s3() async throws {
        let server = try ObjectStorage.s3.get()
        let address = try server.bucket("copies", "s3")
        try resumes(
            server, address, refusing: "partNumber=2", small: "PUT /copies/mosaics/1/2/provenance.json")
        let link = try StoreFolder(address).signedLink(to: ["1", "2", "ndvi.png"], from: Date(), seconds: 60)
        #expect(link.hasPrefix("http://127.0.0.1:\(server.port)/copies/mosaics/1/2/ndvi.png?"))
        try await opens(link)
    }

    @Test(.tags(.system), .enabled(if: ObjectStorage.hasS3, ObjectStorage.noS3)) func s3SaysWhatIsWrong()
        throws
    {
        let server = try ObjectStorage.s3.get()
        let outputs = try SampleOutputs()
        let missing = #expect(throws: StoreFailure.self) {
            try outputs.copy(to: StoreAddress("s3://nobucket/x"))
        }
        expectEqual(missing?.description.contains("no bucket nobucket"), true, "\(missing as Any)")
        let address = try server.bucket("refused", "s3")
        VSISetPathSpecificOption("/vsis3/refused", "AWS_ACCESS_KEY_ID", "wrong")
        let refused = #expect(throws: StoreFailure.self) { try outputs.copy(to: address) }
        expectEqual(refused?.description.contains("AWS_SECRET_ACCESS_KEY"), true, "\(refused as Any)")
    }

    @Test func azure() async throws {
        let server = try ObjectStorage.azure.get()
        let address = try server.bucket("copies", "az")
        try resumes(
            server, address, refusing: "comp=blocklist",
            small: "PUT /devstoreaccount1/copies/mosaics/1/2/provenance.json")
        try await opens(
            try StoreFolder(address).signedLink(to: ["1", "2", "ndvi.png"], from: Date(), seconds: 60))
        VSISetPathSpecificOption(
            "/vsiaz/refused", "AZURE_STORAGE_CONNECTION_STRING", server.connection(key: "d3Jvbmc="))
        let refused = #expect(throws: StoreFailure.self) {
            try SampleOutputs().copy(to: StoreAddress("az://refused/x"))
        }
        expectEqual(refused?.description.contains("AZURE_STORAGE_ACCESS_KEY"), true, "\(refused as Any)")
    }

    @Test func dataLake() throws {
        let server = try ObjectStorage.azure.get()
        let address = try server.bucket("lake", "abfs")
        try resumes(
            server, address, refusing: "ndvi.tif.a.part?action=flush", small: "provenance.json.a.part")
    }
}
