import Cluster
import Engine
import Files
import Foundation
import Synchronization
import Threads
import Transfers
import Wire

/// Fetches the bytes that the tasks of one job need from the nodes that have downloaded them (Servers.md,
/// Downloads in a cluster).
final class DownloadExchange: DownloadPeers {
    /// A node has this time for an answer, and one more second for each megabyte.
    private static let timeout = Duration.seconds(5)
    /// A node that has not answered is left alone for this time.
    private static let retryDelay = Duration.seconds(15)
    /// Bytes that another node has not downloaded within this time are requested from the server again.
    private static let maxWait = Duration.seconds(20)
    private static let pollInterval = Duration.milliseconds(50)
    /// At most this many nodes are asked for the same bytes.
    private static let maxHolders = 3

    private let sharing: JobContent.DownloadSharing
    private let localDirectory: DownloadDirectory
    private let peers: any PeerFiles
    private let members: @Sendable () -> [NodeID]
    private let clock: NodeClock
    /// The nodes that have not answered, and when they may be asked again.
    private let lost = Mutex<[NodeID: NodeClock.Instant]>([:])

    /// - Parameter members: returns the live nodes.
    init(
        _ sharing: JobContent.DownloadSharing, localDirectory: DownloadDirectory, peers: any PeerFiles,
        members: @escaping @Sendable () -> [NodeID], clock: NodeClock
    ) {
        self.sharing = sharing
        self.localDirectory = localDirectory
        self.peers = peers
        self.members = members
        self.clock = clock
    }

    func firstPart(of bytes: Range<Int>, in address: String, version: UInt64, waits: Bool) -> DownloadPart {
        // A node closes the link on which it is asked for a path that is too long or has "..".
        guard address.utf8.count <= BulkRequest.pathLimit, !address.contains("..") else {
            return .atServer(bytes)
        }
        let deadline = clock.now + Self.maxWait
        var avoided: Set<UInt64> = []
        while avoided.count < Self.maxHolders, clock.now < deadline {
            let question = DownloadDirectory.Question(
                node: localDirectory.localID.short, file: version ^ sharing.tag, bytes: bytes,
                avoided: avoided)
            guard let answer = claim(question), answer.end > bytes.lowerBound, answer.end <= bytes.upperBound
            else { break }
            let part = bytes.lowerBound..<answer.end
            guard let holder = answer.holder, avoided.insert(holder).inserted else { return .atServer(part) }
            let request = BulkRequest.sceneRange(
                path: address, version: version, offset: part.lowerBound, count: part.count)
            if let found = fetch(
                part, by: request, from: NodeID(short: holder), until: waits ? deadline : nil)
            {
                return found
            }
        }
        return .atServer(bytes)
    }

    /// Returns nil if the holder does not send the part. Without a deadline, it does not wait for the
    /// holder's download.
    private func fetch(
        _ part: Range<Int>, by request: BulkRequest, from holder: NodeID, until deadline: NodeClock.Instant?
    )
        -> DownloadPart?
    {
        while true {
            switch ask(
                holder, bytes: part.count,
                { [peers] in try peers.bytes(request, from: holder, limit: part.count) })
            {
            case .success(let data) where data.count == part.count: return .received(data)
            // A holder refuses while it is downloading the bytes.
            case .failure(.refused):
                guard let deadline else { return .pending(part) }
                guard clock.now < deadline else { return nil }
                clock.block(for: Self.pollInterval)
            case .success, .failure: return nil
            }
        }
    }

    private func claim(_ question: DownloadDirectory.Question) -> DownloadDirectory.Answer? {
        let directory = NodeID(short: sharing.directory)
        guard directory != localDirectory.localID else { return localDirectory.answer(question) }
        let outcome = ask(directory, bytes: 0) { [peers] in
            try peers.answer(to: .download(question), from: directory).download
        }
        // Without an answer, the bytes come from the server.
        return try? outcome.get()
    }

    /// Runs a request on a thread of its own, so that a broken link delays a task only briefly.
    private func ask<Value: Sendable>(
        _ node: NodeID, bytes: Int, _ request: @escaping @Sendable () throws -> Value
    )
        -> Result<Value, BulkFailure>
    {
        guard !isLost(node) else { return .failure(.unreachable(node)) }
        let future = BlockingFuture<Value>()
        Thread { future.resolve(Result(catching: request)) }.start()
        switch Result(catching: { try clock.wait(for: future, atMost: Self.timeout + .microseconds(bytes)) })
        {
        case .success(let value?): return .success(value)
        case .failure(let failure as BulkFailure) where failure != .unreachable(node):
            return .failure(failure)
        case .success, .failure:
            lost.withLock { $0[node] = clock.now + Self.retryDelay }
            return .failure(.unreachable(node))
        }
    }

    /// Returns whether a node has not answered a moment ago, or has died since.
    private func isLost(_ node: NodeID) -> Bool {
        guard let retry = lost.withLock({ $0[node] }) else { return false }
        guard clock.now >= retry else { return true }
        let isDead = !members().contains(node)
        lost.withLock { $0[node] = isDead ? clock.now + Self.retryDelay : nil }
        return isDead
    }
}
