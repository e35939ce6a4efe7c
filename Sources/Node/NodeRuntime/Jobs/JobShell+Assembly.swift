import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Mosaic
import Raster
import Synchronization
import Threads
import Wire

// Writes a job's outputs on its coordinator, and a partition's files on its home node.

extension JobShell {
    /// Writes the job's own outputs and publishes them on this node.
    func assemble(_ job: JobID, _ run: RunID, _ assembly: Assembly, _ signal: StopSignal) {
        guard !signal.isSet else { return parts.logger.info("job \(job) ended before its assembly") }
        closeTasks(of: job)
        let work = parts.outputs.workFolder()
        defer { remove(work) }
        do {
            try parts.outputs.checkIsThere()
            let known = try contents.plan(assembly.plan, of: job)
            if let owner = parts.owner {
                return owner.finish(known.content.job(reading: try parts.scenes.opener(of: known)))
            }
            let manifest = try observed(job, run) {
                try write(assembly, facts(of: job, run, assembly), into: work) {
                    try write($0, of: known, into: work, isolated: assembly.isIsolated, signal)
                }
            }
            TaskHold.wait(in: "outputs")
            let digest = try parts.outputs.publish(manifest, of: job, from: work)
            if isDeleted(job) { removeOutputs(of: job) }
            answer(
                .assembled(
                    job, run, outputs: Digest(digest), bytes: manifest.ownFiles.reduce(0) { $0 + $1.bytes }))
        } catch let lost as MissingBlobs {
            for task in lost.tasks { answer(.lostBlob(job, plan: assembly.plan, TaskID(task))) }
            answer(.assemblyFailed(job, run, reason: "\(lost)"))
        } catch let death as ChildDeath where death.isCrash {
            report(death, while: "writing the files") { .childDied(job, run, reason: $0) }
        } catch _ where signal.isSet {
            parts.logger.info("assembly of job \(job) was cancelled")
        } catch {
            // The job waits for room, here or elsewhere, and fails of nothing else.
            noteRoom(after: error)
            answer(.assemblyFailed(job, run, reason: "\(error)"))
        }
    }

    /// Writes the files of a partition and publishes them on this node.
    func assemble(_ order: PartitionOrder, as origin: SheetOrigin, _ signal: StopSignal) {
        let work = parts.outputs.workFolder()
        defer { remove(work) }
        let sources = ResultSources(order, besides: parts.own, peers: parts.peers)
        do {
            guard !signal.isSet else { throw JobCancelled() }
            try parts.outputs.checkIsThere()
            let known = try contents.plan(order.plan, of: origin.whole, from: parts.scenes.members())
            let partitions = OutputPartition.all(of: known.engine)
            guard partitions.count == order.count, order.missing.upper <= known.engine.keys.count else {
                throw RuntimeError("the plan of job \(origin.whole) has no such partition")
            }
            let manifest = OutputManifest(
                files: try write(
                    .partition(index: order.number - 1, givenUp: order.missing.tasks.map(\.index)), of: known,
                    into: work, isolated: order.isIsolated, signal, from: sources
                ).files)
            let outputs = Digest(manifest.digest)
            try parts.outputs.publish(manifest, of: origin.partitionID(outputs: outputs), from: work)
            answer(.partitionAssembled(origin, outputs: outputs))
        } catch let death as ChildDeath where death.isCrash {
            report(death, while: "writing the files") {
                var failure = PartitionFailure(reason: $0)
                failure.isFatal = true
                return .partitionFailed(origin, failure)
            }
        } catch let missing as MissingBlobs {
            answer(.partitionFailed(origin, sources.failure(missing)))
        } catch {
            if !signal.isSet {
                parts.logger.warning(
                    "cannot assemble partition \(order.number) of job \(origin.whole): \(error)")
                noteRoom(after: error)
            }
            answer(.partitionFailed(origin, PartitionFailure(reason: "\(error)")))
        }
    }

    private func write(
        _ kind: AssemblyWork.Kind, of known: JobContents.Known, into folder: String, isolated: Bool,
        _ signal: StopSignal, from sources: ResultSources? = nil
    ) throws -> AssemblyWork.Written {
        let work = AssemblyWork(kind: kind, folder: folder, limits: parts.limits)
        let stop = { @Sendable in signal.isSet }
        let read: RemoteResults.Read = { task, range, buffer in
            guard let sources else { throw MissingBlobs(tasks: [task]) }
            try sources.read(range, of: TaskID(task), key: known.engine.keys[task], into: &buffer)
        }
        return try MemoryAccount.run(.assembly, isStopped: stop) {
            guard isolated else {
                return try work.run(
                    known.engine, store: parts.store, stop: stop,
                    source: { sources?.source(of: TaskID($0)) ?? 0 }, read: read)
            }
            parts.logger.warning(
                "writing files in a separate process, because two nodes died while writing them")
            return try parts.isolation.assemble(
                work, content: contents.bytes(known.plan.digest) ?? [], read: read, isStopped: stop)
        }
    }

    private func facts(of job: JobID, _ run: RunID, _ assembly: Assembly) throws -> RunFacts {
        let makers = assembly.makers.map {
            ($0.index, RunFacts.Maker(node: "\($1.node)", seconds: $1.took.seconds))
        }
        var facts = RunFacts(tag: job.tag(of: run), makers: Dictionary(uniqueKeysWithValues: makers))
        if let work = state.withLock({ $0[job] }) {
            facts.planningSeconds = work.phases[.planning].inSeconds
            facts.started -= .seconds((MonotonicClock().now - work.since).seconds - facts.planningSeconds)
            facts.rendered -= work.phases[.assembling]
        }
        let cluster = parts.scenes.cluster()
        facts.slots = cluster?.slots ?? parts.limits.threads
        for owner in try contents.plan(assembly.plan, of: job).content.allOwners.map(NodeID.init(short:)) {
            facts.nodeNames["\(owner)"] = cluster?.names[owner] ?? "\(owner)"
        }
        facts.sheets = try ask(assembly.sheets) { [self] sheet, outputs, holders in
            let manifest = Result {
                try parts.outputs.listed(outputs.hash) ?? self.manifest(outputs, from: holders)
            }
            // A sheet with gaps is not made again in this run, so its holders may be gone.
            return try (sheet.isComplete ? manifest.get() : try? manifest.get())?.decodedSummary()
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
        let records = try ask(assembly.partitions) { [self] partition, outputs, holders in
            guard let bytes = try smallOutput(PartitionRecord.fileName, outputs, parts.outputs, holders)
            else {
                suspect.withLock { $0 }(partition.id)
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
        manifest.partitions = records.reduce(into: [:]) { places, own in
            for file in own.record.files { places[file.name] = own.outputs }
        }
        let list = try PartialFile("\(work)/\(OutputManifest.partitionList)")
        try JSONEncoder().encode(records.map(\.outputs)).withUnsafeBytes(list.take)
        manifest.files.append(
            WrittenFile(
                name: OutputManifest.partitionList, bytes: list.length, digest: "\(try list.finish())"))
        return manifest
    }

    /// Asks the holders of several sheets or partitions at a time, and returns the answers in their order.
    private func ask<Answer: Sendable>(
        _ children: [JobHeader],
        _ question: @escaping @Sendable (JobHeader, _ outputs: Digest, _ holders: [NodeID]) throws -> Answer
    ) throws -> [Answer] {
        guard !children.isEmpty else { return [] }
        let threads = TransferQueue(atOnce: min(8, children.count))
        defer { threads.close() }
        let answers = children.compactMap { child -> Awaited<Answer>? in
            guard let outputs = child.state.manifest.outputs else { return nil }
            let (answer, holders) = (Awaited<Answer>(), child.outputHolders.filter { $0 != parts.own })
            threads.add { answer.give(Result { try question(child, outputs, holders) }) }
            return answer
        }
        return try answers.map { try $0.wait() }
    }
}
