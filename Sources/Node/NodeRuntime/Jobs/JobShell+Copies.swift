import Blobs
import Cluster
import Engine
import Foundation
import Logging
import Synchronization
import Threads
import Wire

// Copies of blobs and outputs from other nodes.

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
        let isFirst = copies.begin(key) { [self] in
            resultTransfers.add { self.pull(result, job, plan, nodes) }
        }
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
                        .result(key: Digest(key)), from: next, limit: 1 << 30, take: take)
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

    /// Outputs could not be written: perhaps because their disk is full, or gone.
    func noteRoom(after error: any Error) {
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
            TaskHold.wait(in: "replica")
            // Under names of their content: provenance.json differs from one assembly to the next.
            let parts = manifest.ownFiles.enumerated().map { "\(work)/.\($0)-\($1.digest)" }
            for (file, path) in zip(manifest.ownFiles, parts) { try copy(file, from: node, to: path) }
            for (file, path) in zip(manifest.ownFiles, parts) {
                try FileManager.default.moveItem(atPath: path, toPath: "\(work)/\(file.name)")
            }
            _ = try self.parts.outputs.publish(manifest, of: job, from: work)
            if isDeleted(job) { removeOutputs(of: job) }
            remove(work)
            done(true)
        } catch {
            parts.logger.warning("cannot copy the outputs of job \(job) from node \(node): \(error)")
            noteRoom(after: error)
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
    func copy(_ file: WrittenFile, from node: NodeID, to path: String) throws {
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
