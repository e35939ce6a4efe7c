import API
import Blobs
import Cluster
import Engine
import Foundation
import Logging

/// Checks this node's copy of one job's outputs, and replaces damaged files: from other holders, or else
/// from the tasks. A file counts only if it has the published digest, so a repair changes no mosaic. Blocks.
struct OutputRepair {
    let shell: JobShell
    let header: JobHeader
    let outputs: Digest

    private var store: OutputStore { shell.parts.outputs }
    private var holders: [NodeID] { header.outputHolders.filter { $0 != shell.parts.own } }

    /// - Parameter pace: as for `OutputStore.damagedFiles`.
    func run(pace: (Int) throws -> Void) -> CheckedCopy {
        let node = "\(shell.parts.own)"
        let own = store.listed(outputs.hash)
        // A holder that does not answer is like one without a manifest: the tasks give another.
        let manifest = own ?? (try? shell.manifest(outputs, from: holders))
        let damaged: [WrittenFile]
        do {
            damaged = try manifest.map { try store.damagedFiles(of: $0, pace: pace) } ?? []
            try store.checkIsThere()
        } catch { return CheckedCopy(node: node, .unchecked, reason: "\(error)") }
        if own != nil, damaged.isEmpty { return CheckedCopy(node: node, .whole) }
        guard store.listed(outputs.hash) == own, store.owns(header.id, outputs.hash),
            !shell.isDeleted(header.id)
        else { return CheckedCopy(node: node, .unchecked, reason: "it was replaced or deleted meanwhile") }
        store.setAside(damaged)
        let names = damaged.map(\.name) + (own == nil ? ["manifest"] : [])
        let facts: Logger.Metadata = ["job": "\(header.id)", "files": "\(names.joined(separator: ","))"]
        shell.parts.logger.warning("this node's copy of a mosaic is damaged; check its disk", metadata: facts)
        do {
            try replace(damaged, in: manifest)
            shell.parts.logger.notice("repaired this node's copy of a mosaic", metadata: facts)
            shell.answer(.outputsStored(header.id, outputs: outputs))
            return CheckedCopy(node: node, .repaired, files: names)
        } catch {
            guard !shell.isClosing.isSet else {
                return CheckedCopy(node: node, .unchecked, reason: "the node is stopping")
            }
            shell.parts.logger.error("cannot repair this node's copy of a mosaic: \(error)", metadata: facts)
            shell.answer(.outputsLost(header.id, outputs: outputs))
            return CheckedCopy(node: node, .damaged, files: names, reason: "\(error)")
        }
    }

    private func replace(_ damaged: [WrittenFile], in manifest: OutputManifest?) throws {
        let work = store.workFolder()
        defer { shell.remove(work) }
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        let copied = damaged.filter { copy($0, into: work) }
        if let manifest { try store.replace(copied, in: manifest, of: header.id, from: work) }
        guard manifest == nil || copied.count < damaged.count else { return }
        let made = try render(into: work + "/made")
        // A whole provenance.json stays, because the new one does not say who made the tasks.
        let wanted = damaged.filter { !copied.contains($0) }.map(\.name)
        let fresh = made.files.filter { manifest == nil || wanted.contains($0.name) }
        var repaired = manifest ?? OutputManifest(files: [])
        repaired.files = repaired.files.filter { !wanted.contains($0.name) } + fresh
        guard repaired.digest == outputs.hash else {
            throw RuntimeError("no other node gives a whole copy, and the job's tasks now give other files")
        }
        try store.replace(fresh, in: repaired, of: header.id, from: work + "/made")
    }

    /// Whether a holder gave the file whole. Why one did not does not matter: the tasks are next.
    private func copy(_ file: WrittenFile, into work: String) -> Bool {
        holders.contains { node in
            unlink("\(work)/\(file.name)")
            return (try? shell.copy(file, from: node, to: "\(work)/\(file.name)")) != nil
        }
    }

    /// Makes all outputs again, from the results in the store and by rendering the others.
    private func render(into folder: String) throws -> OutputManifest {
        guard let plan = header.reign.plan,
            header.reign.fingerprint == Digest(of: Array(shell.parts.fingerprint.utf8))
        else { throw RuntimeError("no other node gives a whole copy, and this one has another engine") }
        let known = try shell.contents.plan(plan, of: header.id, from: holders)
        let runner = JobRunner(
            job: known.content.job(reading: try shell.parts.scenes.opener(of: known)),
            store: shell.parts.store, limits: MachineLimits(threads: 1, memory: shell.parts.limits.memory),
            isWhole: true)
        let stop = shell.isClosing
        let names = try runner.run(into: folder) { stop.isSet }.files
        return OutputManifest(
            files: try names.compactMap { try OutputStore.describe("\(folder)/\($0)", as: $0) })
    }
}
