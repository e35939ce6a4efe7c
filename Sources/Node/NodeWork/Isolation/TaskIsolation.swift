import Basics
package import Blobs
import Engine
package import Files
import Formats
import Foundation
package import Functions
import NodeState
import Scenes
package import Threads

/// Runs rendering, planning or assembly in a child process after that work has crashed nodes. Another crash
/// then fails only the work (Jobs.md, Jobs that kill nodes).
package struct TaskIsolation: Sendable {
    /// The child's program and arguments, normally this executable with a hidden subcommand.
    let command: [String]
    let store: BlobStore
    /// Answers the child's questions about peers' files; the child has no link of its own.
    let files: any PeerFileSource
    let clock: NodeClock
    let python: PythonSetup?

    package init(
        command: [String], store: BlobStore, files: any PeerFileSource, clock: NodeClock,
        python: PythonSetup? = nil
    ) {
        self.command = command
        self.store = store
        self.files = files
        self.clock = clock
        self.python = python
    }

    package static let defaultCommand = ["/proc/self/exe", "render-task"]

    /// Renders a task in a child process, and blocks until it ends.
    ///
    /// - Parameters:
    ///   - content: the encoded plan.
    ///   - isStopped: asked a few times a second; true kills the child.
    /// - Throws: `RuntimeError` when the child cannot be started.
    func render(
        _ number: Int, of job: OpenJob, content: [UInt8], cacheBytes: Int, progress: (Int) -> Void,
        isStopped: () -> Bool, died: (ChildDeath) -> Void = { _ in }
    ) throws -> TaskPool.Outcome {
        let key = job.job.keys[number]
        let started = clock.now
        // Pin the result against eviction here, because the child's pin ends when it exits.
        store.pin(key)
        defer { store.unpin(key) }
        let child = try ChildSession(command, files: files)
        let work = ChildChannel.Work(
            task: number, store: store.folder, cacheBytes: cacheBytes, runTag: job.runTag, python: python)
        do {
            return try child.run(.render(work), content, isStopped: isStopped) {
                report, _ -> TaskPool.Outcome? in
                switch report {
                case .progress(let blocks): progress(blocks)
                case .access(let file, let former):
                    try child.answer { (.access(try job.sources.access(to: file, insteadOf: former)), []) }
                case .sharedPart(let bytes, let address, let version, let waits):
                    let part = SharedDownloads.firstPart(
                        of: bytes, in: address, version: version, waits: waits)
                    try child.answer { Self.answer(part) }
                case .finished:
                    guard let entry = store.find(key) else {
                        return .failed("the process that rendered the task left no valid result")
                    }
                    store.pin(key)
                    return .finished(entry, seconds: (clock.now - started).inSeconds)
                case .unreadable(let errors): return .unreadable(errors)
                default: throw Self.error(report)
                }
                return nil
            }
        } catch let death as ChildDeath {
            died(death)
            guard death.isCrash else {
                return .unreadable([RasterError("its process was stopped (\(death))", .unreachable)])
            }
            return .failed(
                "the process that rendered the task crashed (\(death)); "
                    + "look for a damaged file among its scenes")
        }
    }

    /// Plans in a child process and returns the encoded plan, or no bytes for a trial.
    ///
    /// - Parameter serialHosts: get one request at a time.
    /// - Throws: `ChildDeath`, and the error of planning.
    func plan(
        _ order: PlanningOrder, upload: [UInt8] = [], serialHosts: [String] = [], signer: any FileSigner,
        progress: (PlanningProgress) throws -> Void, isStopped: () -> Bool
    ) throws -> [UInt8] {
        do {
            return try MemoryAccount.holding(0, for: "planning") {
                let child = try ChildSession(command, files: files)
                let work = ChildChannel.Order.plan(
                    order, store: store.folder, python: python, serialHosts: serialHosts)
                return try child.run(work, upload, isStopped: isStopped) { report, bytes -> [UInt8]? in
                    switch report {
                    case .planning(let step): try progress(step)
                    case .isOpen(let catalogue): try child.answer { (.isOpen(signer.isOpen(catalogue)), []) }
                    case .sign(let file, let isRefused):
                        try child.answer { (.signed(try signer.sign(file, isRefused: isRefused)), []) }
                    case .finished: return bytes
                    default: throw Self.error(report)
                    }
                    return nil
                }
            }
        } catch let death as ChildDeath where death.isCrash && death.files.count > 1 && serialHosts.isEmpty {
            // Files on servers are opened side by side, so only a second crash shows which one is at fault.
            _ = try plan(
                order, upload: upload, serialHosts: death.files.map(SourceAccess.server), signer: signer,
                progress: progress, isStopped: isStopped)
            throw death
        }
    }

    /// - Throws: `ChildDeath`, and the error of the assembly.
    func assemble(_ work: AssemblyWork, content: [UInt8], read: RemoteResults.Read, isStopped: () -> Bool)
        throws -> AssemblyWork.Written
    {
        let child = try ChildSession(command, files: files)
        return try child.run(.assemble(work, store: store.folder), content, isStopped: isStopped) {
            report, _ -> AssemblyWork.Written? in
            if case .written(let written) = report { return written }
            guard case .readResult(let task, let range) = report else { throw Self.error(report) }
            try child.answer {
                let pending = ResultRead(range, ofTask: task)
                read(pending)
                return (.bytes, try pending.wait())
            }
            return nil
        }
    }

    private static func answer(_ part: DownloadPart) -> (ChildChannel.Order, [UInt8]) {
        switch part {
        case .received(let bytes): (.bytes, bytes)
        case .atServer(let range): (.unsentPart(range, isPending: false), [])
        case .pending(let range): (.unsentPart(range, isPending: true), [])
        }
    }

    private static func error(_ report: ChildChannel.Report) -> any Error {
        switch report {
        case .unreadable(let errors) where !errors.isEmpty: errors[0]
        case .missing(let tasks): MissingBlobs(tasks: tasks)
        case .noRoom(let reason): StoreError(reason)
        case .failed(let reason): RuntimeError(reason)
        default: ChildChannel.Ended()
        }
    }
}
