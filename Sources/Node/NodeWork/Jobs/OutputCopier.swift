import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Threads
import Transfers
import Wire

/// Makes this node a replica node of finished jobs: it copies their outputs, requests, plans and histories
/// (Replicas.md, Outputs).
final class OutputCopier: Sendable {
    private let resources: NodeResources
    private let registry: JobRegistry
    private let contents: JobContents
    private let histories: JobHistories
    private let eraser: JobEraser
    private let cluster: ClusterCalls
    private let transfers: TransferQueue
    private let post: @Sendable (JobEvent) -> Void
    private let copies = ActiveDownloads()

    init(
        resources: NodeResources, registry: JobRegistry, contents: JobContents, histories: JobHistories,
        eraser: JobEraser, cluster: ClusterCalls, transfers: TransferQueue,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.registry = registry
        self.contents = contents
        self.histories = histories
        self.eraser = eraser
        self.cluster = cluster
        self.transfers = transfers
        self.post = post
    }

    /// Starts to copy outputs from the first of the nodes that can send them.
    func replicate(_ digest: Digest, _ job: JobID, from nodes: [NodeID], for asker: NodeID) {
        transfers.add { self.copyOutputs(digest, job, from: nodes, for: asker) }
    }

    /// Stores the request and the plan in the journal, and also beside the outputs if those are local.
    /// Blocks.
    func keepContents(of header: JobHeader, from nodes: [NodeID]) {
        guard let files = header.files else { return }
        let missing = files.contents.filter { digest in
            do {
                try fetch(digest, of: header.id, from: nodes)
                return false
            } catch {
                if !(error is ContentAbsent), !resources.disks.noteJournalFailure(error) {
                    resources.logger.error("\(error)")
                }
                return true
            }
        }
        if let outputs = files.outputs, resources.outputs.manifestBytes(outputs.hash) != nil {
            do {
                try resources.outputs.records.keep(header) { try contents.bytes($0) }
            } catch {
                resources.logger.warning(
                    "cannot keep the plan of job \(header.id) with its mosaic: \(error)")
            }
        }
        let historyNodes = header.outputReplicas + [header.term.node] + header.termState.recordReplicas
        histories.gather(header.id, from: nodes.filter(historyNodes.contains), isNew: false)
        if registry.isDeleted(header.id) { eraser.removeOutputs(of: header.id) }
        post(.contentsKept(header.id, files, missing: missing))
    }

    private func fetch(_ digest: Digest, of job: JobID, from nodes: [NodeID]) throws {
        guard !registry.isDeleted(job), try !resources.journal.hasContent(digest.bytes) else { return }
        if let bytes = resources.outputs.records.content(digest, of: job) {
            _ = try contents.keep(bytes, of: job)
        } else {
            _ = try contents.bytes(digest, of: job, from: nodes)
        }
    }

    /// Copies outputs and their manifest from the first node that can send them, and tells the protocol.
    private func copyOutputs(_ digest: Digest, _ job: JobID, from nodes: [NodeID], for asker: NodeID) {
        guard !registry.isDeleted(job) else { return }
        let isOnlyDownload = copies.begin(digest.hash) { [self] in
            replicate(digest, job, from: nodes, for: asker)
        }
        guard isOnlyDownload else { return }
        defer { copies.end(digest.hash) }
        var isResumable = false
        for node in nodes {
            do {
                if try !resources.outputs.addReferenceIfStored(digest.hash, for: job) {
                    try storeOutputs(digest, job, from: node, isResumable: &isResumable)
                }
                histories.gather(job, from: [node], isNew: true)
                return post(.outputsStored(job, outputs: digest))
            } catch {
                resources.logger.warning(
                    "cannot copy the outputs of job \(job) from node \(node): \(error)")
                if error is DamagedOutput { cluster.requestReplicaCheck(job) }
                if !(error is BulkFailure), resources.disks.noteFailure(error, in: .mosaics) { break }
            }
        }
        // A transfer that broke after some progress continues when the request is repeated.
        if !isResumable { post(.outputsNotStored(job, outputs: digest, asker: asker)) }
    }

    private func storeOutputs(_ digest: Digest, _ job: JobID, from node: NodeID, isResumable: inout Bool)
        throws
    {
        let workFolder = copies.takeInterrupted(digest.hash) ?? resources.outputs.workFolder()
        let bytesBefore = DiskSurvey.bytes(below: workFolder)
        do {
            let text = try resources.peers.bytes(.manifest(digest), from: node, limit: 16 << 20)
            let manifest = try JSONDecoder().decode(OutputManifest.self, from: Data(text))
            guard manifest.isValid, manifest.digest == digest.hash else {
                throw RuntimeError("node \(node) sent a different manifest from the one requested")
            }
            try resources.outputs.checkIsThere()
            try FileManager.default.createDirectory(atPath: workFolder, withIntermediateDirectories: true)
            TaskHold.wait(in: "replica")
            let files = manifest.distinctStoredFiles
            // The temporary names include digests, because provenance.json differs between assemblies.
            let partialPaths = files.enumerated().map { "\(workFolder)/.\($0)-\($1.digest)" }
            for (file, path) in zip(files, partialPaths) {
                try PeerOutputs(peers: resources.peers).copy(file, from: node, to: path)
            }
            for (file, path) in zip(files, partialPaths) {
                try FileManager.default.moveItem(atPath: path, toPath: "\(workFolder)/\(file.name)")
            }
            try resources.outputs.publish(manifest, of: job, from: workFolder)
            if registry.isDeleted(job) { eraser.removeOutputs(of: job) }
            resources.removeWorkFolder(workFolder)
        } catch let failure as BulkFailure {
            isResumable = isResumable || DiskSurvey.bytes(below: workFolder) > bytesBefore
            keepInterrupted(workFolder, of: digest.hash)
            throw failure
        } catch {
            isResumable = false
            resources.removeWorkFolder(workFolder)
            throw error
        }
    }

    /// Keeps an interrupted download for ten minutes, so that it can be resumed from any node.
    private func keepInterrupted(_ workFolder: String, of outputs: ContentHash) {
        copies.keep(workFolder, of: outputs)
        resources.clock.after(.seconds(600)) { [weak self] in
            if let self, let folder = copies.takeInterrupted(outputs) { resources.removeWorkFolder(folder) }
        }
    }
}
