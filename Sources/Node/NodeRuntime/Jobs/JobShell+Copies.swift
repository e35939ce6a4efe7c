import Blobs
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeState
import Synchronization
import Threads
import Transfers
import Wire

/// Downloads task results (blobs) and replicas of outputs from other nodes.
extension JobShell {
    /// Copies a blob from one of the nodes into our store, and checks it against the digest.
    func pull(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let key = key(of: result.task, plan, job) else {
            return reportUnreachable(result, job, plan, nodes)
        }
        if let entry = dependencies.store.find(key), Digest(entry.digest) == result.digest,
            let first = nodes.first
        {
            return postEvent(.pulled(job, plan: plan, result, from: first, .held))
        }
        guard !nodes.isEmpty else { return }
        let isOnlyDownload = copies.begin(key) { [self] in
            resultTransfers.add { self.pull(result, job, plan, nodes) }
        }
        guard isOnlyDownload else { return }
        defer { copies.end(key) }
        // Several nodes may each send a part. On a digest mismatch, each is asked for the whole blob.
        var sources = [nodes]
        while !sources.isEmpty {
            var senders: [NodeID] = []
            do {
                let next = sources.removeFirst()
                let entry = try dependencies.store.put(key, digest: result.digest.hash) { take in
                    senders = try dependencies.peers.copy(
                        .result(key: Digest(key)), from: next, limit: 1 << 30, take: take)
                }
                if entry == nil, senders.count > 1 {
                    sources = senders.map { [$0] }
                    continue
                }
                let sender = senders.first ?? next[0]
                guard entry != nil else {
                    return postEvent(.pulled(job, plan: plan, result, from: sender, .mismatch))
                }
                pinIfRunning(job, plan)
                dependencies.store.unpin(key)
                if isDeleted(job) { dependencies.store.removeUnused([key]) }
                return postEvent(.pulled(job, plan: plan, result, from: sender, .held))
            } catch is BulkFailure {
                continue
            } catch {
                // The next coordinator downloads the result instead.
                dependencies.disks.noteCacheFailure("\(error)")
                return reportUnreachable(result, job, plan, nodes)
            }
        }
        reportUnreachable(result, job, plan, nodes)
    }

    private func reportUnreachable(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let first = nodes.first else { return }
        postEvent(.pulled(job, plan: plan, result, from: first, .unreachable))
    }

    /// Copies outputs and their manifest from the first node that can send them, and tells the protocol.
    func copyOutputs(_ digest: Digest, _ job: JobID, from nodes: [NodeID], for asker: NodeID) {
        guard !isDeleted(job) else { return }
        let isOnlyDownload = copies.begin(digest.hash) { [self] in
            transfers.add { self.copyOutputs(digest, job, from: nodes, for: asker) }
        }
        guard isOnlyDownload else { return }
        defer { copies.end(digest.hash) }
        var isResumable = false
        for node in nodes {
            do {
                if try !dependencies.outputs.addReferenceIfStored(digest.hash, for: job) {
                    try storeOutputs(digest, job, from: node, isResumable: &isResumable)
                }
                histories.withLock { $0 }?.gather(job, from: [node], isNew: true)
                return postEvent(.outputsStored(job, outputs: digest))
            } catch {
                dependencies.logger.warning(
                    "cannot copy the outputs of job \(job) from node \(node): \(error)")
                if error is DamagedOutput { requestReplicaCheck.withLock { $0 }(job) }
                if !(error is BulkFailure), dependencies.disks.noteFailure(error, in: .mosaics) { break }
            }
        }
        // A transfer that broke after some progress continues when the request is repeated.
        if !isResumable { postEvent(.outputsNotStored(job, outputs: digest, asker: asker)) }
    }

    private func storeOutputs(_ digest: Digest, _ job: JobID, from node: NodeID, isResumable: inout Bool)
        throws
    {
        let workFolder = copies.takeInterrupted(digest.hash) ?? dependencies.outputs.workFolder()
        let bytesBefore = DiskSurvey.bytes(below: workFolder)
        do {
            let text = try dependencies.peers.bytes(.manifest(digest), from: node, limit: 16 << 20)
            let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
            guard manifest.isValid, manifest.digest == digest.hash else {
                throw RuntimeError("node \(node) sent a different manifest from the one requested")
            }
            try dependencies.outputs.checkIsThere()
            try FileManager.default.createDirectory(atPath: workFolder, withIntermediateDirectories: true)
            TaskHold.wait(in: "replica")
            // The temporary names include digests, because provenance.json differs between assemblies.
            let partialPaths = manifest.storedFiles.enumerated().map { "\(workFolder)/.\($0)-\($1.digest)" }
            for (file, path) in zip(manifest.storedFiles, partialPaths) {
                try copy(file, from: node, to: path)
            }
            for (file, path) in zip(manifest.storedFiles, partialPaths) {
                try FileManager.default.moveItem(atPath: path, toPath: "\(workFolder)/\(file.name)")
            }
            try dependencies.outputs.publish(manifest, of: job, from: workFolder)
            if isDeleted(job) { removeOutputs(of: job) }
            remove(workFolder)
        } catch let failure as BulkFailure {
            isResumable = isResumable || DiskSurvey.bytes(below: workFolder) > bytesBefore
            keepInterrupted(workFolder, of: digest.hash)
            throw failure
        } catch {
            isResumable = false
            remove(workFolder)
            throw error
        }
    }

    /// Keeps an interrupted download for ten minutes, so that it can be resumed from any node.
    private func keepInterrupted(_ workFolder: String, of outputs: ContentHash) {
        copies.keep(workFolder, of: outputs)
        DispatchQueue.global().asyncAfter(deadline: .now() + 600) { [weak self] in
            if let self, let folder = copies.takeInterrupted(outputs) { remove(folder) }
        }
    }

    /// Copies what is missing of an output file.
    func copy(_ file: WrittenFile, from node: NodeID, to path: String) throws {
        guard let hash = ContentHash(hexadecimal: file.digest) else {
            throw RuntimeError("output \(file.name) has no checksum")
        }
        let part = try PartialFile(path, bypassingCache: true)
        if part.length < file.bytes {
            let output = BulkRequest.output(Digest(hash))
            try dependencies.peers.copy(
                part.length > 0 ? .rest(of: output, from: part.length) : output, from: [node],
                limit: file.bytes, take: part.take)
        }
        guard try part.finish() == hash else {
            throw DamagedOutput(
                description: "output \(file.name) from node \(node) does not match its checksum")
        }
    }

    func remove(_ folder: String) {
        guard FileManager.default.fileExists(atPath: folder) else { return }
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            dependencies.logger.warning("cannot remove \(folder): \(error.localizedDescription)")
        }
    }
}

/// An error which says that a downloaded output does not match its digest.
struct DamagedOutput: Error, CustomStringConvertible {
    let description: String
}
