import Blobs
import Engine
import Foundation
import Mosaic
import Raster
import Threads

/// The child process that renders one task: `arbutus render-task`, which only a node starts.
public enum TaskChild {
    /// Takes the order from the socket that is standard input, renders, and reports.
    ///
    /// - Throws: `RuntimeError` when no node has started this process.
    public static func run() throws {
        let channel = ChildChannel(socket: 0)
        do {
            guard let (order, content) = try channel.next(ChildChannel.Order.self),
                case .render(let work) = order
            else { throw ChildChannel.Ended() }
            let files = ParentFiles(channel)
            let source = PeerFileSystem.begin(files)
            defer { PeerFileSystem.end(source) }
            try channel.send(report(work, content, channel, files))
        } catch is ChildChannel.Ended {
            throw RuntimeError("render-task is internal to arbutus node; start a node instead")
        }
    }

    private static func report(
        _ work: ChildChannel.Work, _ content: [UInt8], _ channel: ChildChannel, _ files: ParentFiles
    ) -> ChildChannel.Report {
        do {
            let job = try JobContent(reading: content).job
            let store = try BlobStore(folder: work.store, limit: .max)
            Downloads.keep(in: work.store)
            let open = OpenJob(
                job, cacheBytes: work.cacheBytes, sources: files,
                resources: RenderResources(seriesBytes: work.cacheBytes, spillFolder: work.store),
                runTag: work.runTag)
            guard job.plan.tasks.indices.contains(work.task) else {
                return .failed("the plan has no task \(work.task)")
            }
            let outcome = try TaskPool.renderOnce(work.task, of: open, into: store) { blocks in
                // A node that is gone needs no blob.
                do { try channel.send(ChildChannel.Report.progress(blocks)) } catch { exit(1) }
            }
            return switch outcome {
            case .finished: .finished
            case .unreadable(let errors, _): .unreadable(errors)
            case .failed(let reason): .failed(reason)
            case .noRoom(let reason): .noRoom(reason)
            case .stopped: .failed("stopped")
            }
        } catch {
            return .failed("\(error)")
        }
    }
}

/// Peers' files, and the ways to all others, by way of the node that started this process.
private final class ParentFiles: PeerFileSource, SourceOpener, Sendable {
    private let channel: ChildChannel
    private let lock = NSLock()

    init(_ channel: ChildChannel) { self.channel = channel }

    func status(node: String, path: String) throws -> PeerFileStatus? {
        guard case .status(let status) = try ask(.status(node: node, path: path)).0 else { throw mixedUp }
        return status?.known
    }

    func read(
        node: String, path: String, version: UInt64, offset: Int, into target: UnsafeMutableRawBufferPointer
    ) throws -> Int {
        let question = ChildChannel.Report.read(
            node: node, path: path, version: version, offset: offset, count: target.count)
        let (order, bytes) = try ask(question)
        guard case .bytes = order else { throw mixedUp }
        return bytes.copyBytes(to: target)
    }

    func list(node: String, path: String) throws -> [String] {
        guard case .names(let names) = try ask(.list(node: node, path: path)).0 else { throw mixedUp }
        return names
    }

    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        guard case .access(var access) = try ask(.access(file, insteadOf: former)).0 else { throw mixedUp }
        // The number of the node's own source of files means nothing here.
        if case .peer(let disk) = access.way { access.way = .peer(PeerDisk(node: disk.node)) }
        return access
    }

    private var mixedUp: RuntimeError { RuntimeError("the node answered a different question") }

    private func ask(_ question: ChildChannel.Report) throws -> (ChildChannel.Order, [UInt8]) {
        try lock.withLock {
            try channel.send(question)
            guard let answer = try channel.next(ChildChannel.Order.self) else { throw ChildChannel.Ended() }
            if case .refused(let error) = answer.0 { throw error }
            return answer
        }
    }
}
