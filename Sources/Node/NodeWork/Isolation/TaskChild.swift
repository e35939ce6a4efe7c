import Basics
import Blobs
import Engine
import Files
import Foundation
import Functions
import NodeState
import Plans
import Render
import Scenes
import Threads

/// The child process that renders a task, plans or assembles: `arbutus render-task`, which only a node
/// starts.
public struct TaskChild: Sendable {
    private typealias Ending = (report: ChildChannel.Report, bytes: [UInt8])

    private let channel: ChildChannel
    private let parent: ParentFiles

    /// Reads an order from the socket on standard input, executes it, and reports the outcome.
    ///
    /// - Throws: `RuntimeError` when no node has started this process.
    public static func run() throws {
        let channel = ChildChannel(socket: 0)
        do {
            guard case .setup(let limit, let credentials) = try channel.next(ChildChannel.Order.self)?.0,
                let (order, content) = try channel.next(ChildChannel.Order.self)
            else { throw ChildChannel.Ended() }
            if let limit { MemoryBudget.shared.setLimit(limit) }
            credentials?.enforce()
            tieToParent()
            let child = TaskChild(channel: channel, parent: ParentFiles(channel))
            ClusterLimit.source = child.parent
            SourceAccess.observe { child.send(.reads($0, isOpen: $1)) }
            let source = PeerFileSystem.begin(child.parent)
            defer { PeerFileSystem.end(source) }
            let ending = Waits.observing(
                job: channel, { child.send(.waits($0)) }, during: { child.perform(order, content) })
            try channel.send(ending.report, ending.bytes)
        } catch is ChildChannel.Ended {
            throw RuntimeError("render-task is internal to arbutus node; start a node instead")
        }
    }

    /// Ends this process when the node is gone, and makes it the first choice of the kernel's OOM killer.
    private static func tieToParent() {
        let score = open("/proc/self/oom_score_adj", O_WRONLY)
        write(score, "1000", 4)
        close(score)
        Thread.detachNewThread {
            var socket = pollfd(fd: 0, events: 0, revents: 0)
            while poll(&socket, 1, -1) < 0 {}
            _exit(1)
        }
    }

    private func send(_ report: ChildChannel.Report) { do { try channel.send(report) } catch { _exit(1) } }

    private func perform(_ order: ChildChannel.Order, _ content: [UInt8]) -> Ending {
        do {
            switch order {
            case .render(let work):
                return (
                    try MemoryAccount.run(.task) { try render(work, JobContent(reading: content).job) }, []
                )
            case .plan(let order, let store, let python, let serialHosts):
                for host in serialHosts { ServerReads.shared.limit(host, to: 1) }
                return (.finished, try plan(order, upload: content, store: store, python: python))
            case .assemble(let work, let store):
                let written = try work.run(
                    JobContent(reading: content).job, store: BlobStore(folder: store, limit: .max),
                    stop: { false },
                    read: { read in read.complete { try parent.result(ofTask: read.task, read.range) } })
                return (.written(written), [])
            default: throw ChildChannel.Ended()
            }
        } catch {
            return switch error {
            case let error as RasterError: (.unreadable([error]), [])
            case let missing as MissingBlobs: (.missing(tasks: missing.tasks), [])
            case let shortage as MemoryShortage: (.shortage(shortage), [])
            case is StoreError: (.noRoom("\(error)"), [])
            default: (.failed("\(error)"), [])
            }
        }
    }

    private func plan(_ order: PlanningOrder, upload: [UInt8], store: String, python: PythonSetup?) throws
        -> [UInt8]
    {
        var order = order
        // The parent's handle for its file source is invalid in this process.
        order.disks.nodes = order.disks.nodes.mapValues { PeerDisk(node: $0.node) }
        let work = PlanningWork { send(.planning($0)) }
        if let trial = order.trial {
            // The node then finds in its cache what the trial has downloaded.
            Downloads.cache(in: store)
            try trial.run(order, upload: upload, signer: parent, work: work, store: store, python: python)
            return []
        }
        let content = try order.content(signer: parent, work: work)
        TaskHold.wait(in: "planning")
        return try content.bytes()
    }

    private func render(_ work: ChildChannel.Work, _ job: RenderPlan) throws -> ChildChannel.Report {
        let store = try BlobStore(folder: work.store, limit: .max)
        Downloads.cache(in: work.store)
        let session = job.plan.functionProgram.flatMap { program in
            work.python.map { FunctionSession(program, in: PythonPool($0, slots: 1)) { _ in } }
        }
        let open = OpenJob(
            job, cacheBytes: work.cacheBytes, sources: parent,
            resources: RenderResources(seriesBytes: work.cacheBytes, spillFolder: work.store),
            runTag: work.runTag, functions: session)
        guard job.plan.tasks.indices.contains(work.task) else {
            return .failed("the plan has no task \(work.task)")
        }
        return
            switch try TaskPool.renderOnce(
                work.task, of: open, into: store, progress: { send(.progress($0)) })
        {
        case .finished: .finished
        case .unreadable(let errors, _): .unreadable(errors)
        case .failed(let reason): .failed(reason)
        case .functionFailed(let failure): .failed("\(failure)")
        case .diskFull(let reason): .noRoom(reason)
        case .stopped: .failed("stopped")
        }
    }
}
