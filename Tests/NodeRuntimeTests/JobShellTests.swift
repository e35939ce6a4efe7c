import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Logging
import Requests
import Synchronization
import TestSupport
import Testing
import Threads
import Transport
import Wire

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// Tests `JobShell`, which does the disk, network and rendering work that the cluster protocol asks for. The
/// tests issue these actions directly, without running the protocol.
@Suite(.tags(.sockets)) struct JobShellTests {
    private let folder = NSTemporaryDirectory() + "arbutus-shell-" + UUID().uuidString
    private let job = JobID(high: 1, low: 2)

    private func scene() throws -> String {
        try TestScene.write(folder + "/scene", columns: 1100, rows: 700)
    }

    @Test func twoNodesShareAJobsPlanTasksAndOutputs() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = JobShellHarness.Peers()
        let a = try JobShellHarness(1, in: folder, peers: peers)
        let b = try JobShellHarness(2, in: folder, peers: peers)
        defer { for bench in [a, b] { bench.shell.shutDown() } }
        var request = MosaicRequest()
        request.scenes = [try scene()]
        request.indices = ["ndvi"]
        let text = Array(try JSONEncoder().encode(request))
        let digest = try a.shell.contents.keep(text, of: job)
        var header = JobHeader(
            id: job, title: "trial", request: digest, term: Term(counter: 1, node: a.id, start: 1))

        // The node that accepted the job persists and plans it.
        a.shell.perform(.persist(header, contentFrom: nil))
        try expectEqual(a.wait { if case .persisted(let stored, nil) = $0 { stored } else { nil } }, header)
        a.shell.perform(.plan(job, .first, fingerprint: Digest(of: Array("engine under test".utf8))))
        let plan = try a.wait { if case .planned(_, _, let plan) = $0 { plan } else { nil } }
        expectEqual(plan.count, 6)
        expectEqual(plan.fingerprint, Digest(of: Array("engine under test".utf8)))

        // A replica node fetches the request and the plan, and stores them in its journal.
        var termState = header.termState
        termState.plan = plan.digest
        header = JobHeader(
            id: job, title: "trial", request: digest, termState: termState, state: header.state)
        b.shell.perform(.persist(header, contentFrom: a.id))
        try expectEqual(b.wait { if case .persisted(_, let plan?) = $0 { plan } else { nil } }, plan)
        #expect(try b.items.journal.content(plan.digest.bytes) != nil)

        // Both render; the coordinator pulls what the other made.
        for task in plan.all.tasks {
            (task.index < 4 ? a : b).shell.perform(.start(job, task, plan: plan.digest, isolated: false))
        }
        var results: [TaskResult] = []
        for task in plan.all.tasks {
            let bench = task.index < 4 ? a : b
            results.append(
                try bench.wait { event in
                    guard case .finished(_, _, let result) = event, result.task == task else { return nil }
                    return result
                })
        }
        a.shell.perform(.assemble(job, .first, Assembly(plan: plan.digest)))
        let reason = try a.wait { if case .assemblyFailed(_, _, let reason) = $0 { reason } else { nil } }
        #expect(reason.contains("2 tasks"))
        for result in results[4...] { a.shell.perform(.pull(job, plan: plan.digest, result, from: [b.id])) }
        for result in results[4...] {
            let outcome = try a.wait { event in
                guard case .pulled(_, _, let pulled, _, let outcome) = event, pulled == result else {
                    return PullOutcome?.none
                }
                return outcome
            }
            expectEqual(outcome, .held)
        }
        a.shell.perform(.assemble(job, .first, Assembly(plan: plan.digest)))
        let outputs = try a.wait { if case .assembled(_, _, let outputs, _) = $0 { outputs } else { nil } }

        try copiesAndAgrees(b, from: a, plan, Array(results[..<4]), outputs)
    }

    /// The other node copies the outputs, and assembles the same from the blobs by itself.
    private func copiesAndAgrees(
        _ b: JobShellHarness, from a: JobShellHarness, _ plan: JobPlan, _ results: [TaskResult],
        _ outputs: Digest
    ) throws {
        b.shell.perform(.replicateOutputs(job, outputs, from: [a.id], asker: a.id))
        try expectEqual(
            b.wait { if case .outputsStored(_, let stored) = $0 { stored } else { nil } }, outputs)
        let manifest = try unwrap(b.items.outputs.manifest(outputs.hash))
        #expect(manifest.files.map(\.name).contains("ndvi.tif"))
        for result in results { b.shell.perform(.pull(job, plan: plan.digest, result, from: [a.id])) }
        for result in results {
            _ = try b.wait { event in
                if case .pulled(_, _, result, _, .held) = event { true } else { nil }
            }
        }
        b.shell.perform(.assemble(job, .first, Assembly(plan: plan.digest)))
        try expectEqual(
            b.wait { if case .assembled(_, _, let again, _) = $0 { again } else { nil } }, outputs)
    }

    @Test func unavailableContentIsReported() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let peers = JobShellHarness.Peers()
        let a = try JobShellHarness(1, in: folder, peers: peers)
        defer { a.shell.shutDown() }
        let nobody = NodeID(short: 9)
        let header = JobHeader(
            id: job, title: "trial", request: Digest(1, 2, 3, 4),
            term: Term(counter: 1, node: nobody, start: 1))
        a.shell.perform(.persist(header, contentFrom: nobody))
        let reason = try a.wait { if case .persistFailed(_, let reason) = $0 { reason } else { nil } }
        #expect(reason.contains("cannot be reached"))
        a.shell.perform(.plan(job, .first, fingerprint: Digest(of: Array("different engine".utf8))))
        #expect(
            try a.wait { if case .planFailed(_, _, let reason) = $0 { reason } else { nil } }.contains(
                "engine"))
        let result = TaskResult(task: TaskID(0), digest: Digest(5, 5, 5, 5))
        a.shell.perform(.pull(job, plan: Digest(7, 7, 7, 7), result, from: [nobody]))
        let outcome: PullOutcome = try a.wait { event in
            if case .pulled(_, _, _, _, let outcome) = event { outcome } else { nil }
        }
        expectEqual(outcome, .unreachable)
    }

    /// The age of an ended job survives a restart of its node.
    @Test func theJournalHasTheTimeOfAJobsEnd() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try JobShellHarness(1, in: folder, peers: JobShellHarness.Peers())
        defer { bench.shell.shutDown() }
        let term = Term(counter: 1, node: bench.id, start: 1)
        let header = JobHeader(
            id: job, title: "trial", request: Digest(1, 2, 3, 4), termState: TermState(term: term),
            state: RunState(run: .first, outcome: .cancelled, author: term))
        bench.shell.perform(.persist(header, contentFrom: nil, finishedFor: .seconds(1000)))
        _ = try bench.wait { if case .persisted = $0 { true } else { nil } }
        let finished = try unwrap(try bench.items.journal.jobs().first?.finished)
        #expect(abs(Date().timeIntervalSince1970 - 1000 - finished) < 100)
    }

    /// Mosaics are assembled one after the other, and a job may be cancelled before its turn.
    @Test func aJobThatEndedBeforeItsTurnIsNotAssembled() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let bench = try JobShellHarness(1, in: folder, peers: JobShellHarness.Peers())
        defer { bench.shell.shutDown() }
        var request = MosaicRequest()
        request.scenes = [try scene()]
        request.indices = ["ndvi"]
        let plan = try bench.plan(request, as: job)
        for task in plan.all.tasks { try expectEqual(bench.render(task, of: plan, as: job), nil) }
        let term = Term(counter: 1, node: bench.id, start: 1)
        let cancelled = JobHeader(
            id: job, title: "trial", request: Digest(1, 2, 3, 4), termState: TermState(term: term),
            state: RunState(run: .first, outcome: .cancelled, author: term))
        bench.shell.assembler.queue.queue.suspend()
        bench.shell.perform(.assemble(job, .first, Assembly(plan: plan.digest)))
        bench.shell.perform(.changed(cancelled))
        bench.shell.assembler.queue.queue.resume()
        // The next job has no plan and fails at once, which shows that the queue has passed the first.
        let next = JobID(high: 1, low: 3)
        bench.shell.perform(.assemble(next, .first, Assembly(plan: Digest(7, 7, 7, 7))))
        _ = try bench.wait { event in if case .assemblyFailed(next, _, _) = event { true } else { nil } }
        let manifests = bench.items.outputs.folder + "/manifests"
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: manifests), [])
    }

    @Test func aStartRemovesWhatTheKilledNodeHadBegun() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let (a, b) = (try OutputStore(folder: folder, node: "a"), try OutputStore(folder: folder, node: "b"))
        let (ours, theirs) = (a.workFolder(), b.workFolder())
        for path in [ours, theirs] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        }
        _ = try OutputStore(folder: folder, node: "a")
        #expect(!FileManager.default.fileExists(atPath: ours))
        #expect(FileManager.default.fileExists(atPath: theirs))
    }

    /// The length is sent before the first byte, and the link may close in between.
    @Test func anUnreadFileIsClosed() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let descriptor = open(folder + "/blob", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        var (before, after) = (stat(), stat())
        let code = fstat(descriptor, &before)
        expectEqual(code, 0)
        #expect(!BulkItemReader(.file(descriptor: descriptor, offset: 0, length: 1)).isAtEnd)
        // Another test may have reused the descriptor by now.
        let isOpen = fstat(descriptor, &after) == 0 && after.st_ino == before.st_ino
        #expect(!isOpen)
    }

    /// A starting node reads all stored jobs, and most of them are complete.
    @Test func startUpSkipsThePlansOfCompleteJobs() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let journal = try Journal(path: folder + "/journal.sqlite", clock: .system)
        let term = Term(counter: 1, node: NodeID(short: 1), start: 1)
        var termState = TermState(term: term)
        termState.plan = Digest(1, 2, 3, 4)
        let manifests: [RunOutcome] = [.complete(outputs: Digest(5, 6, 7, 8)), .cancelled, .cancelled]
        for (number, manifest) in manifests.enumerated() {
            let header = JobHeader(
                id: JobID(high: 1, low: UInt64(number)), title: "trial", request: Digest(1, 1, 1, 1),
                termState: termState, state: RunState(run: .first, outcome: manifest, author: term))
            // The plan of a job that ended long ago is not read either.
            let end = number == 2 ? 1 : Date().timeIntervalSince1970
            try journal.setJob(
                Journal.Job(id: header.id.bytes, header: WireHeader.encode(header), finished: end))
        }
        var asked: [JobID] = []
        let kept = NodeJournal(journal: journal, clock: .system, logger: Logger(label: "test"))
        let events = try kept.restored(
            { _, header in
                asked.append(header.id)
                return nil
            }, hasOutputs: { _, _ in false })
        expectEqual(events.count, 3)
        expectEqual(asked, [JobID(high: 1, low: 1)])
        journal.close()
    }

    @Test func aManifestNamesNoPaths() {
        func isSound(_ name: String) -> Bool {
            OutputManifest(files: [
                .init(name: name, bytes: 1, digest: String(repeating: "0", count: 64))
            ]).isValid
        }
        #expect(isSound("ndvi.tif"))
        for name in ["../ndvi.tif", "/etc/passwd", ".hidden", "", "a b", "a\u{0}b"] {
            #expect(!isSound(name))
        }
    }
}
