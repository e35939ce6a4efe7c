package import Basics
import Cluster
import Foundation
import Functions
import Transfers
import Wire

/// A request between nodes about users' functions (Functions.md), or for a part of an overview.
package enum FunctionQuestion: Codable {
    /// Asks for the node's Python environment.
    case environment
    /// Asks what a job's function has printed on the node.
    case log(job: String)
    /// Asks for a window of a finished sheet's raster, after it is halved `level` times. Release 0.6.0
    /// neither sends nor reads `acceptsBinary`.
    case pixels(sheet: String, output: String, PixelWindow, level: Int, acceptsBinary: Bool?)
}

/// The answer to a `FunctionQuestion`. No field is set if the node has nothing to tell.
package struct FunctionAnswer: Codable {
    var environment: PythonEnvironment?
    package var log: String?
    /// The float32 values of each band, row by row.
    var pixels: Data?

    /// Bare pixels follow this byte, with which no JSON begins.
    fileprivate static let binaryMark: UInt8 = 0

    /// Returns the answer as it is sent.
    package func bytes(for question: FunctionQuestion) throws -> [UInt8] {
        guard case .pixels(_, _, _, _, acceptsBinary: true?) = question, let pixels else {
            return Array(try JSONEncoder().encode(self))
        }
        return pixels.withUnsafeBytes { [Self.binaryMark] + $0 }
    }
}

extension PeerFiles {
    /// - Throws: `BulkFailure` when the node cannot be reached.
    func answer(to question: FunctionQuestion, from node: NodeID) throws -> FunctionAnswer {
        let asked = Array(try JSONEncoder().encode(question))
        let answer = try bytes(.question(.function(asked)), from: node, limit: 8 << 20)
        if answer.first == FunctionAnswer.binaryMark { return FunctionAnswer(pixels: Data(answer[1...])) }
        return (try? JSONDecoder().decode(FunctionAnswer.self, from: Data(answer))) ?? FunctionAnswer()
    }
}
