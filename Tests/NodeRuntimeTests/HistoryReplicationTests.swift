import Cluster
import Foundation
import Requests
import TestSupport
import Testing

@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests that a job's event history survives the loss of its coordinator and restarts, and that every node
/// serves it.
@Suite(.tags(.sockets), .serialized) struct HistoryReplicationTests {
    private func waitForFullMembership(_ group: NodeGroup) async throws {
        try await eventually("all see all") {
            for node in group.nodes
            where await node.members().count(where: { $0.status == .alive }) != group.nodes.count - 1 {
                return false
            }
            return true
        }
    }

    /// Returns whether a node's history shows who submitted the job and how it ended.
    private func hasFullHistory(_ node: ClusterNode, _ id: JobID) async -> Bool {
        guard let job = await node.job(id),
            let history = try? await node.monitor.history(of: job)
        else { return false }
        let texts = JobHistoryReport(history, of: job, now: 0).events.map(\.text)
        return texts.contains { $0.contains("submitted") && $0.contains("10.0.0.7") }
            && texts.contains("The job is complete")
    }

    @Test(.timeLimit(.minutes(4))) func aHistoryOutlivesItsCoordinatorAndARestart() async throws {
        let group = try NodeGroup()
        var names: [NodeID: String] = [:]
        for name in ["a", "b", "c", "d"] {
            let node = try await group.start(name)
            names[node.id] = name
        }
        try await waitForFullMembership(group)
        let request = try TestScene.request(group.folder + "/scene", columns: 4400, rows: 16)
        let receiver = group.nodes[1]
        // Round down, because histories only store milliseconds.
        let began = Date().timeIntervalSince1970.rounded(.down)
        let (id, _) = try await CurrentClient.$client.withValue("10.0.0.7") {
            try await receiver.submit(request)
        }
        let end = try await receiver.end(of: id)
        expectEqual(end.state, .complete)
        for node in group.nodes {
            try await eventually("node \(names[node.id] ?? "") tells it") { await hasFullHistory(node, id) }
        }
        let others = group.nodes.filter { $0.id != end.coordinator }
        try await eventually("another node keeps it") {
            others.contains { $0.queryHandler.histories.history(of: id).recordsEnd(of: 1) }
        }
        await group.stop(try unwrap(group.nodes.first { $0.id == end.coordinator }))
        for node in others { #expect(await hasFullHistory(node, id)) }
        await group.stop()
        for node in others { try await group.start(try unwrap(names[node.id])) }
        try await waitForFullMembership(group)
        for node in group.nodes {
            try await eventually("node \(names[node.id] ?? "") tells it again") {
                await hasFullHistory(node, id)
            }
        }
        let late = try await group.start("late")
        try await eventually("a node that joins later knows when the job began") {
            guard let job = await late.job(id), let times = await late.facts.times(of: [job])[id],
                let started = times.started, let finished = times.finished
            else { return false }
            return began...Date().timeIntervalSince1970 ~= started && started <= finished + 1
        }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func aDeletedHistoryDoesNotComeBack() async throws {
        let group = try NodeGroup()
        let node = try await group.start("a")
        var request = MosaicRequest()
        (request.scenes, request.indices) = ([group.folder + "/no-scene"], ["ndvi"])
        let (id, _) = try await node.submit(request)
        let histories = node.queryHandler.histories
        let told = Array(try JSONEncoder().encode(histories.history(of: id)))
        _ = try await node.delete(try unwrap(await node.job(id)), forced: true)
        try await eventually("its history is gone") { histories.history(of: id) == JobHistory() }
        try expectEqual(histories.answer(id, given: told), nil)
        expectEqual(histories.history(of: id), JobHistory())
        await group.stop()
    }
}
