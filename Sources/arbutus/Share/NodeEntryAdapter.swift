import DataShare
import Entries
import NodeRuntime
import ShareNode

/// The entries of a node's cluster as the data share needs them.
struct NodeEntryDesk: EntryDesk {
    let node: ClusterNode

    func mark() async throws -> UInt64 { try await node.withEntries { $0.mark } }

    func versions() async throws -> [SharedVersion] {
        try await node.withEntries { entries in
            try entries.told().map { SharedVersion(name: $0.name, record: $0.record, json: $0.json) }
        }
    }

    func keep(_ versions: [SharedVersion]) async throws {
        try await node.withEntries { try $0.keep(versions.map(\.json)) }
    }

    func take(_ record: EntryRecord, over former: String?) async throws -> String {
        try await node.withEntries { entries in
            // What is wrong with it, its writer reads in the row.
            do { return try entries.take(record, over: former) } catch let refusal as EntryRefusal {
                throw EntryError("\(refusal)")
            }
        }
    }

    func lacking(_ digests: [String]) async throws -> [String] {
        try await node.withEntries { $0.lacking(digests) }
    }

    func file(_ digest: String) async throws -> [UInt8]? {
        try await node.withEntries { try $0.bytes(of: digest) }
    }

    func keepFile(_ bytes: [UInt8]) async throws { try await node.withEntries { try $0.keepFile(bytes) } }
}
