import Blobs
import Cluster
import Engine
import Foundation
import Mosaic
import Synchronization
import Transport

extension ClusterNode {
    /// What the protocol's thread knows for `figures`.
    private struct Snapshot: Sendable {
        var members: [String: Int]
        var jobs: [String: Int] = [:]
        var coordinates = 0
        var keeps = 0
        var tally: WorkTally

        init(_ node: Node) {
            members = ["alive": 1]
            let replaced = node.membership.replaced
            for member in node.membership.table.rows where !replaced.contains(member.id) {
                guard member.standing == .alive || !member.record.isGuest else { continue }
                members["\(member.standing)", default: 0] += 1
            }
            tally = node.workTally
            guard let known = node.jobs else { return }
            for header in known.book.all where !header.isDeleted {
                jobs[header.jobState.rawValue, default: 0] += 1
                if header.isLive, header.reign.keepers.contains(known.me) { keeps += 1 }
            }
            coordinates = known.coordinators.values.count { !$0.isOver }
        }
    }

    /// The figures now. The store is counted at most every 15 s.
    public func figures() async -> NodeFigures {
        let sight = await look { Snapshot($0) }
        let network = await transport.counts()
        let counts = tally.counts
        let solitude = await self.solitude()
        let warnings = await look { [missed = wires.missed] in Self.warnings(of: $0.membership, missed) }
        func list(_ traffic: [String: NodeTally.Traffic]) -> [NodeFigures.Traffic] {
            traffic.sorted { $0.key < $1.key }.map {
                NodeFigures.Traffic(kind: $0.key, messages: $0.value.messages, bytes: $0.value.bytes)
            }
        }
        return NodeFigures(
            version: ArbutusVersion.string, engine: shell.parts.fingerprint,
            isReady: isReady && solitude?.isShutOut != true, isLeaving: isLeaving.withLock { $0 },
            solitude: solitude, warnings: warnings,
            disks: [DiskFigures("data", dataFolder), DiskFigures("mosaics", outputs.folder)].compactMap(
                \.self),
            members: sight.members, jobs: sight.jobs,
            coordinates: sight.coordinates, keeps: sight.keeps, tasksAtWork: shell.pool.count,
            slots: shell.parts.limits.threads, tasks: counts.tasks, assemblies: counts.assemblies,
            work: sight.tally, stealsOut: counts.stealsOut,
            sent: list(counts.sent), received: list(counts.received),
            datagramsSent: NodeFigures.Traffic(
                kind: "gossip", messages: network.datagramsSent, bytes: network.datagramBytesSent),
            datagramsReceived: NodeFigures.Traffic(
                kind: "gossip", messages: network.datagramsReceived, bytes: network.datagramBytesReceived),
            datagramsDropped: [
                "forged": network.datagramsForged, "other_version": network.datagramsOfOtherVersion,
                "unknown_key": network.datagramsUnderUnknownKey, "wrong_size": network.datagramsOfWrongSize,
                "unsent": network.datagramsUnsent,
            ], handshakesFailed: network.handshakesFailed,
            connectionsTurnedAway: network.connectionsTurnedAway,
            inputsDropped: loop.droppedInputs, isUplinkFull: uplink.isFull,
            store: await storeUsage())
    }

    /// Whether the node has tried each seed, so that it answers for the cluster, and takes work.
    public var isReady: Bool { readiness.withLock({ $0 }) && !isLeaving.withLock { $0 } }

    /// Logs who advertises the address of another node.
    func warnOfAddresses(_ loop: NodeLoop) {
        loop.ask { [nodeLog] node in
            for warning in ClusterWarning.addresses(node.membership) { nodeLog.warn(warning) }
        }
    }

    /// A member's row changed: a line in the log, on the protocol's thread.
    func published(_ change: MemberChange, _ loop: NodeLoop) {
        if change.standing == .alive { warnOfAddresses(loop) }
        loop.ask { [nodeLog] node in
            let member = node.membership.table[change.id]
            let record = member?.record
            nodeLog.member(
                change, at: record?.claim.address,
                hasShutDown: change.standing == .dead && member?.hasShutDown == true,
                isGuest: record?.isGuest == true)
            if node.membership.record?.isGuest == true, record?.claim.engine?.knowsGuests == false {
                nodeLog.knowsNoGuests(change.id)
            }
            if let theirs = record?.claim.engine?.fingerprint,
                let ours = node.membership.record?.claim.engine?.fingerprint
            {
                nodeLog.engine(theirs, of: change.id, ours: ours)
            }
        }
    }

    private func storeUsage() async -> BlobStore.Usage {
        await withCheckedContinuation { continuation in
            operations.async(flags: .barrier) { [self] in
                let known = storeCount.withLock { $0 }
                if let known, ContinuousClock.now - known.at < .seconds(15) {
                    return continuation.resume(returning: known.usage)
                }
                let usage = shell.parts.store.usage()
                storeCount.withLock { $0 = (usage, .now) }
                continuation.resume(returning: usage)
            }
        }
    }
}
