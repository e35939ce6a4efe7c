public import API
import Cluster
import Foundation
import NodeDisk
public import NodeState
import NodeWork
import Threads
import Transfers
import Wire

/// Makes the replica nodes of a job verify their output files and repair any damage.
public struct ReplicaChecker: Sendable {
    let node: ClusterNode

    /// Waits for all replica nodes, and returns their findings.
    public func check(_ job: JobView) async -> [CheckedCopy] {
        var copies = await checkOwnFiles(of: job)
        // The first check has reported it if the list of partitions is unreadable.
        let partitions = (try? await node.files.partitions(of: job))?.compactMap(\.self) ?? []
        for check in partitions.map({ partition in Task { await checkOwnFiles(of: partition) } }) {
            copies += await check.value
        }
        // A node is reported as intact once, and only if all of its files are.
        let faulty = copies.filter { $0.state != .whole }
        var reported = Set(faulty.map(\.node))
        let whole = copies.filter { reported.insert($0.node).inserted }
        return (faulty + whole).sorted { $0.node < $1.node }
    }

    private func checkOwnFiles(of job: JobView) async -> [CheckedCopy] {
        let (peers, listedReplicas) = await node.loop.readState { node in
            (node.jobs?.view.peers ?? [], node.jobs?.jobTable[job.id]?.outputReplicas ?? [])
        }
        let hasCopy =
            node.resources.disks.disks.mosaics.keepsData
            && job.outputs.map { node.resources.outputs.hasReference(job.id, $0.hash) } ?? false
        // A node is not reported as missing if it has left, or its replica has been replaced.
        let offline =
            job.outputReplicas.count >= 2
            ? []
            : peers.filter {
                listedReplicas.contains($0.id) && !job.outputReplicas.contains($0.id) && $0.status != .left
            }
        let asked = peers.filter { job.outputReplicas.contains($0.id) || hasCopy && $0.id == node.id }
        return await withTaskGroup(of: CheckedCopy.self) { group in
            for peer in asked { group.addTask { await check(job.id, on: peer) } }
            var copies = offline.map { peer in
                let reason =
                    peer.status == .dead
                    ? "it is offline" : "its folder of mosaics is \(peer.state(of: .mosaics))"
                return CheckedCopy(node: "\(peer.id)", .unchecked, reason: reason)
            }
            for await copy in group { copies.append(copy) }
            return copies.sorted { $0.node < $1.node }
        }
    }

    private func check(_ job: JobID, on peer: Peer) async -> CheckedCopy {
        do {
            var pause = Duration.milliseconds(10)
            while true {
                let copy =
                    peer.id == node.id
                    ? node.scrubber.status(of: job)
                    : try JSONDecoder().decode(
                        CheckedCopy.self, from: await node.resources.peers.instruct(peer.id, .check(job)))
                guard copy.state == .checking else { return copy }
                try await node.clock.sleep(for: pause)
                pause = min(pause * 2, .milliseconds(500))
            }
        } catch { return CheckedCopy(node: "\(peer.id)", .unchecked, reason: "\(error)") }
    }
}
