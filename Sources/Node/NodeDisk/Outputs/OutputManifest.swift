import Blobs
import Engine
import Foundation

/// A run's outputs as a manifest lists them: file names and digests (Jobs.md, Outputs).
struct OutputManifest: Codable, Equatable {
    /// A job in partitions has this further file, which lists them. It gives the manifest another digest than
    /// that of the same files in one piece. Users do not get it.
    static let partitionList = "partitions.json"

    var files: [WrittenFile]
    /// For each file that a partition stores, the digest of that partition's outputs.
    var partitions: [String: String]?
    /// The run's `JobSummary` as JSON. Releases up to 0.5.0 store none.
    var summary: String?

    /// The files that the holders of this manifest store.
    var ownFiles: [WrittenFile] { files.filter { partitions?[$0.name] == nil } }

    /// The files that users get.
    var publicFiles: [WrittenFile] {
        files.filter { ![Self.partitionList, PartitionRecord.fileName].contains($0.name) }
    }

    func decodedSummary() throws -> JobSummary? {
        try summary.map { try JSONDecoder().decode(JobSummary.self, from: Data($0.utf8)) }
    }

    /// Names the outputs: equal plans have equal names. `provenance.json` says who made what and when, so it
    /// alone is left out.
    var digest: ContentHash {
        let lines = files.filter { $0.name != "provenance.json" }.sorted { $0.name < $1.name }.map {
            "\($0.digest) \($0.bytes) \($0.name)\n"
        }
        return ContentHash(of: Array(lines.joined().utf8))
    }

    /// Whether every name is one that a job may write: text from other nodes never decides a path.
    var isSound: Bool {
        files.allSatisfy { file in
            ContentHash(hexadecimal: file.digest) != nil && file.bytes >= 0 && !file.name.hasPrefix(".")
                && (1...255).contains(file.name.utf8.count)
                && file.name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        }
    }
}
