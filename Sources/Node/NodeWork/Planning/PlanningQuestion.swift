import Cluster
import Engine
package import Foundation
import Requests
import Scenes
import Transfers
import Wire

/// A request from a node that plans a job to a peer that helps with the planning.
enum PlanningQuestion: Codable {
    /// Starts a batch of planning work, which the random ticket identifies. `inputs` is the hash that the
    /// node records if the batch crashes it.
    case start(ticket: UInt64, PlanningBatch, inputs: UInt32? = nil)
    /// Asks again for a batch that was still running.
    case poll(ticket: UInt64)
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
package struct PlanningAnswer: Codable {
    var batch: PlanningBatch.Answer?
    var isRunning: Bool?
    var progress: PlanningProgress?
    var stamp: DiskStamp?
    /// The result for each requested path or file.
    var found: [Bool]?
    /// The hashes of the cached task results, by their position in the question.
    var digests: [Int: String]?
    var download: DownloadDirectory.Answer?
}

extension PeerFiles {
    /// A question that does not fit into a frame counts as declined.
    ///
    /// - Throws: `BulkFailure` when the node cannot be reached.
    func answer(to question: PlanningQuestion, from node: NodeID) throws -> PlanningAnswer {
        let asked = try JSONEncoder.planning.encode(question)
        guard asked.count < 1_000_000 else { return PlanningAnswer() }
        let answer = try bytes(.question(.planning(Array(asked))), from: node, limit: JobContent.byteLimit)
        return (try? JSONDecoder.planning.decode(PlanningAnswer.self, from: Data(answer))) ?? PlanningAnswer()
    }
}

// The metadata of a scene may name NaN as its nodata value.

extension JSONEncoder {
    package static var planning: JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        return encoder
    }
}

extension JSONDecoder {
    static var planning: JSONDecoder {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        return decoder
    }
}
