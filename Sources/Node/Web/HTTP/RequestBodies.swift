import Basics
import HTTPTypes
import Hummingbird
import NIOCore
import Synchronization
import Threads

/// How large the body of a request may be (Limits.md, Requests).
package struct BodyLimit: Sendable {
    let bytes: Int
    /// The maximum number of JSON values and their nesting depth; nil for other bodies.
    var json: (values: Int, depth: Int)?

    /// The limit for searches and entries.
    package static let standard = BodyLimit(bytes: 4 << 20, json: (1_000_000, 512))
    /// Job requests may embed field polygons (`MosaicRequest.maxFieldsBytes`) as escaped JSON text.
    static let job = BodyLimit(bytes: 64 << 20, json: (4_000_000, 32))

    /// The limit for an uploaded file.
    package static func file(bytes: Int) -> BodyLimit { BodyLimit(bytes: bytes) }
}

/// Reads the bodies of a server's requests into memory, each within its limit and all within a budget.
final class RequestBodies: Sendable {
    /// The budgets for small and for large bodies in flight. They are separate because anybody may send small
    /// bodies, which must not block job submissions.
    private static let budgets = [
        MemoryBudget.shared.part(oneIn: 32, upTo: 64 << 20),
        MemoryBudget.shared.part(oneIn: 8, upTo: 256 << 20),
    ]
    /// The first bytes of a body do not count against a budget; ordinary requests stay below this size.
    private static let uncountedBytes = 64 << 10
    /// The bytes that count against each of `budgets`.
    private let bytesInFlight = Mutex([0, 0])

    /// - Throws: `Problem` when the body is too large, or too many arrive.
    func collect(_ request: Request, within limit: BodyLimit) async throws -> [UInt8] {
        let tooLarge = Problem(.contentTooLarge, "the body is larger than \(limit.bytes >> 20) MiB; split it")
        let announced = request.headers[.contentLength].flatMap { Int($0) } ?? 0
        guard announced <= limit.bytes else { throw tooLarge }
        let sizeClass = limit.bytes > BodyLimit.standard.bytes ? 1 : 0
        guard announced <= Self.budgets[sizeClass] else {
            throw Problem(
                .contentTooLarge,
                "the request body has \(announced >> 20) MiB, "
                    + "and this node's memory allows \(Self.budgets[sizeClass] >> 20) MiB; "
                    + "pass large files by path, or use a node with more memory")
        }
        var bytes = [UInt8]()
        var counted = 0
        defer { bytesInFlight.withLock { $0[sizeClass] -= counted } }
        for try await piece in request.body {
            guard bytes.count + piece.readableBytes <= limit.bytes else { throw tooLarge }
            let added = max(0, bytes.count + piece.readableBytes - Self.uncountedBytes) - counted
            counted += added
            let total = bytesInFlight.withLock { bytesInFlight in
                bytesInFlight[sizeClass] += added
                return bytesInFlight[sizeClass]
            }
            guard added == 0 || total <= Self.budgets[sizeClass] else {
                throw Problem(.serviceUnavailable, "too many large requests are arriving at once; try again")
            }
            if counted > 0 { bytes.reserveCapacity(announced) }
            piece.withUnsafeReadableBytes { bytes.append(contentsOf: $0) }
        }
        try limit.json.map { try Self.check(JsonSize(bytes), $0) }
        return bytes
    }

    private static func check(_ size: JsonSize, _ limit: (values: Int, depth: Int)) throws {
        guard size.depth <= limit.depth else {
            throw Problem(.badRequest, "the body is nested more than \(limit.depth) levels deep; flatten it")
        }
        guard size.values <= limit.values else {
            throw Problem(.contentTooLarge, "the body has more than \(limit.values) values; split it")
        }
    }
}
