import Cluster
package import Foundation
package import Threads
package import Wire

/// A question to another node, with the type and the limits of its answer (HowToChange.md, A call to a peer).
package struct PeerCall<Answer: Sendable>: Sendable {
    package let request: BulkRequest
    /// The size limit of the answer in bytes.
    let limit: Int
    /// The call fails when the node has sent nothing for it for this long. That includes the time to connect.
    let timeout: Duration
    package let decode: @Sendable ([UInt8]) throws -> Answer
    /// Gets the bytes as they arrive, in place of `decode`. It runs on the link's thread and must not block.
    /// Such a call continues where it was if its link breaks.
    var take: (@Sendable (UnsafeRawBufferPointer) -> Void)?

    package init(
        _ request: BulkRequest, limit: Int, timeout: Duration = .seconds(60),
        decode: @escaping @Sendable ([UInt8]) throws -> Answer
    ) {
        self.request = request
        self.limit = limit
        self.timeout = timeout
        self.decode = decode
    }
}

extension PeerCall where Answer: Decodable {
    /// Creates a call whose answer is JSON.
    ///
    /// - Parameter isPatient: whether the answer may take any time, during which the node sends its progress.
    package init(
        _ question: PeerQuestion, limit: Int, timeout: Duration = .seconds(60), isPatient: Bool = false
    ) {
        self.init(
            isPatient ? .patient(.question(question)) : .question(question), limit: limit, timeout: timeout
        ) {
            try PeerJSON.decode(Answer.self, from: $0)
        }
    }
}

/// The JSON that nodes exchange. It has words for infinity and NaN, which may be the nodata of a scene.
package enum PeerJSON {
    package static func encode(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        return Array(try encoder.encode(value))
    }

    package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: some Sequence<UInt8>) throws
        -> Value
    {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        return try decoder.decode(type, from: Data(bytes))
    }
}

/// What a node says each second while it works on a patient call.
package struct PeerProgress: Codable, Sendable {
    /// What the work has been waiting for, or nil if it advances.
    package var wait: Wait?
    /// JSON whose type depends on the question.
    package var details: Data?
}
