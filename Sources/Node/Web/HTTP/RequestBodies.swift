import HTTPTypes
import Hummingbird
import Mosaic
import NIOCore
import Synchronization
import Threads

/// How large the body of a request may be (Limits.md, Requests).
package struct BodyLimit: Sendable {
    let bytes: Int
    /// Values of JSON, and how deep they lie; nil for bodies of other kinds.
    var json: (values: Int, depth: Int)?

    /// Searches and entries.
    package static let usual = BodyLimit(bytes: 4 << 20, json: (1_000_000, 512))
    /// Requests of jobs may carry fields (`MosaicRequest.largestFields`), with marks before their quotes.
    static let job = BodyLimit(bytes: 64 << 20, json: (4_000_000, 32))

    /// Of a file.
    package static func file(bytes: Int) -> BodyLimit { BodyLimit(bytes: bytes) }
}

/// Reads the bodies of a server's requests into memory, each within its limit and all within a budget.
final class RequestBodies: Sendable {
    /// Bytes that are arriving at a time. Small bodies have a budget of their own, because anybody may send
    /// them, and must not keep jobs out.
    private static let budgets = [
        MemoryBudget.shared.part(oneIn: 32, upTo: 64 << 20),
        MemoryBudget.shared.part(oneIn: 8, upTo: 256 << 20),
    ]
    /// What ordinary requests stay below; it is not counted.
    private static let free = 64 << 10
    private let held = Mutex([0, 0])

    /// - Throws: `Problem` when the body is too large, or too many arrive.
    func collect(_ request: Request, within limit: BodyLimit) async throws -> [UInt8] {
        let tooLarge = Problem(.contentTooLarge, "the body is larger than \(limit.bytes >> 20) MiB; split it")
        let announced = request.headers[.contentLength].flatMap { Int($0) } ?? 0
        guard announced <= limit.bytes else { throw tooLarge }
        let kind = limit.bytes > BodyLimit.usual.bytes ? 1 : 0
        guard announced <= Self.budgets[kind] else {
            throw Problem(
                .contentTooLarge,
                "the body has \(announced >> 20) MiB, "
                    + "and this node's memory allows \(Self.budgets[kind] >> 20) MiB; "
                    + "give the paths of large files, or use a larger node")
        }
        var (bytes, counted) = ([UInt8](), 0)
        defer { held.withLock { $0[kind] -= counted } }
        for try await piece in request.body {
            guard bytes.count + piece.readableBytes <= limit.bytes else { throw tooLarge }
            let more = max(0, bytes.count + piece.readableBytes - Self.free) - counted
            counted += more
            let all = held.withLock { held in
                held[kind] += more
                return held[kind]
            }
            guard more == 0 || all <= Self.budgets[kind] else {
                throw Problem(.serviceUnavailable, "too many large requests arrive at once; try again")
            }
            if counted > 0 { bytes.reserveCapacity(announced) }
            piece.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
        }
        try limit.json.map { try Self.check(JsonSize(bytes), $0) }
        return bytes
    }

    private static func check(_ size: JsonSize, _ limit: (values: Int, depth: Int)) throws {
        guard size.depth <= limit.depth else {
            throw Problem(.badRequest, "the body is nested more than \(limit.depth) deep; flatten it")
        }
        guard size.values <= limit.values else {
            throw Problem(.contentTooLarge, "the body has more than \(limit.values) values; split it")
        }
    }
}
