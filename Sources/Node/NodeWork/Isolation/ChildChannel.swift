import Basics
import Engine
import Files
import Foundation
import Functions
import Requests
import Scenes
import Threads
import Transfers

/// The private socket between a node and a child process that plans, renders or assembles for it. Each
/// message consists of JSON and an optional binary payload.
final class ChildChannel: Sendable {
    /// A message from the node to the child.
    enum Order: Codable {
        /// Configures the child. This is always the first message.
        case setup(memoryLimit: Int?, NodeCredentials?)
        /// Renders a task. The payload is the encoded plan.
        case render(Work)
        /// Plans, or runs a trial. The payload is the uploaded file that it reads, if any.
        case plan(PlanningOrder, store: String, python: PythonSetup?, serialHosts: [String])
        /// Writes output files. The payload is the encoded plan.
        case assemble(AssemblyWork, store: String)
        /// The remaining cases answer the child's requests. File data is sent as the payload.
        case status(Status?)
        case names([String])
        case bytes
        /// The first part of a download, unless another node has sent it.
        case unsentPart(Range<Int>, isPending: Bool)
        case access(SourceAccess)
        case isOpen(Bool)
        case signed(SignedAddress)
        case isLimited(Bool)
        /// The ticket of a permit, or nil if the node has stopped.
        case permit(UInt64?)
        case refused(RasterError)
    }

    /// A message from the child to the node.
    enum Report: Codable {
        case progress(Int)
        case planning(PlanningProgress)
        case waits(Wait?)
        /// A thread begins or ends a read of this file.
        case reads(String, isOpen: Bool)
        case isOpen(catalogue: String)
        case sign(FoundFile, isRefused: Bool)
        case readResult(task: Int, Range<Int>)
        case status(node: String, path: String)
        case list(node: String, path: String)
        case read(node: String, path: String, version: UInt64, offset: Int, count: Int)
        case access(SourceFile, insteadOf: SourceAccess?)
        /// Asks whether other nodes have downloaded bytes of a file.
        case sharedPart(Range<Int>, address: String, version: UInt64, waits: Bool)
        case isLimited(host: String)
        case acquirePermit(host: String)
        /// Returns the child's only permit. It gets no answer.
        case releasePermit
        /// The work is done: a task's result is in the blob store, or a plan is in the payload.
        case finished
        case written(AssemblyWork.Written)
        case missing(tasks: [Int])
        case shortage(MemoryShortage)
        case unreadable([RasterError])
        case failed(String)
        case noRoom(String)
    }

    /// A task to render, and where to store its result.
    struct Work: Codable {
        var task: Int
        /// The folder of the blob store.
        var store: String
        var cacheBytes: Int
        var runTag: UInt32 = 0
        /// The node's interpreter for users' functions, if it has one.
        var python: PythonSetup?
    }

    /// The metadata of a file on another node: a `Codable` form of `PeerFileStatus`.
    struct Status: Codable {
        var size: Int
        var modified: Int
        var isFolder: Bool
        var version: UInt64
    }

    /// The other process is gone.
    struct Ended: Error {}

    /// The size limit of a message, which exceeds that of the largest plan.
    private static let maxBytes = JobContent.byteLimit + (32 << 20)

    private let socket: Int32
    private let sending = NSLock()

    init(socket: Int32) { self.socket = socket }

    func close() { Foundation.close(socket) }

    /// - Throws: `Ended` if the other process has closed the socket.
    func send<M: Encodable>(_ message: M, _ bytes: [UInt8] = []) throws {
        let text = try PeerJSON.encode(message)
        try sending.withLock {
            try write(Self.size(text.count) + Self.size(bytes.count) + text)
            try write(bytes)
        }
    }

    /// Returns the next message, or nil on a timeout.
    ///
    /// - Throws: `Ended` when the other process is gone or sends an invalid message.
    func next<M: Decodable>(_ type: M.Type, within milliseconds: Int32 = -1) throws -> (M, [UInt8])? {
        var waited = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        guard poll(&waited, 1, milliseconds) != 0 else { return nil }
        let head = try read(8)
        let sizes = [head[..<4], head[4...]].map { $0.reversed().reduce(0) { $0 << 8 | Int($1) } }
        guard sizes.allSatisfy({ $0 <= Self.maxBytes }) else { throw Ended() }
        let text = try read(sizes[0])
        let bytes = try read(sizes[1])
        guard let message = try? PeerJSON.decode(M.self, from: text) else { throw Ended() }
        return (message, bytes)
    }

    private static func size(_ count: Int) -> [UInt8] {
        withUnsafeBytes(of: UInt32(count).littleEndian) { Array($0) }
    }

    private func write(_ bytes: [UInt8]) throws {
        var done = 0
        while done < bytes.count {
            let sent = bytes.withUnsafeBytes {
                Foundation.send(socket, $0.baseAddress! + done, bytes.count - done, Int32(MSG_NOSIGNAL))
            }
            if sent < 0, errno == EINTR { continue }
            guard sent > 0 else { throw Ended() }
            done += sent
        }
    }

    private func read(_ count: Int) throws -> [UInt8] {
        var isWhole = true
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { memory, filled in
            while filled < count {
                let got = recv(socket, memory.baseAddress! + filled, count - filled, 0)
                if got < 0, errno == EINTR { continue }
                guard got > 0 else {
                    isWhole = false
                    return
                }
                filled += got
            }
        }
        guard isWhole else { throw Ended() }
        return bytes
    }
}

extension ChildChannel.Status {
    init(_ status: PeerFileStatus) {
        self.init(
            size: status.size, modified: status.modified, isFolder: status.isFolder, version: status.version)
    }

    var known: PeerFileStatus {
        PeerFileStatus(size: size, modified: modified, isFolder: isFolder, version: version)
    }
}
