import Blobs
import Cluster
import Entries
import Foundation
import TestSupport
import Testing
import Writers

@testable import NodeRuntime
@testable import ShareNode

/// Tests the replication and search of map entries (places and photos that users add) on real nodes.
@Suite(.tags(.sockets), .serialized) struct ClusterEntriesTests {
    private func draft(_ name: String, id: UUID? = nil, more: String = "") throws -> EntryDraft {
        let id = id.map { "\"id\":\"\($0.uuidString)\"," } ?? ""
        return try EntryDraft(
            Array(
                """
                {"type":"Feature",\(id)"geometry":{"type":"Point","coordinates":[15.4,47.1]},
                 "properties":{"name":"\(name)"\(more)}}
                """.utf8))
    }

    private func waitForPeers(_ others: Int, _ group: NodeGroup) async throws {
        try await eventually("all see all") {
            for node in group.nodes
            where await node.members().count(where: { $0.status == .alive }) != others {
                return false
            }
            return true
        }
    }

    @Test func guestsAndDialOnlyNodesAreTheLastChoiceForAFile() {
        let nodes = (1...6).map { NodeID(short: $0) }
        for byte in UInt8(0)..<8 {
            let chosen = ClusterEntries.replicaNodes(
                of: ContentHash(of: [byte]), among: nodes, lastChoice: Set(nodes.dropFirst()))
            expectTrue(chosen.count == 2 && chosen.first == nodes[0])
        }
    }

    @Test(.timeLimit(.minutes(2))) func aWriteIsOnTwoDisksAndSoonOnAll() async throws {
        let group = try NodeGroup()
        for name in ["a", "b", "c"] { try await group.start(name) }
        try await waitForPeers(2, group)
        let draft = try draft("Landslide")
        let added = try await group.nodes[0].withEntries { try $0.add(draft) }
        #expect(added.copies >= 2)
        let id = added.entry.id
        for node in group.nodes {
            try await eventually("every node has it") { node.entries.entry(id) != nil }
        }

        // Two users edit the entry at the same time on different nodes.
        let (one, other) = (try self.draft("Rockfall", id: id), try self.draft("Mudflow", id: id))
        let version = [added.version.name]
        let (left, right) = (group.nodes[1], group.nodes[2])
        async let first = left.withEntries { try $0.replace(id, version, with: one) }
        async let second = right.withEntries { try $0.replace(id, version, with: other) }
        _ = try await (first, second)
        for node in group.nodes {
            try await eventually("every node shows both") {
                let known = node.entries.entry(id)
                let names = [known?.entry.name] + (known?.others.map { $0.record.entry?.name } ?? [])
                return Set(names) == ["Rockfall", "Mudflow"]
            }
        }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func aNodeThatWasAwayGetsWhatItMissed() async throws {
        let group = try NodeGroup()
        for name in ["a", "b"] { try await group.start(name) }
        try await waitForPeers(1, group)
        let kept = try draft("Kept")
        let id = try await group.nodes[0].withEntries { try $0.add(kept) }.entry.id
        await group.stop(group.nodes[1])
        let alone = try draft("Written alone")
        let missed = try await group.nodes[0].withEntries { try $0.add(alone) }
        expectEqual(missed.copies, 1)
        // The stopped node also loses the entries that it had.
        try FileManager.default.removeItem(atPath: group.folder + "/b/entries")
        try await group.start("b")
        try await eventually("it has both") {
            let entries = group.nodes[1].entries
            return entries.entry(id) != nil && entries.entry(missed.entry.id) != nil
        }
        try await eventually("the first one knows") {
            group.nodes[0].entries.entry(missed.entry.id)?.copies == 2
        }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func aPhotoIsOnTwoNodesAndALostReplicaIsReplaced() async throws {
        let group = try NodeGroup()
        for name in ["a", "b", "c"] { try await group.start(name) }
        try await waitForPeers(2, group)
        let image = try SmallPhoto.png()
        let digest = try await group.nodes[0].withEntries { entries in
            let id = try entries.uploads.begin(length: image.count, name: "a.png")
            let writer = try entries.uploads.writer(of: id, at: 0)
            try image.withUnsafeBytes { try writer.take($0) }
            return try unwrap(try entries.uploads.finish(id)?.file)
        }
        let draft = try draft("With a photo", more: ",\"photos\":[{\"file\":\"\(digest)\",\"name\":\"a\"}]")
        // The entry is added on a different node from the one that has the upload.
        let added = try await group.nodes[1].withEntries { try $0.add(draft) }
        #expect(added.copies >= 2)
        let photo = try unwrap(added.entry.photos.first)
        expectTrue(photo.width == 8 && photo.height == 4)
        let file = try unwrap(ContentHash(hexadecimal: photo.file.digest))
        func replicas() -> [ClusterNode] { group.nodes.filter { $0.entries.files.has(file) } }
        // One of the two replicas may still be stored as an upload.
        try await eventually("two nodes keep it") { replicas().count >= 2 }
        while let replica = replicas().first, group.nodes.count > 2 { await group.stop(replica) }
        try await eventually("both that are left have it") { replicas().count == 2 }
        await group.stop()
    }

    @Test func tenThousandEntriesAreSearchedAtOnce() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        let entries = (0..<10_000).map { (number: Int) -> Entry in
            let place = Entry.Position(Double(number % 100) / 10, Double(number / 100) / 10)
            return Entry(
                name: "Place \(number)", note: number % 100 == 0 ? "Grand Éboulement" : "",
                date: "2024-07-01",
                creator: number % 2 == 0 ? "Ann" : "Bob",
                shape: .point(place))
        }
        _ = try await node.withEntries { try $0.add(entries) }
        var filter = EntryFilter()
        filter.text = "grand eboulement"
        filter.creator = "Ann"
        let known = node.entries
        expectEqual(
            known.find(EntryFilter(), most: 3).entries.map(\.entry.name), ["Place 0", "Place 1", "Place 2"])
        let found = known.find(filter, from: 10, most: 20)
        expectTrue(found.count == 100 && found.entries.count == 20)
        await group.stop()
    }
}

/// A photo of 8 × 4 pixels.
enum SmallPhoto {
    static func png() throws -> [UInt8] {
        try SmallImage.png(columns: 8, rows: 4, planes: [UInt8](repeating: 200, count: 8 * 4 * 4))
    }
}

extension ClusterNode {
    /// The map entries on this node.
    fileprivate var entries: ClusterEntries {
        guard let entries = nodeExtension as? ClusterEntries else {
            preconditionFailure("a node without the data share")
        }
        return entries
    }
}
