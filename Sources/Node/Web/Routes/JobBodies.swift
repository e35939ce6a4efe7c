import Basics
import Engine
import Foundation
import HTTPTypes
import Hummingbird
import NodeRuntime
import Threads

/// Decodes the JSON bodies of job requests within limits on size and memory.
extension WebServer {
    /// The maximum number of JSON values in an inline clip geometry; more do not fit into its 4 MiB.
    private static let maxClipValues = 800_000
    /// The maximum length of any list among the inputs; the list of scenes is the longest.
    private static let maxListLength = 100_000

    /// Decodes a body whose `inputs` are a job's request, on a thread that may block.
    ///
    /// - Throws: `Problem` when it is too large or cannot be read.
    func jobBody<Body: Decodable & Sendable>(_ type: Body.Type, of request: Request) async throws -> Body {
        let bytes = try await collect(request, within: .job)
        return try await decodeWithinMemory(
            JobContent.decodingMemory(bytes: bytes.count + 16 * JsonSize(bytes).values)
        ) {
            // Invalid JSON is ignored here, because the decoder below reports it.
            for (name, value) in (try? Json(bytes))?["inputs"]?.fields ?? [] { try Self.check(name, value) }
            do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch {
                throw Problem(.badRequest, "invalid request body: \(DecodingErrorText.message(error))")
            }
        }
    }

    /// Decodes a body on a thread that may block, as soon as there is memory for it.
    private func decodeWithinMemory<Value: Sendable>(
        _ bytes: Int, _ decode: @escaping @Sendable () throws -> Value
    )
        async throws -> Value
    {
        do {
            return try await node.peerQueries.blocking {
                try MemoryAccount.holding(bytes, for: "reading the request", decode)
            }
        } catch let shortage as MemoryShortage {
            throw Problem(shortage)
        }
    }

    /// Rejects oversized inputs early: decoding them would take seconds, and validation would then fail.
    private static func check(_ name: String, _ value: Json) throws {
        if let count = value.array?.count, count > maxListLength {
            throw Problem(
                .badRequest, "`\(name.prefix(40))` has \(count) values; a list takes at most \(maxListLength)"
            )
        }
        if name == "clip", JsonSize(Array(value.text)).values > maxClipValues {
            throw Problem(
                .badRequest,
                "the clip has more than \(maxClipValues) values; simplify it, or give the path of a file")
        }
    }
}
