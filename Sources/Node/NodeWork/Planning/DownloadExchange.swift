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
    /// A broken link delays a task only for this long.
    private static let timeout = Duration.seconds(5)
    /// A node that has not answered is left alone for this time.
    private static let retryDelay = Duration.seconds(15)
    /// Bytes that another node has not downloaded within this time are requested from the server again.
    private static let maxWait = Duration.seconds(20)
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
        let call = PeerCall(
            deadline == nil ? request : .patient(request), limit: part.count, timeout: Self.timeout
        ) { $0 }
        switch ask(call, of: holder, until: deadline) {
        case .success(let data) where data.count == part.count: return .received(data)
        // A holder that is still downloading the bytes refuses a request that cannot wait.
        case .failure(BulkFailure.refused) where deadline == nil: return .pending(part)
        case .success, .failure: return nil
        }
    }

    private func claim(_ question: DownloadDirectory.Question) -> DownloadDirectory.Answer? {
        let directory = NodeID(short: sharing.directory)
        guard directory != localDirectory.localID else { return localDirectory.answer(question) }
        // Without an answer, the bytes come from the server.
        return try? ask(.planning(.download(question), timeout: Self.timeout), of: directory).get().download
    }

    private func ask<Answer>(
        _ call: PeerCall<Answer>, of node: NodeID, until deadline: NodeClock.Instant? = nil
    ) -> Result<Answer, any Error> {
        guard !isLost(node) else { return .failure(BulkFailure.unreachable(node)) }
        let result = Result {
            try peers.call(call, on: node) { _ in deadline.map { clock.now < $0 } ?? true }
        }
        if case .failure(BulkFailure.unreachable) = result {
            lost.withLock { $0[node] = clock.now + Self.retryDelay }
        }
        return result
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
