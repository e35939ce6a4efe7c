public import Foundation

/// Streams the body of an HTTP response in chunks. A slow reader pauses the transfer.
public final class HTTPBody: AsyncSequence, Sendable {
    /// A chunk of the body.
    public typealias Element = Data

    let transfer: CurlTransfer

    init(_ transfer: CurlTransfer) { self.transfer = transfer }

    deinit { CurlLoop.shared.end(transfer, CancellationError()) }

    /// Iterates over the chunks and keeps the transfer alive.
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

    /// Returns an iterator that continues after the bytes already read.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(body: self) }

    /// Reads the rest of the body into memory.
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
