import Basics
import Engine
import Files
import Formats
import Foundation
import NodeState
import Requests
import Scenes

/// Gives a child process access to peers' files and downloads, signed URLs and permits, by forwarding
/// requests to its parent node. The child has no links or credentials of its own.
final class ParentFiles: PeerFileSource, SourceOpener, FileSigner, PermitSource, DownloadPeers {
    private let channel: ChildChannel
    private let lock = NSLock()
    /// The child has one permit at a time, because the node reads no message while it waits for the next.
    private let permitLock = NSLock()

    init(_ channel: ChildChannel) { self.channel = channel }

    func status(node: String, path: String) throws -> PeerFileStatus? {
        guard case .status(let status) = try ask(.status(node: node, path: path)).0 else {
            throw unexpectedReply
        }
        return status?.known
    }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        let question = ChildChannel.Report.read(
            node: node, path: path, version: version, offset: offset, count: target.count)
        let (order, bytes) = try ask(question)
        guard case .bytes = order else { throw unexpectedReply }
        return bytes.copyBytes(to: target)
    }

    func list(node: String, path: String) throws -> [String] {
        guard case .names(let names) = try ask(.list(node: node, path: path)).0 else { throw unexpectedReply }
        return names
    }

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard case .access(var access) = try ask(.access(file, insteadOf: former)).0 else {
            throw unexpectedReply
        }
        // The parent's handle for its file source is invalid in this process.
        if case .peer(let disk) = access.way { access.way = .peer(PeerDisk(node: disk.node)) }
        SharedDownloads.share(ServerFile.container(file.address), with: self)
        return access
    }

    func firstPart(of bytes: Range<Int>, in address: String, version: UInt64, waits: Bool) -> DownloadPart {
        // Without an answer, the bytes come from the server.
        switch try? ask(.sharedPart(bytes, address: address, version: version, waits: waits)) {
        case (.bytes, let data)?: .received(data)
        case (.unsentPart(let part, let isPending), _)?: isPending ? .pending(part) : .atServer(part)
        default: .atServer(bytes)
        }
    }

    func isOpen(_ stac: String) -> Bool {
        if case .isOpen(true) = try? ask(.isOpen(catalogue: stac)).0 { true } else { false }
    }

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        guard case .signed(let url) = try ask(.sign(file, isRefused: isRefused)).0 else {
            throw unexpectedReply
        }
        return url
    }

    func isLimited(_ host: String) -> Bool {
        if case .isLimited(true) = try? ask(.isLimited(host: host)).0 { true } else { false }
    }

    func acquire(for host: String) -> UInt64? {
        permitLock.lock()
        if case .permit(let ticket?) = try? ask(.acquirePermit(host: host)).0 { return ticket }
        permitLock.unlock()
        return nil
    }

    func release(_ ticket: UInt64) {
        // This fails only if the node is gone, which ends this process too.
        try? channel.send(ChildChannel.Report.releasePermit)
        permitLock.unlock()
    }

    /// Returns a range of a task's result that another node holds.
    func result(ofTask task: Int, _ range: Range<Int>) throws -> [UInt8] {
        do { return try ask(.readResult(task: task, range)).1 } catch is RasterError {
            throw MissingBlobs(tasks: [task])
        }
    }

    private var unexpectedReply: RuntimeError { RuntimeError("the node's reply does not match the request") }

    private func ask(_ question: ChildChannel.Report) throws -> (ChildChannel.Order, [UInt8]) {
        try lock.withLock {
            try channel.send(question)
            guard let answer = try channel.next(ChildChannel.Order.self) else { throw ChildChannel.Ended() }
            if case .refused(let error) = answer.0 { throw error }
            return answer
        }
    }
}
