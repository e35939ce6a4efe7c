import DataShare
import Entries
import NodeRuntime
import ShareNode

/// Gives the service that synchronises with the team's PostgreSQL database access to the map entries stored
/// in the cluster, and to their attached files.
struct NodeEntryAdapter: EntryStore {
    let node: ClusterNode

    func checksum() async throws -> UInt64 { try await node.withEntries { $0.checksum } }

    func versions() async throws -> [SharedVersion] {
        try await node.withEntries { entries in
            try entries.exported().map { SharedVersion(name: $0.name, record: $0.record, json: $0.json) }
        }
    }

    func store(_ versions: [SharedVersion]) async throws {
        try await node.withEntries { try $0.store(versions.map(\.json)) }
    }

    func importEdit(_ record: EntryRecord, over former: String?) async throws -> String {
        try await node.withEntries { entries in
            // The error is written to the database row, where the entry's author can read it.
            do { return try entries.importEdit(record, over: former) } catch let refusal as EntryRefusal {
                throw EntryError("\(refusal)")
            }
        }
    }

    func missingFiles(_ digests: [String]) async throws -> [String] {
        try await node.withEntries { $0.missingFiles(digests) }
    }

    func file(_ digest: String) async throws -> [UInt8]? {
        try await node.withEntries { try $0.bytes(of: digest) }
    }

    func storeFile(_ bytes: [UInt8]) async throws { try await node.withEntries { try $0.storeFile(bytes) } }
}
