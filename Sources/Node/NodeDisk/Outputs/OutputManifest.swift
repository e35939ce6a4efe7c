package import Blobs
package import Engine
import Foundation

/// Lists the output files of a job's run with their names, sizes and digests (Replicas.md, Outputs).
package struct OutputManifest: Codable, Equatable {
    /// An internal file that lists a job's partitions (groups of files assembled on different nodes). It
    /// makes the digest differ from that of the same files without partitions.
    package static let partitionList = "partitions.json"
    private static let nameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

    package var files: [WrittenFile]
    /// For each file that a partition stores, the digest of that partition's outputs.
    package var partitions: [String: String]?
    /// The run's `JobSummary` as JSON. Releases up to 0.5.0 store none.
    package var summary: String?

    package init(files: [WrittenFile], partitions: [String: String]? = nil, summary: String? = nil) {
        self.files = files
        self.partitions = partitions
        self.summary = summary
    }

    /// The first of the `storedFiles` with each digest. Equal files share one file on disk.
    package var distinctStoredFiles: [WrittenFile] {
        var digests: Set<String> = []
        return storedFiles.filter { digests.insert($0.digest).inserted }
    }

    /// The files that the replica nodes of this manifest store.
    package var storedFiles: [WrittenFile] { files.filter { partitions?[$0.name] == nil } }

    /// The files that users get.
    package var publicFiles: [WrittenFile] {
        files.filter { ![Self.partitionList, PartitionRecord.fileName].contains($0.name) }
    }

    package func decodedSummary() throws -> JobSummary? {
        try summary.map { try JSONDecoder().decode(JobSummary.self, from: Data($0.utf8)) }
    }

    /// Identifies the outputs, and is equal for equal plans. It excludes `provenance.json`, which records
    /// nodes and times.
    package var digest: ContentHash {
        let lines = files.filter { $0.name != "provenance.json" }.sorted { $0.name < $1.name }.map {
            "\($0.digest) \($0.bytes) \($0.name)\n"
        }
        return ContentHash(of: Array(lines.joined().utf8))
    }

    /// Whether every name is one that a job may write: text from other nodes never decides a path.
    package var isValid: Bool {
        files.allSatisfy { file in
            ContentHash(hexadecimal: file.digest) != nil && file.bytes >= 0 && !file.name.hasPrefix(".")
                && (1...255).contains(file.name.utf8.count)
                && strspn(file.name, Self.nameCharacters) == file.name.utf8.count
        }
    }
}
