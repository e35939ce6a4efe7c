public import API
import Cluster
import Foundation
import Wire

/// Has the holders of a job's outputs read their copies through, and repair them.
public struct CopyChecker: Sendable {
    let node: ClusterNode

    /// What each holder found, when the last is done.
    public func check(_ job: JobView) async -> [CheckedCopy] {
        var copies = await checkOwnFiles(of: job)
        // The first check has reported it if the list of partitions is unreadable.
        let partitions = (try? await node.files.partitions(of: job))?.compactMap(\.self) ?? []
        for check in partitions.map({ partition in Task { await checkOwnFiles(of: partition) } }) {
            copies += await check.value
        }
        // A node is called whole once, and only if all that it holds is.
        let faulty = copies.filter { $0.state != .whole }
        var named = Set(faulty.map(\.node))
        let whole = copies.filter { named.insert($0.node).inserted }
        return (faulty + whole).sorted { $0.node < $1.node }
    }

    private func checkOwnFiles(of job: JobView) async -> [CheckedCopy] {
        let (peers, named) = await node.look { node in
            (node.jobs?.view.peers ?? [], node.jobs?.book[job.id]?.outputHolders ?? [])
        }
        let hasCopy = job.outputs.map { node.outputs.owns(job.id, $0.hash) } ?? false
        // A node that has left is missed no more, and nor is one whose copy was made anew elsewhere.
        let missed =
            job.holders.count >= 2 ? [] : peers.filter { named.contains($0.id) && $0.standing == .dead }
        let asked = peers.filter { job.holders.contains($0.id) || hasCopy && $0.id == node.id }
        return await withTaskGroup(of: CheckedCopy.self) { group in
            for peer in asked { group.addTask { await check(job.id, on: peer) } }
            var copies = missed.map { CheckedCopy(node: "\($0.id)", .unchecked, reason: "it is away") }
            for await copy in group { copies.append(copy) }
            return copies.sorted { $0.node < $1.node }
        }
    }

    private func check(_ job: JobID, on peer: Peer) async -> CheckedCopy {
        guard peer.keepsJobs else {
            return CheckedCopy(node: "\(peer.id)", .unchecked, reason: "its version checks no copies")
        }
        do {
            var pause = Duration.milliseconds(10)
            while true {
                let copy =
                    peer.id == node.id
                    ? node.scrubber.status(of: job)
                    : try JSONDecoder().decode(
                        CheckedCopy.self, from: await node.orders.instruct(peer.id, .check(job)))
                guard copy.state == .checking else { return copy }
                try await Task.sleep(for: pause)
                pause = min(pause * 2, .milliseconds(500))
            }
        } catch { return CheckedCopy(node: "\(peer.id)", .unchecked, reason: "\(error)") }
    }
}
