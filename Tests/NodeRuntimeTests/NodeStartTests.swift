import Cluster
import Foundation
import Journals
import Requests
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork

/// Tests a node's identity and epoch (its count of starts) after restarts, restored snapshots and cloned
/// disks (Members.md, Identity).
@Suite(.tags(.sockets), .serialized) struct NodeStartTests {
    private func epoch(of id: NodeID, seenBy node: ClusterNode) async -> UInt32? {
        await node.members().first { $0.id == id && $0.status == .alive }?.version.epoch
    }

    @Test(.timeLimit(.minutes(2))) func aRestartedNodeKeepsItsIDAndRaisesItsEpoch() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        let id = a.id
        try await eventually("b sees a") { await epoch(of: id, seenBy: b) == 1 }
        await group.stop(a)
        let again = try await group.start("a")
        expectEqual(again.id, id)
        try await eventually("b sees its second start") { await epoch(of: id, seenBy: b) == 2 }
        expectEqual(group.log.count("a", "another machine"), 0)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func aRestoredSnapshotSkipsPastItsLastKnownEpoch() async throws {
        let group = try NodeGroup()
        let b = try await group.start("b")
        var a = try await group.start("a")
        let id = a.id
        await group.stop(a)
        try FileManager.default.copyItem(atPath: group.folder + "/a", toPath: group.folder + "/snapshot")
        for start in [UInt32(2), 3] {
            a = try await group.start("a")
            try await eventually("b sees start \(start)") { await epoch(of: id, seenBy: b) == start }
            await group.stop(a)
        }
        try FileManager.default.removeItem(atPath: group.folder + "/a")
        try FileManager.default.moveItem(atPath: group.folder + "/snapshot", toPath: group.folder + "/a")
        a = try await group.start("a")
        try await eventually("b sees it above the start that it knew") {
            await epoch(of: id, seenBy: b) ?? 0 > 3
        }
        try await eventually("the log says so") { group.log.count("a", "a snapshot was restored") == 1 }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(2))) func oneOfTwoNodesWithTheSameKeyStops() async throws {
        let group = try NodeGroup()
        let b = try await group.start("b")
        let first = try await group.start("a")
        let id = first.id
        await group.stop(first)
        try FileManager.default.copyItem(atPath: group.folder + "/a", toPath: group.folder + "/clone")
        let (a, clone) = (try await group.start("a"), try await group.start("clone"))
        let message = "another machine uses this node's key"
        try await eventually("one of the two stops") {
            group.log.count("a", message) + group.log.count("clone", message) > 0
        }
        let (stopped, survivor) = group.log.count("a", message) > 0 ? (a, clone) : (clone, a)
        try await eventually("its protocol has exited") { stopped.waiters.exit != nil }
        expectEqual(stopped.waiters.exit, .anotherMachineHasOurKey)
        #expect(group.log.count("a", "node.key") + group.log.count("clone", "node.key") > 0)
        await group.stop(stopped)
        try await eventually("b sees the other") { await epoch(of: id, seenBy: b) != nil }
        expectEqual(group.log.count("a", message) + group.log.count("clone", message), 1)
        expectEqual(survivor.waiters.exit, nil)
        await group.stop()
    }

    @Test(.timeLimit(.minutes(3))) func aNodeThatComesBackLearnsThatItsJobIsOver() async throws {
        let group = try NodeGroup()
        let (a, b) = (try await group.start("a"), try await group.start("b"))
        let c = try await group.start("c")
        try await group.waitForMembers()
        let request = try TestScene.request(group.folder + "/s", columns: 18000, rows: 16)
        // The job must not end before the node has stopped.
        a.shell.assembler.queue.queue.suspend()
        let (job, _) = try await a.submit(request)
        try await eventually("c knows the job") { await c.job(job) != nil }
        await group.stop(c)
        a.shell.assembler.queue.queue.resume()
        try await eventually("the job is complete") {
            if case .complete? = await b.job(job)?.header.state.outcome { true } else { false }
        }
        let again = try await group.start("c")
        try await eventually("c knows that it is") {
            if case .complete? = await again.job(job)?.header.state.outcome { true } else { false }
        }
        await group.stop()
    }

    @Test(.timeLimit(.minutes(1))) func anUnreachableSeedIsLoggedOnce() async throws {
        let group = try NodeGroup()
        // The system gives this port to no other test.
        group.ports = [1]
        let time = TestClock(isRunning: true)
        let b = try await group.start("b", clock: time.clock)
        try await eventually("b says so") {
            // A stall does not postpone the next dial.
            time.advance(by: .seconds(1))
            return group.log.count("b", "a seed does not answer") == 1
        }
        _ = try await group.start("c")
        try await eventually("b sees c") { await b.members().count == 1 }
        expectEqual(group.log.count("b", "a seed does not answer"), 1)
        expectEqual(group.log.count("c", "a seed does not answer"), 0)
        await group.stop()
    }

    @Test func aFolderThatIsInUseIsRefused() throws {
        let folder = NSTemporaryDirectory() + "arbutus-lock-" + UUID().uuidString
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let first = try DataFolder(folder, clock: .system)
        let time = TestClock(isRunning: true)
        var warnings: [String] = []
        let refusal = #expect(throws: RuntimeError.self) {
            try DataFolder(folder, clock: time.clock) {
                warnings.append($0)
                time.advance(by: .seconds(30))
            }
        }
        expectEqual(warnings.count, 1)
        expectEqual(refusal?.description.contains("another node uses the data folder"), true)
        first.release()
        let second = try DataFolder(folder, clock: .system)
        // The second lock has the descriptor that the first one had.
        first.release()
        #expect(throws: RuntimeError.self) { try DataFolder(folder, clock: .system, timeout: .zero) }
        second.release()
    }

    @Test(.timeLimit(.minutes(1))) func aMissingJournalIsLoggedAndCrashesAreCounted() async throws {
        let group = try NodeGroup()
        let first = try await group.start("a")
        await group.stop(first)
        try group.deleteJournal(of: "a")
        let name = TaskCrashLog.Name(JobID(high: 1, low: 2), Digest(1, 2, 3, 4), TaskID(5))
        TaskCrashLog(folder: group.folder + "/a").begin(name)
        _ = try await group.start("a")
        expectEqual(group.log.count("a", "the journal of this node is missing"), 1)
        expectEqual(
            group.log.count("a", "crashed while running tasks of job 00000000000000010000000000000002"), 1)
        expectEqual(
            FileManager.default.contents(atPath: "\(group.folder)/a/died/\(name.text)")?.count, 1)
        await group.stop()
    }

    @Test func afterAFirstStartThatFailedNothingIsLost() throws {
        let group = try NodeGroup()
        for isOldNode in [false, true] {
            let path = group.folder + "/journal.sqlite"
            try NodeStorage.journal(path, isOldNode: isOldNode, clock: .system, group.log.logger("a")).close()
        }
        expectEqual(group.log.count("a", "the journal of this node is missing"), 0)
    }
}
