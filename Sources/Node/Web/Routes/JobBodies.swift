import Engine
import Foundation
import HTTPTypes
import Hummingbird
import Mosaic
import NodeRuntime
import Threads

extension WebServer {
    /// Values of a clip that is written as an object: more do not fit into its 4 MiB.
    private static let maxClipValues = 800_000
    /// Of any list among the inputs; the longest is that of the scenes.
    private static let maxListLength = 100_000

    /// Reads a body whose `inputs` are a job's request, on a thread that may take its time.
    ///
    /// - Throws: `Problem` when it is too large or cannot be read.
    func jobBody<Body: Decodable & Sendable>(_ type: Body.Type, of request: Request) async throws -> Body {
        let bytes = try await collect(request, within: .job)
        return try await decoding(JobContent.decodingMemory(bytes: bytes.count + 16 * JsonSize(bytes).values))
        {
            // What is no JSON, the decoder names.
            for (name, value) in (try? Json(bytes))?["inputs"]?.fields ?? [] { try Self.check(name, value) }
            do { return try JSONDecoder().decode(type, from: Data(bytes)) } catch {
                throw Problem(.badRequest, "invalid request body: \(JSONFlaw.sentence(error))")
            }
        }
    }

    /// Decodes a body on a thread that may block, as soon as there is memory for it.
    func decoding<Value: Sendable>(_ bytes: Int, _ decode: @escaping @Sendable () throws -> Value)
        async throws -> Value
    {
        do {
            return try await node.questions.blocking {
                try MemoryAccount.holding(bytes, for: "reading the request", decode)
            }
        } catch let shortage as MemoryShortage {
            throw Problem(shortage.kind == .tooLarge ? .contentTooLarge : .serviceUnavailable, "\(shortage)")
        }
    }

    /// Refuses what decoding would take seconds for, and the request's own check then refuse.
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
