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
    /// Asks for a window of a finished sheet's raster, after it is halved `level` times. Release 0.7.0
    /// answers with JSON unless `acceptsBinary` is set.
    case pixels(sheet: String, output: String, PixelWindow, level: Int, acceptsBinary: Bool?)
}

/// The answer to a `FunctionQuestion`. No field is set if the node has nothing to tell.
package struct FunctionAnswer: Codable, Sendable {
    var environment: PythonEnvironment?
    package var log: String?
    /// The float32 values of each band, row by row.
    var pixels: Data?

    /// Bare pixels follow this byte, with which no JSON begins.
    fileprivate static let binaryMark: UInt8 = 0

    /// Returns the answer as it is sent.
    package func bytes() throws -> [UInt8] {
        try pixels?.withUnsafeBytes { [Self.binaryMark] + $0 } ?? PeerJSON.encode(self)
    }
}

extension PeerCall<FunctionAnswer> {
    static func function(_ question: FunctionQuestion) throws -> Self {
        PeerCall(.question(.function(try PeerJSON.encode(question))), limit: 8 << 20) { bytes in
            try bytes.first == FunctionAnswer.binaryMark
                ? FunctionAnswer(pixels: Data(bytes[1...]))
                : PeerJSON.decode(FunctionAnswer.self, from: bytes)
        }
    }
}
