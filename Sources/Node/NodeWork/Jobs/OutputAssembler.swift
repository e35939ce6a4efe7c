import Basics
import Blobs
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeState
import Plans
import Platform
import Threads
import Transfers
import Wire

/// Assembles output files from task results. The coordinator writes a job's outputs, and each partition (a
/// group of a large job's files) is written by the node assigned to it.
final class OutputAssembler: Sendable {
    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let tasks: TaskRunner
    private let eraser: JobEraser
    private let waits: WaitReporter
    private let cluster: ClusterCalls
    private let post: @Sendable (JobEvent) -> Void
    private let peerOutputs: PeerOutputs
    /// One assembly runs at a time.
    let queue = WorkQueue("assembly")

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents, tasks: TaskRunner,
        eraser: JobEraser, waits: WaitReporter, cluster: ClusterCalls,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.tasks = tasks
        self.eraser = eraser
        self.waits = waits
        self.cluster = cluster
        self.post = post
        peerOutputs = PeerOutputs(peers: resources.peers)
    }

    /// Queues the assembly of a job's own outputs.
    func add(_ assembly: Assembly, of job: JobID, _ run: RunID) {
        // Get the signal now, because a job that is cancelled while queued is forgotten.
        let signal = registry.stopSignal(of: job)
        queue.async { self.assemble(job, run, assembly, signal) }
    }

    /// Queues the assembly of a partition.
    func add(_ order: PartitionOrder, as origin: ChildOrigin) {
        let signal = registry.stopSignal(of: origin.parent)
        queue.async { self.assemble(order, as: origin, signal) }
    }

    /// Writes the job's own outputs and publishes them on this node.
    private func assemble(_ job: JobID, _ run: RunID, _ assembly: Assembly, _ signal: StopSignal) {
        guard !signal.isSet else { return resources.logger.info("job \(job) ended before its assembly") }
        tasks.closeTasks(of: job)
        let work = resources.outputs.workFolder()
        defer { resources.removeWorkFolder(work) }
        do {
            try resources.outputs.checkIsThere()
            let loaded = try contents.plan(assembly.plan, of: job)
            if let delegate = resources.delegate, !loaded.content.plan.isStage {
                return delegate.finish(
                    loaded.content.job(reading: try resources.scenes.opener(of: loaded)))
            }
            let manifest = try waits.observed(job, run) {
                try write(assembly, facts(of: job, run, assembly), into: work) {
                    try write($0, of: loaded, into: work, isolated: assembly.isIsolated, signal)
                }
            }
            TaskHold.wait(in: "outputs")
            let digest = try resources.outputs.publish(manifest, of: job, from: work)
            if registry.isDeleted(job) { eraser.removeOutputs(of: job) }
            post(
                .assembled(
                    job, run, outputs: Digest(digest), bytes: manifest.storedFiles.reduce(0) { $0 + $1.bytes }
                ))
        } catch let lost as MissingBlobs {
            for task in lost.tasks { post(.lostBlob(job, plan: assembly.plan, TaskID(task))) }
            post(.assemblyFailed(job, run, reason: "\(lost)"))
        } catch let death as ChildDeath where death.isCrash {
            waits.report(death, while: "writing the files") { .childDied(job, run, reason: $0) }
        } catch _ where signal.isSet {
            resources.logger.info("assembly of job \(job) was cancelled")
        } catch {
            // If the disk is at fault, another node takes the job over.
            resources.disks.noteFailure(error, in: .mosaics)
            post(.assemblyFailed(job, run, reason: "\(error)"))
        }
    }

    /// Writes the files of a partition and publishes them on this node.
    private func assemble(_ order: PartitionOrder, as origin: ChildOrigin, _ signal: StopSignal) {
        let work = resources.outputs.workFolder()
        defer { resources.removeWorkFolder(work) }
        let sources = ResultSources(order.sources, besides: resources.localID, peers: resources.peers)
        do {
            guard !signal.isSet else { throw JobCancelled() }
            try resources.outputs.checkIsThere()
            let loaded = try contents.plan(order.plan, of: origin.parent, from: resources.scenes.members())
            let partitions = OutputPartition.all(of: loaded.renderPlan)
            guard partitions.count == order.count, order.missing.upper <= loaded.renderPlan.keys.count else {
                throw RuntimeError(
                    "the plan of job \(origin.parent) does not contain the requested group of output files")
            }
            let manifest = OutputManifest(
                files: try write(
                    .partition(index: order.number - 1, givenUp: order.missing.tasks.map(\.index)),
                    of: loaded,
                    into: work, isolated: order.isIsolated, signal, from: sources,
                    hasher: { [resources] in
                        // With a second core, this node hashes the blocks while it receives the next ones.
                        guard resources.limits.threads == 1 else { return nil }
                        return resources.resultHasher.hash(of: $0, keys: loaded.renderPlan.keys, for: order)
                    }
                ).files)
            let outputs = Digest(manifest.digest)
            try resources.outputs.publish(manifest, of: origin.partitionID(outputs: outputs), from: work)
            post(.partitionAssembled(origin, outputs: outputs))
        } catch let death as ChildDeath where death.isCrash {
            waits.report(death, while: "writing the files") {
                var failure = PartitionFailure(reason: $0)
                failure.isFatal = true
                return .partitionFailed(origin, failure)
            }
        } catch let missing as MissingBlobs {
            post(.partitionFailed(origin, sources.failure(missing)))
        } catch {
            if !signal.isSet {
                resources.logger.warning(
                    "cannot assemble partition \(order.number) of job \(origin.parent): \(error)")
                resources.disks.noteFailure(error, in: .mosaics)
            }
            post(.partitionFailed(origin, PartitionFailure(reason: "\(error)")))
        }
    }

    private func write(
        _ kind: AssemblyWork.Kind, of loaded: JobContents.LoadedPlan, into folder: String, isolated: Bool,
        _ signal: StopSignal, from sources: ResultSources? = nil, hasher: RemoteResults.Hasher? = nil
    ) throws -> AssemblyWork.Written {
        let work = AssemblyWork(kind: kind, folder: folder, limits: resources.limits)
        let stop = { @Sendable in signal.isSet }
        let read: RemoteResults.Read = { read in
            guard let sources else { return read.end(with: MissingBlobs(tasks: [read.task])) }
            sources.start(read, key: loaded.renderPlan.keys[read.task])
        }
        defer { sources?.close() }
        return try MemoryAccount.run(.assembly, isStopped: stop) {
            guard isolated else {
                return try work.run(
                    loaded.renderPlan, store: resources.store, stop: stop, hasher: hasher, read: read)
            }
            resources.logger.warning(
                "writing files in a separate process, because two nodes died while writing them")
            return try resources.isolation.assemble(
                work, content: contents.bytes(loaded.plan.digest) ?? [], read: read, isStopped: stop)
        }
    }

    /// Collects the timings, node names and sheet summaries that go into the job's summary and provenance.
    private func facts(of job: JobID, _ run: RunID, _ assembly: Assembly) throws -> RunFacts {
        let timings = assembly.executions.map {
            ($0.index, RunFacts.TaskTiming(node: "\($1.node)", seconds: $1.took.seconds))
        }
        var facts = RunFacts(tag: job.tag(of: run), makers: Dictionary(uniqueKeysWithValues: timings))
        if let work = registry[job] {
            let now = resources.clock.now
            let planning = work.phases.total(of: .planning, at: now)
            facts.planningSeconds = planning.inSeconds
            facts.started -= now - work.since - planning
            facts.rendered -= work.phases.total(of: .assembling, at: now)
        }
        let outline = resources.scenes.cluster()
        facts.slots = outline?.slots ?? resources.limits.threads
        for provider in try contents.plan(assembly.plan, of: job).content.allProviders.map(
            NodeID.init(short:))
        {
            facts.nodeNames["\(provider)"] = outline?.names[provider] ?? "\(provider)"
        }
        facts.sheets = try queryReplicas(assembly.sheets) { [self] sheet, outputs, replicas in
            let manifest = Result {
                try resources.outputs.uncheckedManifest(outputs.hash)
                    ?? peerOutputs.manifest(outputs, from: replicas)
            }
            // An incomplete sheet is not recomputed in this run, so its replica nodes may be gone.
            var summary = try (sheet.isComplete ? manifest.get() : try? manifest.get())?.decodedSummary()
            // There may be one warning for each scene of the whole job, and the total does not use them.
            summary?.warnings = []
            return summary
        }.compactMap(\.self)
        return facts
    }

    private func write(
        _ assembly: Assembly, _ facts: RunFacts, into work: String,
        by writer: (AssemblyWork.Kind) throws -> AssemblyWork.Written
    ) throws -> OutputManifest {
        let failures = Dictionary(
            uniqueKeysWithValues: assembly.failures.map {
                ($0.index, $1.isEmpty ? "the task failed" : $1.text)
            })
        let records = try queryReplicas(assembly.partitions) { [self] partition, outputs, replicas in
            guard
                let bytes = try peerOutputs.smallOutput(
                    PartitionRecord.fileName, outputs, resources.outputs, replicas)
            else {
                cluster.requestReplicaCheck(partition.id)
                throw RuntimeError("cannot read the record of \(partition.title)")
            }
            return (
                outputs: "\(outputs.hash)",
                record: try JSONDecoder().decode(PartitionRecord.self, from: Data(bytes))
            )
        }
        let written = try writer(.outputs(records: records.map(\.record), failures: failures, facts))
        guard var summary = written.summary else { throw RuntimeError("the assembly gave no summary") }
        summary.output = ""
        (summary.failures, summary.warnings) = (
            summary.failures.map(\.withoutSecrets), summary.warnings.map(\.withoutSecrets)
        )
        var manifest = OutputManifest(
            files: written.files, summary: String(decoding: try JSONEncoder().encode(summary), as: UTF8.self))
        guard !records.isEmpty else { return manifest }
        manifest.partitions = records.reduce(into: [:]) { partitionOfFile, partition in
            for file in partition.record.files { partitionOfFile[file.name] = partition.outputs }
        }
        let list = try PartialFile("\(work)/\(OutputManifest.partitionList)")
        try JSONEncoder().encode(records.map(\.outputs)).withUnsafeBytes(list.take)
        manifest.files.append(
            WrittenFile(
                name: OutputManifest.partitionList, bytes: list.length, digest: "\(try list.finish())"))
        return manifest
    }

    /// Asks the replica nodes of several sheets or partitions at a time, and returns the answers in their
    /// order.
    private func queryReplicas<Answer: Sendable>(
        _ children: [JobHeader],
        _ query: @escaping @Sendable (JobHeader, _ outputs: Digest, _ replicas: [NodeID]) throws -> Answer
    ) throws -> [Answer] {
        guard !children.isEmpty else { return [] }
        let threads = TransferQueue("child job downloads", atOnce: min(8, children.count))
        defer { threads.close() }
        let futures = children.compactMap { child -> BlockingFuture<Answer>? in
            guard let outputs = child.state.outcome.outputs else { return nil }
            let future = BlockingFuture<Answer>()
            let replicas = child.outputReplicas.filter { $0 != resources.localID }
            threads.add { future.resolve(Result { try query(child, outputs, replicas) }) }
            return future
        }
        return try futures.map { try $0.wait() }
    }
}
