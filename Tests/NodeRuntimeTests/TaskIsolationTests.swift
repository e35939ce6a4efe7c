import Blobs
import Cluster
import Engine
import Foundation
import Journals
import Requests
import Synchronization
import TestClock
import TestSupport
import Testing

@testable import NodeDisk
@testable import NodeRuntime
@testable import NodeState
@testable import NodeWork
@testable import Transfers

/// Tests rendering in a child process, where a crash fails the task but not the node (Stealing.md, Failures).
@Suite(.tags(.sockets)) final class TaskIsolationTests {
    private let folder = NSTemporaryDirectory() + "arbutus-isolation-" + UUID().uuidString
    private let job = JobID(high: 5, low: 6)
    private let peers = JobShellHarness.Peers()
    private var benches: [JobShellHarness] = []

    /// The built program, which renders as a child.
    private static let program =
        URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path + "/arbutus"

    init() throws {
        try FileManager.default.createDirectory(atPath: folder + "/scenes", withIntermediateDirectories: true)
    }

    deinit {
        for bench in benches { bench.shell.shutDown() }
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left \(folder): \(error)") }
    }

    private func bench(
        _ number: UInt64, child: [String], readsScenesLocally: Bool = true, members: [UInt64] = []
    ) throws
        -> JobShellHarness
    {
        let bench = try JobShellHarness(
            number, in: folder, peers: peers, roots: [folder + "/scenes"],
            readsScenesLocally: readsScenesLocally, members: members,
            child: child)
        benches.append(bench)
        return bench
    }

    /// Reads the number that a child has written to a file, or returns nil if it has not yet.
    private static func processID(in path: String) -> pid_t? {
        FileManager.default.contents(atPath: path).flatMap {
            pid_t(String(decoding: $0, as: UTF8.self).trimmingCharacters(in: .newlines))
        }
    }

    private func planned(on bench: JobShellHarness) throws -> JobPlan {
        var request = MosaicRequest()
        request.scenes = [try TestScene.write(folder + "/scenes/s", columns: 1100, rows: 700)]
        request.indices = ["ndvi"]
        return try bench.plan(request, as: job)
    }

    @Test(arguments: [
        ("kill -SEGV $$", "signal 11"), ("exit 3", "exit code 3"),
        ("echo nonsense >&0; sleep 60", "signal 9"),
    ]) func aChildThatDiesIsAFailedTask(script: String, ending: String) throws {
        let bench = try bench(21, child: ["/bin/sh", "-c", script])
        let plan = try planned(on: bench)
        guard case .error(let reason)? = try bench.render(TaskID(0), of: plan, as: job, isolated: true) else {
            Issue.record("a task whose process dies fails")
            return
        }
        #expect(reason.text.contains(ending), "\(reason)")
        // The node can still render other tasks.
        try expectEqual(bench.render(TaskID(1), of: plan, as: job), nil)
    }

    @Test func aMissingExecutableIsReported() throws {
        let bench = try bench(22, child: ["/nowhere/arbutus"])
        let plan = try planned(on: bench)
        guard case .error(let reason)? = try bench.render(TaskID(0), of: plan, as: job, isolated: true) else {
            Issue.record("it cannot be started")
            return
        }
        #expect(reason.text.contains("cannot start /nowhere/arbutus"))
    }

    @Test(.timeLimit(.minutes(1))) func aStoppedChildIsKilled() throws {
        let pidFile = folder + "/child"
        let bench = try bench(23, child: ["/bin/sh", "-c", "echo $$ > \(pidFile); exec /bin/sleep 600"])
        let plan = try planned(on: bench)
        bench.shell.perform(.start(job, TaskID(0), plan: plan.digest, isolated: true))
        try eventually("the child has started") { Self.processID(in: pidFile) != nil }
        let child = try unwrap(Self.processID(in: pidFile))
        expectTrue(kill(child, 0) == 0 && bench.shell.tasks.count == 1)
        bench.shell.perform(.stop(job, TaskID(0)))
        try eventually("the child is gone") { kill(child, 0) != 0 }
        try eventually("the task has left the pool") { bench.shell.tasks.count == 0 }
    }

    @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: program)))
    func theProgramAsAChildMakesTheSameBlobFromAnotherNodesScene() throws {
        let provider = try bench(24, child: [])
        let reader = try bench(
            25, child: [Self.program, "render-task"], readsScenesLocally: false, members: [24])
        let plan = try planned(on: reader)
        try expectEqual(reader.render(TaskID(0), of: plan, as: job, isolated: true), nil)
        let content = try unwrap(try reader.items.journal.content(plan.digest.bytes))
        _ = try provider.shell.contents.keep(content, of: job)
        _ = try provider.shell.contents.plan(plan.digest, of: job)
        try expectEqual(provider.render(TaskID(0), of: plan, as: job), nil)
        let key = plan.tasks[0].key.hash
        let made = try unwrap(reader.items.store.find(key))
        expectEqual(provider.items.store.find(key)?.digest, made.digest)
    }

    @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: program)))
    func aCrashOfTheRealProgramIsAFailedTask() throws {
        _ = try bench(26, child: [])
        let pidFile = folder + "/child"
        let reader = try bench(
            27, child: ["/bin/sh", "-c", "echo $$ > \(pidFile); exec \(Self.program) render-task"],
            readsScenesLocally: false,
            members: [26])
        let plan = try planned(on: reader)
        // Crash the child in the middle of its task, when it requests a byte range of a scene.
        let kills = Mutex(0)
        peers.beforeCopy {
            guard let child = Self.processID(in: pidFile) else { return }
            kills.withLock { $0 += 1 }
            kill(child, SIGSEGV)
        }
        guard case .error(let reason)? = try reader.render(TaskID(0), of: plan, as: job, isolated: true)
        else {
            Issue.record("a task whose process dies fails")
            return
        }
        #expect(reason.text.contains("signal 11"), "\(reason)")
        #expect(kills.withLock { $0 } > 0)
    }
}

/// Tests the on-disk record that counts how often each task was running during a crash.
@Suite(.tags(.sockets)) struct TaskLedgerTests {
    private let folder = NSTemporaryDirectory() + "arbutus-ledger-" + UUID().uuidString

    @Test func tasksRunningDuringACrashAreCounted() throws {
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let (job, other) = (JobID(high: 1, low: 2), JobID(high: 3, low: 4))
        let plan = Digest(1, 2, 3, 4)
        let ledger = TaskCrashLog(folder: folder)
        for task in [3, 7, 9] { ledger.begin(TaskCrashLog.Name(job, plan, TaskID(task))) }
        ledger.begin(TaskCrashLog.Name(other, plan, TaskID(3)))
        ledger.end(TaskCrashLog.Name(job, plan, TaskID(9)))
        try Data().write(to: URL(filePath: folder + "/at-work/.swp"))
        // The process crashes, and the next one crashes again during one of the same tasks.
        let second = TaskCrashLog(folder: folder)
        expectEqual(
            second.count(),
            [
                TaskCrashLog.Crashes(job: job, plan: plan, tasks: [TaskID(3): 1, TaskID(7): 1]),
                TaskCrashLog.Crashes(job: other, plan: plan, tasks: [TaskID(3): 1]),
            ])
        second.begin(TaskCrashLog.Name(job, plan, TaskID(3)))
        let third = TaskCrashLog(folder: folder)
        expectEqual(third.count()[0].tasks, [TaskID(3): 2, TaskID(7): 1])
        third.forget(job)
        expectEqual(third.count(), [TaskCrashLog.Crashes(job: other, plan: plan, tasks: [TaskID(3): 1])])
    }
}

/// Tests the estimate of latency and bandwidth from completed transfers.
@Suite(.tags(.sockets)) struct LinkMeterTests {
    @Test func averagesWhatTransfersGet() {
        let reports = Mutex<[LinkMeasure]>([])
        let meter = LinkMeter(clock: TestClock().clock) { measure in reports.withLock { $0.append(measure) } }
        // This transfer is too small to measure the bandwidth.
        meter.answered(firstAfter: .seconds(0.004), bytes: 1000, in: .seconds(0.005))
        #expect(reports.withLock { $0 }.isEmpty)
        meter.answered(firstAfter: .seconds(0.002), bytes: 10_000_000, in: .seconds(0.1))
        meter.answered(firstAfter: .seconds(0.002), bytes: 10_000_000, in: .seconds(0.1))
        expectEqual(
            reports.withLock { $0 }, [LinkMeasure(roundTrip: .milliseconds(2), bytesPerSecond: 100_000_000)]
        )
        // 0.8 · 100 + 0.2 · 50 MB/s.
        meter.answered(firstAfter: .seconds(0.002), bytes: 10_000_000, in: .seconds(0.2))
        expectEqual(reports.withLock { $0 }.last?.bytesPerSecond, 90_000_000)
    }
}
