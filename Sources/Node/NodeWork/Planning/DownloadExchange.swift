import Cluster
import Files
import Foundation
import Synchronization
import Threads
import Transfers
import Wire

/// Fetches the bytes that the tasks of one job need from the nodes that have downloaded them (Servers.md,
/// Downloads in a cluster).
final class DownloadExchange: DownloadPeers {
    /// A node that takes longer for an answer is not asked again.
    private static let timeout = Duration.seconds(5)
    /// Bytes that another node has not downloaded within this time are requested from the server again.
    private static let maxWait = Duration.seconds(10)
    private static let pollInterval = Duration.milliseconds(50)

    private let directoryNode: NodeID
    private let localID: NodeID
    private let localDirectory: DownloadDirectory
    private let peers: any PeerFiles
    private let clock: NodeClock
    /// The nodes that could not be reached.
    private let lost = Mutex<Set<NodeID>>([])

    init(
        directory: NodeID, localID: NodeID, localDirectory: DownloadDirectory, peers: any PeerFiles,
        clock: NodeClock
    ) {
        directoryNode = directory
        self.localID = localID
        self.localDirectory = localDirectory
        self.peers = peers
        self.clock = clock
    }

    func firstPart(of bytes: Range<Int>, in address: String, version: UInt64, waits: Bool) -> DownloadPart {
        // A node closes the link on which it is asked for a path that is too long or has "..".
        guard address.utf8.count <= BulkRequest.pathLimit, !address.contains(".."),
            let answer = claim(
                DownloadDirectory.Question(node: localID.short, version: version, bytes: bytes)),
            answer.end > bytes.lowerBound, answer.end <= bytes.upperBound
        else { return .atServer(bytes) }
        let part = bytes.lowerBound..<answer.end
        guard let holder = answer.holder.map(NodeID.init(short:)) else { return .atServer(part) }
        let request = BulkRequest.sceneRange(
            path: address, version: version, offset: part.lowerBound, count: part.count)
        let deadline = clock.now + Self.maxWait
        while clock.now < deadline {
            switch ask(holder, { [peers] in try peers.bytes(request, from: holder, limit: part.count) }) {
            case .success(let data) where data.count == part.count: return .received(data)
            // A holder refuses while it is downloading the bytes.
            case .failure(.refused) where waits: clock.block(for: Self.pollInterval)
            case .failure(.refused): return .pending(part)
            case .success, .failure: return .atServer(part)
            }
        }
        return .atServer(part)
    }

    private func claim(_ question: DownloadDirectory.Question) -> DownloadDirectory.Answer? {
        guard directoryNode != localID else { return localDirectory.answer(question) }
        let outcome = ask(directoryNode) { [peers, directoryNode] in
            try peers.answer(to: .download(question), from: directoryNode).download
        }
        // Without an answer, the bytes come from the server.
        return try? outcome.get()
    }

    /// Runs a request on a thread of its own, so that a broken link delays a task by `timeout` at most.
    private func ask<Value: Sendable>(_ node: NodeID, _ request: @escaping @Sendable () throws -> Value)
        -> Result<Value, BulkFailure>
    {
        guard !lost.withLock({ $0.contains(node) }) else { return .failure(.unreachable(node)) }
        let future = BlockingFuture<Value>()
        Thread { future.resolve(Result(catching: request)) }.start()
        switch Result(catching: { try clock.wait(for: future, atMost: Self.timeout) }) {
        case .success(let value?): return .success(value)
        case .failure(let failure as BulkFailure) where failure != .unreachable(node):
            return .failure(failure)
        case .success, .failure:
            lost.withLock { _ = $0.insert(node) }
            return .failure(.unreachable(node))
        }
    }
}
