import Cluster
import Engine
import Requests
import Scenes
import Transfers
import Wire

/// A request from a node that plans a job to a peer that helps with the planning.
enum PlanningQuestion: Codable {
    /// Asks for a batch of planning work. `inputs` is the hash that the node records if the batch crashes it.
    case batch(PlanningBatch, inputs: UInt32?)
    case stamp(paths: [String])
    /// Asks which paths exist below the node's scene roots.
    case shares(paths: [String])
    /// Asks which files the node would read from its own disk.
    case reads([SourceFile])
    /// Asks which of these task results are in the node's cache.
    case cached(keys: [String])
    /// Asks the node that has planned a job from where to get bytes of a file on a server.
    case download(DownloadDirectory.Question)
}

/// The peer's response. No field is set if the peer declines.
package struct PlanningAnswer: Codable, Sendable {
    var batch: PlanningBatch.Answer?
    var stamp: DiskStamp?
    /// The result for each requested path or file.
    var found: [Bool]?
    /// The hashes of the cached task results, by their position in the question.
    var digests: [Int: String]?
    var download: DownloadDirectory.Answer?
}

extension PeerCall<PlanningAnswer> {
    /// A question that cannot be encoded is sent empty, and the node declines it.
    static func planning(_ question: PlanningQuestion, timeout: Duration = .seconds(60)) -> Self {
        let isPatient = if case .batch = question { true } else { false }
        let bytes = (try? PeerJSON.encode(question)) ?? Array("{}".utf8)
        return PeerCall(.planning(bytes), limit: JobContent.byteLimit, timeout: timeout, isPatient: isPatient)
    }
}
