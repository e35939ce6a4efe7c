import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Synchronization
import Threads
import Wire

// What moves between nodes, and what the coordinator makes of it.

extension JobShell {
    /// Copies a blob from one of the nodes into our store, and checks it against the digest.
    func pull(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let key = key(of: result.task, plan, job) else {
            return unreachable(result, job, plan, nodes)
        }
        if let entry = parts.store.find(key), Digest(entry.digest) == result.digest, let first = nodes.first {
            return answer(.pulled(job, plan: plan, result, from: first, .held))
        }
        guard !nodes.isEmpty else { return }
        let isFirst = copies.begin(key) { [self] in transfers.add { self.pull(result, job, plan, nodes) } }
        guard isFirst else { return }
        defer { copies.end(key) }
        // Several nodes may each send a part. When that is not the blob, each is asked for all of it.
        var sources = [nodes]
        while !sources.isEmpty {
            var givers: [NodeID] = []
            do {
                let next = sources.removeFirst()
                let entry = try parts.store.put(key, digest: result.digest.hash) { take in
                    givers = try parts.peers.copy(
                        .blob(key: Digest(key)), from: next, limit: 1 << 30, take: take)
                }
                if entry == nil, givers.count > 1 {
                    sources = givers.map { [$0] }
                    continue
                }
                let giver = givers.first ?? next[0]
                guard entry != nil else {
                    return answer(.pulled(job, plan: plan, result, from: giver, .mismatch))
                }
                pinAtWork(job, plan)
                parts.store.unpin(key)
                if isDeleted(job) { parts.store.removeUnused([key]) }
                return answer(.pulled(job, plan: plan, result, from: giver, .held))
            } catch is BulkFailure {
                continue
            } catch {
                // Whoever coordinates next copies it.
                parts.room.lost("\(error)")
                return unreachable(result, job, plan, nodes)
            }
        }
        unreachable(result, job, plan, nodes)
    }

    private func unreachable(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let first = nodes.first else { return }
        answer(.pulled(job, plan: plan, result, from: first, .unreachable))
    }

    /// Lays the blobs into outputs and publishes them on this node.
    func assemble(
        _ job: JobID, _ run: RunID, _ plan: Digest, _ missing: TaskSet, _ makers: [TaskID: Maker],
        _ signal: StopSignal
    ) {
        guard !signal.isSet else { return parts.logger.info("job \(job) ended before its assembly") }
        closeTasks(of: job)
        let work = parts.outputs.workFolder()
        do {
            try parts.outputs.checkIsThere()
            let known = try contents.plan(plan, of: job)
            if let owner = parts.owner {
                return owner.finish(known.content.job(reading: try parts.scenes.opener(of: known)))
            }
            let holes = missing.tasks.map { ($0.index, "the task was cancelled") }
            let made = makers.map { task, maker in
                (task.index, JobAssembler.Maker(node: "\(maker.node)", seconds: maker.took.seconds))
            }
            let files = try JobAssembler(job: known.engine, store: parts.store, limits: parts.limits).run(
                into: work, givenUp: Dictionary(uniqueKeysWithValues: holes),
                makers: Dictionary(uniqueKeysWithValues: made), stop: { signal.isSet })
            let digest = try parts.outputs.publish(files, of: job, from: work)
            if isDeleted(job) { removeOutputs(of: job) }
            answer(.assembled(job, run, outputs: Digest(digest)))
        } catch let lost as MissingBlobs {
            for task in lost.tasks { answer(.lostBlob(job, plan: plan, TaskID(task))) }
            answer(.assemblyFailed(job, run, reason: "\(lost)"))
        } catch is JobCancelled {
            parts.logger.info("assembly of job \(job) was cancelled")
        } catch {
            // The job waits for room, here or elsewhere, and fails of nothing else.
            noteRoom(after: error)
            answer(.assemblyFailed(job, run, reason: "\(error)"))
        }
        remove(work)
    }

    /// Outputs could not be written: perhaps because their disk is full, or gone.
    private func noteRoom(after error: any Error) {
        let isThere = OutputStore.isThere(parts.outputs.folder)
        if !isThere || !RoomWatch.isEnough(parts.outputs.folder) {
            parts.room.lost("\(error)", isFull: isThere)
        }
    }

    /// Copies outputs and their manifest from the node that assembled them, and tells the protocol.
    func copyOutputs(_ digest: Digest, _ job: JobID, from node: NodeID) {
        // A copy that failed is asked for again by the coordinator, or of another node.
        storeOutputs(digest, job, from: node) { [self] in
            guard $0 else { return }
            histories.withLock { $0 }?.gather(job, from: [node], isNew: true)
            answer(.outputsStored(job, outputs: digest))
        }
    }

    /// - Parameter done: told whether the outputs are on this node's disk now.
    private func storeOutputs(
        _ digest: Digest, _ job: JobID, from node: NodeID, done: @escaping @Sendable (Bool) -> Void
    ) {
        guard !isDeleted(job) else { return done(false) }
        if (try? parts.outputs.take(digest.hash, for: job)) == true {
            return done(true)
        }
        let isFirst = copies.begin(digest.hash) { [self] in
            transfers.add { self.storeOutputs(digest, job, from: node, done: done) }
        }
        guard isFirst else { return }
        defer { copies.end(digest.hash) }
        let work = copies.takeBegun(digest.hash) ?? parts.outputs.workFolder()
        do {
            let text = try parts.peers.bytes(.manifest(digest), from: node, limit: 16 << 20)
            let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
            guard manifest.isSound, manifest.digest == digest.hash else {
                throw RuntimeError("node \(node) sent a different manifest from the one requested")
            }
            try self.parts.outputs.checkIsThere()
            try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
            // Under names of their content: provenance.json differs from one assembly to the next.
            let parts = manifest.files.enumerated().map { "\(work)/.\($0)-\($1.digest)" }
            for (file, path) in zip(manifest.files, parts) { try copy(file, from: node, to: path) }
            for (file, path) in zip(manifest.files, parts) {
                try FileManager.default.moveItem(atPath: path, toPath: "\(work)/\(file.name)")
            }
            _ = try self.parts.outputs.publish(manifest.files, of: job, from: work)
            if isDeleted(job) { removeOutputs(of: job) }
            remove(work)
            done(true)
        } catch {
            parts.logger.warning("cannot copy the outputs of job \(job) from node \(node): \(error)")
            if !OutputStore.isThere(parts.outputs.folder) { noteRoom(after: error) }
            if error is DamagedOutput { suspect.withLock { $0 }(job) }
            if error is BulkFailure { keep(work, of: digest.hash) } else { remove(work) }
            done(false)
        }
    }

    /// What came of outputs is there when their copy is begun anew, from whichever node, and removed when
    /// that does not happen within ten minutes.
    private func keep(_ work: String, of outputs: ContentHash) {
        copies.keep(work, of: outputs)
        DispatchQueue.global().asyncAfter(deadline: .now() + 600) { [weak self] in
            if let self, let folder = copies.takeBegun(outputs) { remove(folder) }
        }
    }

    /// Copies what is missing of an output file.
    func copy(_ file: JobAssembler.File, from node: NodeID, to path: String) throws {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw RuntimeError("output \(file.name) has no digest")
        }
        let part = try PartialFile(path, bypassingCache: true)
        if part.length < file.bytes {
            let output = BulkRequest.output(Digest(hash))
            try parts.peers.copy(
                part.length > 0 ? .rest(of: output, from: part.length) : output, from: [node],
                limit: file.bytes, take: part.take)
        }
        guard try part.finish() == hash else {
            throw DamagedOutput(
                description: "output \(file.name) from node \(node) does not match its digest")
        }
    }

    func remove(_ folder: String) {
        guard FileManager.default.fileExists(atPath: folder) else { return }
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            parts.logger.warning("cannot remove \(folder): \(error.localizedDescription)")
        }
    }
}

/// An output that came whole, and is not what its name says.
struct DamagedOutput: Error, CustomStringConvertible {
    let description: String
}
