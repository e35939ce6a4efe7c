import Basics
import Cipher
import Cluster
import Foundation
import NodeState
import Sodium
import Synchronization
import Transfers
import Transport

/// A benchmark of the CPU cost of encrypted transfers, counting both sender and receiver. It connects two
/// transports of this process over loopback, and sends frames of the size used for task results.
enum EncryptedTransferBenchmark {
    /// The results of the benchmark.
    struct Report: Codable, Sendable {
        /// The number of bytes transferred.
        let bytes: Int
        /// The CPU time of all threads of the process during the transfer.
        let cpuSeconds: Double
        /// The elapsed wall-clock time.
        let seconds: Double
        /// The CPU time of encrypting and decrypting the bytes without a network, which is the lower bound.
        let cipherCPUSeconds: Double
    }

    /// - Parameter bytes: how much to send, rounded up to whole frames.
    /// - Throws: `RuntimeError`, `LinkEnded` or `ListenFailure` if loopback is unavailable.
    static func run(bytes: Int) async throws -> Report {
        let (links, linkContinuation) = AsyncStream.makeStream(of: BulkLink.self)
        let sink = Sink()
        let sender = makeTransport(1) { link in
            linkContinuation.yield(link)
            return Sink()
        }
        let receiver = makeTransport(2) { _ in sink }
        let report: Result<Report, any Error>
        do {
            _ = try await sender.open()
            sender.dial(1, Address("127.0.0.1:\(try await receiver.open())"), purpose: .bulk)
            Task {
                do { try await Task.sleep(for: .seconds(5)) } catch { return linkContinuation.finish() }
                linkContinuation.finish()
            }
            guard let link = await links.first(where: { _ in true }) else {
                throw RuntimeError("no connection over 127.0.0.1 within 5 s; check the firewall")
            }
            report = .success(try await send(bytes, over: link, to: sink))
        } catch {
            report = .failure(error)
        }
        await sender.shutDown()
        await receiver.shutDown()
        return try report.get()
    }

    private static func makeTransport(
        _ number: UInt8, _ bulk: @escaping @Sendable (BulkLink) -> any BulkReceiver
    ) -> Transport {
        let secret = [UInt8](repeating: 7, count: 32)
        let options = Transport.Options(
            identity: NodeIdentity(seed: Secret(copying: [UInt8](repeating: number, count: 32))),
            start: StartID(bits: UInt64(number)),
            keys: SealingKeys(KeyTable(first: SealingKeys.name(of: secret), secret: secret)),
            listen: Address("127.0.0.1:0"))
        return Transport(options, bulk: bulk, report: { _ in })
    }

    private static func send(_ bytes: Int, over link: BulkLink, to sink: Sink) async throws -> Report {
        let piece = [UInt8](repeating: 0x5a, count: BulkServer.pieceBytes)
        let count = max(1, (bytes + piece.count - 1) / piece.count)
        let cpu = clock()
        let begin = ContinuousClock.now
        for _ in 0..<count { try await link.send(.data, stream: 1, piece) }
        while sink.bytes < count * piece.count, !sink.hasEnded { try await Task.sleep(for: .milliseconds(1)) }
        guard !sink.hasEnded else { throw LinkEnded() }
        let used = clock() - cpu
        let took = ContinuousClock.now - begin
        return Report(
            bytes: count * piece.count, cpuSeconds: Double(used) / Double(CLOCKS_PER_SEC),
            seconds: took.inSeconds, cipherCPUSeconds: try cipher(piece, count))
    }

    private static func cipher(_ piece: [UInt8], _ count: Int) throws -> Double {
        let key = Secret(copying: [UInt8](repeating: 9, count: AEAD.keyByteCount))
        let algorithm: AEAD = AEAD.hasAESInstructions ? .aesGCM : .chaChaPoly
        let begin = clock()
        for number in 0..<UInt64(count) {
            let sealed = algorithm.seal(piece, header: [], key: key, number: number)
            guard algorithm.open(sealed[...], header: [], key: key, number: number)?.count == piece.count
            else { throw RuntimeError("libcrypto cannot decrypt its own data; reinstall it") }
        }
        return Double(clock() - begin) / Double(CLOCKS_PER_SEC)
    }

    /// Counts and discards the received bytes.
    private final class Sink: BulkReceiver {
        private let state = Mutex((bytes: 0, hasEnded: false))

        var bytes: Int { state.withLock { $0.bytes } }
        var hasEnded: Bool { state.withLock { $0.hasEnded } }

        func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
            state.withLock { $0.bytes += payload.count }
        }

        func writabilityChanged(_ isWritable: Bool) {}

        func ended(_ loss: LinkLoss) { state.withLock { $0.hasEnded = true } }
    }
}
