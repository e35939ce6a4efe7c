import Blobs
package import Cluster
import Engine
import Foundation
import NodeDisk
import NodeState
import Threads
import Transfers

/// Hands each action of the pure cluster protocol to the part of the node that carries it out. Each part has
/// its own queues and state, and reports back with events, so that the protocol's thread never blocks.
package final class JobShell: Sendable {
    package let resources: NodeResources
    package let registry: JobRegistry
    package let contents: JobContents
    package let histories: JobHistories
    package let records: JobRecordWriter
    package let planner: PlanMaker
    package let tasks: TaskRunner
    package let sheetPixels: SheetPixels
    let assembler: OutputAssembler
    package let eraser: JobEraser
    /// Sends an event to the protocol. It may be called from any thread.
    package let post: @Sendable (JobEvent) -> Void
    private let pins: BlobPins
    private let sheets: SheetPlanner
    private let downloads: ResultDownloads
    private let copier: OutputCopier
    private let transfers = TransferQueue("output copies", atOnce: 4)
    /// Transfers requests and plans, which must not wait behind mosaics.
    private let contentTransfers = TransferQueue("plan copies", atOnce: 4)

    /// - Parameter name: the node's name, for the histories of jobs.
    package init(
        _ resources: NodeResources, name: String, cluster: ClusterCalls,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.post = post
        let lateEraser = LateReference<JobEraser>()
        registry = JobRegistry(clock: resources.clock)
        contents = JobContents(
            journal: resources.journal, peers: resources.peers, scenes: resources.scenes,
            clock: resources.clock
        ) {
            lateEraser.target?.eraseAgain($0)
        }
        histories = JobHistories(resources, contents: contents, name: name)
        records = JobRecordWriter(resources: resources, registry: registry, contents: contents, post: post)
        pins = BlobPins(store: resources.store, registry: registry, contents: contents, cluster: cluster)
        eraser = JobEraser(
            resources: resources, registry: registry, contents: contents, records: records, pins: pins,
            post: post)
        lateEraser.set(eraser)
        let waits = WaitReporter(resources: resources, registry: registry, records: records, post: post)
        sheets = SheetPlanner(resources: resources, contents: contents, cluster: cluster, post: post)
        planner = PlanMaker(
            resources: resources, registry: registry, contents: contents, sheets: sheets, reporter: waits,
            cluster: cluster, post: post)
        sheetPixels = SheetPixels(functions: resources.functions, cluster: cluster)
        downloads = ResultDownloads(resources: resources, contents: contents, pins: pins) { [histories] in
            histories.note($0)
            post($0)
        }
        tasks = TaskRunner(
            resources: resources, registry: registry, contents: contents, pins: pins, sheets: sheetPixels,
            waits: waits, downloads: downloads, transfers: transfers, post: post)
        assembler = OutputAssembler(
            resources: resources, registry: registry, contents: contents, tasks: tasks, eraser: eraser,
            waits: waits, cluster: cluster, post: post)
        copier = OutputCopier(
            resources: resources, registry: registry, contents: contents, histories: histories,
            eraser: eraser, cluster: cluster, transfers: transfers, post: post)
        MemoryBudget.shared.onShortage(.idle, of: self) { shell, _ in
            shell.contents.forgetPlans(except: Set(shell.registry.livePlans.values))
        }
    }

    /// Carries out an action without waiting.
    package func perform(_ action: JobAction) {
        switch action {
        case .persist(let header, let source, let age):
            note(header)
            records.persist(header, from: source, age: age)
        case .persistResults(let job, let plan, let results): records.persist(results, of: job, plan: plan)
        case .plan(let job, let run, let fingerprint, let isolated, let met):
            planner.start(job, run, fingerprint, isolated: isolated, met: met)
        case .prepareStage(let id, let origin):
            contentTransfers.add { [planner] in planner.prepare(stage: origin, as: id) }
        case .fetchPlan(let job, let digest, let nodes): fetchPlan(digest, job, nodes, attempt: 0)
        case .start(let job, let task, let plan, let isolated):
            tasks.start(task, job, plan, isolated: isolated)
        case .stop(let job, let task): tasks.stop(task, job)
        case .pull(let job, let plan, let result, let nodes):
            // The pull must follow an earlier order to discard the blob.
            tasks.afterOrders { [downloads] in downloads.add(result, job, plan, nodes) }
        case .discard(let job, let plan, let task): tasks.discard(task, job, plan)
        case .assemblePartition(let origin, let order): assembler.add(order, as: origin)
        case .assemble(let job, let run, let assembly): assembler.add(assembly, of: job, run)
        case .replicateOutputs(let job, let digest, let nodes, let asker):
            copier.replicate(digest, job, from: nodes, for: asker)
        case .removeOutputs(let job, let digest): eraser.trim(digest, of: job)
        case .keepContents(let header, let nodes):
            contentTransfers.add { [copier] in copier.keepContents(of: header, from: nodes) }
        case .prepareSheet(let job, let sheet, let plan, let node):
            contentTransfers.add { [sheets] in sheets.prepare(sheet, as: job, plan: plan, from: node) }
        case .pin(let job, let plan, let isPinned): pins.set(plan, of: job, isPinned: isPinned)
        case .erase(let header):
            note(header)
            eraser.erase(header)
        case .changed(let header): note(header)
        case .send, .exchange, .rumour, .acknowledged, .refused, .answered, .drained, .conflict, .drop,
            .checkOutputs, .progress:
            break
        }
    }

    /// Stops all work and returns when nothing runs any more.
    package func shutDown() {
        registry.close()
        resources.disks.shutDown()
        tasks.shutDown()
        transfers.shutDown()
        downloads.shutDown()
        contentTransfers.shutDown()
        resources.inquiries.shutDown()
        assembler.queue.sync {}
        records.flush()
        pins.queue.sync {}
        eraser.flush()
    }

    /// Loads a stored job's plan and results at startup, and pins them if the job is still running.
    package func restored(_ plan: Digest, of header: JobHeader) -> (plan: JobPlan, blobs: [TaskResult])? {
        guard let loaded = try? contents.plan(plan, of: header.id) else { return nil }
        registry.setPlan(plan, of: header.id)
        if header.isLive {
            note(header)
            pins.pin(plan, of: header.id)
        }
        return (loaded.plan, blobs(of: loaded))
    }

    /// Records a header, and releases what the job holds if it has ended.
    private func note(_ header: JobHeader) {
        if !header.isLive, let plan = header.termState.plan { contents.retire(plan) }
        guard registry.note(header) else { return }
        tasks.release(header.id)
        pins.release(header.id)
        records.queue(of: header.id).async { [resources] in resources.crashLog.forget(header.id) }
    }

    private func fetchPlan(_ digest: Digest, _ job: JobID, _ nodes: [NodeID], attempt: Int) {
        transfers.add {
            do {
                // The nodes that had the plan when the job ran may have been replaced since.
                let others =
                    attempt > 0 ? self.resources.scenes.members().filter { !nodes.contains($0) } : []
                let loaded = try self.contents.plan(digest, of: job, from: nodes + others)
                self.post(.planKnown(job, loaded.plan, blobs: self.blobs(of: loaded)))
            } catch {
                guard self.registry[job] != nil else { return }
                let pause = min(5, 0.25 * Double(1 << min(attempt, 5)))
                self.resources.clock.after(.seconds(pause)) {
                    self.fetchPlan(digest, job, nodes, attempt: attempt + 1)
                }
            }
        }
    }

    /// Returns the plan's task results that are in the local store.
    private func blobs(of loaded: JobContents.LoadedPlan) -> [TaskResult] {
        loaded.renderPlan.keys.enumerated().compactMap { number, key in
            resources.store.find(key, verify: false).map {
                TaskResult(task: TaskID(number), digest: Digest($0.digest))
            }
        }
    }
}
