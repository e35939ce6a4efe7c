public import Foundation

/// The body of an answer, piece by piece. The server waits while the reader does.
public final class HTTPBody: AsyncSequence, Sendable {
    /// Some bytes.
    public typealias Element = Data

    private let transfer: CurlTransfer

    init(_ transfer: CurlTransfer) { self.transfer = transfer }

    deinit { CurlLoop.shared.end(transfer, CancellationError()) }

    /// Takes the pieces; keeps the transfer alive.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let body: HTTPBody

        /// The next bytes; nil after the last.
        ///
        /// - Throws: `HTTPError`, `CancellationError`.
        public mutating func next() async throws -> Data? {
            let transfer = body.transfer
            return try await withTaskCancellationHandler {
                try await transfer.piece()
            } onCancel: {
                CurlLoop.shared.end(transfer, CancellationError())
            }
        }
    }

    /// Begins behind the bytes that were taken before.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(body: self) }

    /// All of it.
    ///
    /// - Throws: `HTTPError`, also when it is longer than `limit`; `CancellationError`.
    public func whole(upTo limit: Int) async throws -> Data {
        var all = Data()
        for try await piece in self {
            guard all.count + piece.count <= limit else {
                throw HTTPError(.tooLong, "the response is larger than \(limit >> 20) MB")
            }
            all.append(piece)
        }
        return all
    }
}
