import Foundation
import TestSupport
import Testing

@testable import Client
@testable import arbutus

/// Tests importing, exporting and uploading map entries with the client against a real node.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(1))) struct EntryClientTests {
    @Test func entriesAreImportedAndExported() async throws {
        let cluster = try await ServingCluster()
        let client = client([try cluster.all[0].url])
        let table = Data("name,lat,lon,date\nHut & Söhne,47.1,15.4,2024-07-01\nSpring,47.2,15.5,\n".utf8)
        let read = try await client.importEntries(table, name: "a.csv", creator: "Ann + Bob", isShared: true)
        expectEqual(read.entries.map(\.properties.name), ["Hut & Söhne", "Spring"])
        let found = try await client.entries(["q": "hut &"])
        expectTrue(found.count == 1 && found.entries == [read.entries[0]])
        expectTrue(found.entries[0].properties.shared && found.entries[0].properties.date == "2024-07-01")
        let lines = ShareListCommand.table(found.entries).split(separator: "\n")
        expectEqual(lines.last?.hasSuffix("Hut & Söhne"), true)
        let csv = String(decoding: try await client.exportEntries(as: "csv", [:]), as: UTF8.self)
        #expect(csv.contains("Spring"))
        let one = try await client.entry(read.entries[1].id)
        #expect(String(decoding: one, as: UTF8.self).contains("\"Spring\""))
        await #expect(throws: ClientError.self) { try await client.entry(UUID().uuidString) }
        try await cluster.stop()
    }

    @Test func anImageIsUploadedInChunks() async throws {
        let cluster = try await ServingCluster()
        let client = client([try cluster.all[0].url])
        // The file has a PNG signature, and is larger than one upload chunk.
        let bytes = Data([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A]) + Data(count: 9 << 20)
        let path = cluster.folder + "/map.png"
        try bytes.write(to: URL(filePath: path))
        try await expectEqual(client.upload(path).count, 64)
        try await cluster.stop()
    }

    @Test func invalidArgumentsAreUsageErrors() {
        expectEqual(Arbutus.execute(["share", "list", "--bbox", "1,2"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["share", "get", "--format", "shp"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["share", "put", "/nowhere/a.csv"]), ExitStatus.usage)
    }
}
