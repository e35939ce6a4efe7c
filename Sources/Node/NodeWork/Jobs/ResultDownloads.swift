import Blobs
import Cluster
import Engine
import Foundation
import NodeDisk
import NodeState
import Threads
import Transfers
import Wire

/// Downloads task results (blobs) from other nodes.
final class ResultDownloads: Sendable {
    private let resources: NodeResources
    private let contents: JobContents
    private let pins: BlobPins
    private let post: @Sendable (JobEvent) -> Void
    /// Table results are so small that latency limits their throughput, so many are transferred at once.
    private let transfers = TransferQueue("result downloads", atOnce: 16)
    private let copies = ActiveDownloads()

    init(
        resources: NodeResources, contents: JobContents, pins: BlobPins,
        post: @escaping @Sendable (JobEvent) -> Void
    ) {
        self.resources = resources
        self.contents = contents
        self.pins = pins
        self.post = post
    }

    /// Starts to copy a blob from one of the nodes.
    func add(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        transfers.add { self.pull(result, job, plan, nodes) }
    }

    /// Takes over a cached result, and then calls `next` whether or not that has worked.
    func reuse(
        _ cached: JobContent.CachedResult, for task: TaskID, _ job: JobID, _ plan: Digest,
        then next: @escaping @Sendable () -> Void
    ) {
        transfers.add { [self] in
            defer { next() }
            let store = resources.store
            guard let key = contents.key(of: task, plan, job), store.find(key, verify: false) == nil else {
                return
            }
            guard let earlier = cached.earlierKey.flatMap({ ContentHash(hexadecimal: $0) }) else {
                if download(cached, as: key) { pins.adopt(key, plan: plan, of: job) }
                return
            }
            let isCopy = store.find(earlier, verify: false) == nil && download(cached, as: earlier)
            if let entry = store.find(earlier),
                (try? contents.plan(plan, of: job).renderPlan.recolour(entry, asTask: task.index, in: store))
                    != nil
            {
                pins.adopt(key, plan: plan, of: job)
            }
            guard isCopy else { return }
            store.unpin(earlier)
            store.removeUnused([earlier])
        }
    }

    /// Returns whether the result has been copied from another node, and pinned.
    private func download(_ cached: JobContent.CachedResult, as key: ContentHash) -> Bool {
        guard let node = NodeID(cached.node), node != resources.localID,
            resources.scenes.members().contains(node), let digest = ContentHash(hexadecimal: cached.digest)
        else { return false }
        return (try? copy(key, digest, from: [node]))?.isStored == true
    }

    func shutDown() { transfers.shutDown() }

    /// Copies a blob from one of the nodes into our store, and checks it against the digest.
    private func pull(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let key = contents.key(of: result.task, plan, job) else {
            return reportUnreachable(result, job, plan, nodes)
        }
        if let entry = resources.store.find(key), Digest(entry.digest) == result.digest,
            let first = nodes.first
        {
            return post(.pulled(job, plan: plan, result, from: first, .held))
        }
        guard !nodes.isEmpty else { return }
        let isOnlyDownload = copies.begin(key) { [self] in
            add(result, job, plan, nodes)
        }
        guard isOnlyDownload else { return }
        defer { copies.end(key) }
        // Several nodes may each send a part. On a digest mismatch, each is asked for the whole blob.
        var sources = [nodes]
        while !sources.isEmpty {
            do {
                let next = sources.removeFirst()
                let (isStored, senders) = try copy(key, result.digest.hash, from: next)
                if !isStored, senders.count > 1 {
                    sources = senders.map { [$0] }
                    continue
                }
                let sender = senders.first ?? next[0]
                guard isStored else {
                    return post(.pulled(job, plan: plan, result, from: sender, .mismatch))
                }
                pins.adopt(key, plan: plan, of: job)
                return post(.pulled(job, plan: plan, result, from: sender, .held))
            } catch is BulkFailure {
                continue
            } catch {
                // The next coordinator downloads the result instead.
                resources.disks.noteCacheFailure("\(error)")
                return reportUnreachable(result, job, plan, nodes)
            }
        }
        reportUnreachable(result, job, plan, nodes)
    }

    /// Downloads a blob, and stores and pins it if it matches the digest.
    private func copy(_ key: ContentHash, _ digest: ContentHash, from nodes: [NodeID]) throws
        -> (isStored: Bool, senders: [NodeID])
    {
        var senders: [NodeID] = []
        let entry = try resources.store.put(key, digest: digest) { take in
            senders = try resources.peers.copy(
                .result(key: Digest(key)), from: nodes, limit: 1 << 30, take: take)
        }
        return (entry != nil, senders)
    }

    private func reportUnreachable(_ result: TaskResult, _ job: JobID, _ plan: Digest, _ nodes: [NodeID]) {
        guard let first = nodes.first else { return }
        post(.pulled(job, plan: plan, result, from: first, .unreachable))
    }
}
