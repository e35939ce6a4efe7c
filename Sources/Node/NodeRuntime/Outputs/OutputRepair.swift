import API
import Blobs
import Cluster
import Engine
import Foundation
import Logging
import NodeDisk
import NodeState
import NodeWork
import Platform
import Threads

/// Verifies the local replica of a job's outputs, and replaces damaged files from other replicas or by
/// recomputing them. A replacement must match the published digest, so the mosaic never changes.
struct OutputRepair {
    let resources: NodeResources
    let registry: JobRegistry
    let contents: JobContents
    let post: @Sendable (JobEvent) -> Void
    let header: JobHeader
    let outputs: Digest

    private var peerOutputs: PeerOutputs { PeerOutputs(peers: resources.peers) }
    private var store: OutputStore { resources.outputs }
    private var replicas: [NodeID] { header.outputReplicas.filter { $0 != resources.localID } }

    /// Blocks until the check and any repair are done. `pace` gets the size of each chunk read.
    func run(pace: (Int) throws -> Void) -> CheckedCopy {
        let node = "\(resources.localID)"
        let localManifest = store.uncheckedManifest(outputs.hash)
        // If no replica node supplies the manifest, it is rebuilt from the tasks.
        let manifest = localManifest ?? (try? peerOutputs.manifest(outputs, from: replicas))
        let damaged: [WrittenFile]
        do {
            damaged = try manifest.map { try store.damagedFiles(of: $0, pace: pace) } ?? []
            try store.checkIsThere()
        } catch { return CheckedCopy(node: node, .unchecked, reason: "\(error)") }
        if localManifest != nil, damaged.isEmpty { return CheckedCopy(node: node, .whole) }
        guard store.uncheckedManifest(outputs.hash) == localManifest,
            store.hasReference(header.id, outputs.hash),
            !registry.isDeleted(header.id)
        else { return CheckedCopy(node: node, .unchecked, reason: "it was replaced or deleted meanwhile") }
        // A disk that fails every read has not lost its files, and may recover.
        guard resources.disks.disks.mosaics.keepsData else {
            return CheckedCopy(
                node: node, .unchecked,
                reason: "its folder of mosaics is \(resources.disks.disks.mosaics)")
        }
        store.quarantine(damaged)
        let names = damaged.map(\.name) + (localManifest == nil ? ["manifest"] : [])
        let metadata: Logger.Metadata = ["job": "\(header.id)", "files": "\(names.joined(separator: ","))"]
        resources.logger.warning(
            "this node's replica of a mosaic is damaged; check its disk", metadata: metadata)
        do {
            try replace(damaged, in: manifest)
            try checkReadable()
            resources.logger.notice("repaired this node's replica of a mosaic", metadata: metadata)
            post(.outputsStored(header.id, outputs: outputs))
            return CheckedCopy(node: node, .repaired, files: names)
        } catch {
            guard !registry.isClosing.isSet else {
                return CheckedCopy(node: node, .unchecked, reason: "the node is stopping")
            }
            resources.logger.error(
                "cannot repair this node's replica of a mosaic: \(error)", metadata: metadata)
            post(.outputsLost(header.id, outputs: outputs))
            return CheckedCopy(node: node, .damaged, files: names, reason: "\(error)")
        }
    }

    /// Reads the repaired files, because a disk that fails every read would otherwise be repaired for ever.
    private func checkReadable() throws {
        guard let manifest = store.uncheckedManifest(outputs.hash),
            try store.damagedFiles(of: manifest).isEmpty
        else {
            let error = RuntimeError(
                "cannot read back the files in \(store.folder): \(String(cString: strerror(EIO)))")
            resources.disks.noteFailure(error, in: .mosaics)
            throw error
        }
    }

    private func replace(_ damaged: [WrittenFile], in manifest: OutputManifest?) throws {
        let work = store.workFolder()
        defer { resources.removeWorkFolder(work) }
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        let copied = damaged.filter { copy($0, into: work) }
        if let manifest { try store.replace(copied, in: manifest, of: header.id, from: work) }
        guard manifest == nil || copied.count < damaged.count else { return }
        let rendered = try render(into: work + "/made")
        // An intact provenance.json is kept, because the new one does not say which nodes computed the tasks.
        let wanted = damaged.filter { !copied.contains($0) }.map(\.name)
        let fresh = rendered.files.filter { manifest == nil || wanted.contains($0.name) }
        var repaired = manifest ?? OutputManifest(files: [])
        repaired.files = repaired.files.filter { !wanted.contains($0.name) } + fresh
        guard repaired.digest == outputs.hash else {
            throw RuntimeError(
                "no other node has an intact replica, and recomputing the job's tasks gives different files")
        }
        try store.replace(fresh, in: repaired, of: header.id, from: work + "/made")
    }

    /// Returns whether the intact chunks of all replicas give the file. Any error just leads to
    /// recomputation.
    private func copy(_ file: WrittenFile, into work: String) -> Bool {
        let path = "\(work)/\(file.name)"
        // A node of release 0.7.0 sends damaged chunks too, so each node is then tried alone.
        return (try? patch(file, to: path)) == true
            || replicas.contains { node in
                unlink(path)
                return (try? peerOutputs.copy(file, from: node, to: path)) != nil
            }
    }

    private func patch(_ file: WrittenFile, to path: String) throws -> Bool {
        guard let hash = ContentHash(hexadecimal: file.digest) else { return false }
        let copy = try PartialFile(path)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 4 << 20, alignment: 64)
        defer { buffer.deallocate() }
        while copy.length < file.bytes {
            let piece = UnsafeMutableRawBufferPointer(rebasing: buffer.prefix(file.bytes - copy.length))
            try peerOutputs.read(into: piece, at: copy.length, of: hash, in: store, replicas: replicas)
            try copy.take(UnsafeRawBufferPointer(piece))
        }
        return try copy.finish() == hash
    }

    /// Makes all outputs again, from the results in the store and by rendering the others.
    private func render(into folder: String) throws -> OutputManifest {
        guard let plan = header.termState.plan,
            header.termState.fingerprint == Digest(of: Array(resources.fingerprint.utf8))
        else {
            throw RuntimeError(
                "no other node has an intact replica, and this node has a different engine version")
        }
        let loaded = try contents.plan(plan, of: header.id, from: replicas)
        let runner = JobRunner(
            job: loaded.content.job(reading: try resources.scenes.opener(of: loaded)),
            store: resources.store,
            limits: MachineLimits(threads: 1, memory: resources.limits.memory),
            isUnsplit: true)
        let stop = registry.isClosing
        let names = try runner.run(into: folder) { stop.isSet }.files
        return OutputManifest(
            files: try names.compactMap { try OutputStore.describe("\(folder)/\($0)", as: $0) })
    }
}
