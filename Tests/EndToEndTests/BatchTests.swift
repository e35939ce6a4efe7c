import Foundation
import TestSupport
import Testing

/// Tests `run --together` and guest nodes as real processes, started and killed as a batch scheduler would.
@Suite(.tags(.system), .enabled(if: Program.isBuilt, Program.reason), .serialized, .timeLimit(.minutes(5)))
final class BatchTests {
    private let folder = NSTemporaryDirectory() + "arbutus-batch-" + UUID().uuidString
    private var processes: [Process] = []

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    deinit {
        for process in processes where process.isRunning { kill(process.processIdentifier, SIGKILL) }
        try? FileManager.default.removeItem(atPath: folder)
    }

    /// Starts the program in the test's folder, with stdout and stderr redirected to numbered files.
    private func start(_ arguments: [String]) throws -> Process {
        let process = Process()
        process.executableURL = URL(filePath: Program.path)
        (process.arguments, process.currentDirectoryURL) = (arguments, URL(filePath: folder))
        process.environment = [
            "TMPDIR": folder, "HOME": folder, "SLURM_CPUS_PER_TASK": "1", "ARBUTUS_HOLD": folder + "/hold",
        ]
        process.environment?["ASAN_OPTIONS"] = ProcessInfo.processInfo.environment["ASAN_OPTIONS"]
        let files = try ["out", "err"].map { kind in
            let file = URL(filePath: "\(folder)/\(processes.count).\(kind)")
            try Data().write(to: file)
            return try FileHandle(forWritingTo: file)
        }
        (process.standardOutput, process.standardError) = (files[0], files[1])
        try process.run()
        processes.append(process)
        return process
    }

    private func text(_ kind: String, of process: Process) -> String {
        let path = "\(folder)/\(processes.firstIndex(of: process) ?? 0).\(kind)"
        return String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    }

    /// Sends SIGTERM twice, as batch schedulers do. The kernel would merge the second with a pending first.
    private func terminateTwice(_ process: Process) async throws {
        process.terminate()
        try await eventually("the first signal is delivered") {
            let status = try? String(
                contentsOfFile: "/proc/\(process.processIdentifier)/status", encoding: .utf8)
            return !process.isRunning || status?.contains(/ShdPnd:\s+0+\n/) == true
        }
        process.terminate()
    }

    private func codes(_ some: [Process]) async throws -> [Int32] {
        try await eventually("the processes have exited") { !some.contains(where: \.isRunning) }
        return some.map(\.terminationStatus)
    }

    private func together(_ arguments: [String], count: Int = 1) throws -> [Process] {
        let meeting = ["--out", "mosaic", "--together", "meeting", "--listen", "127.0.0.1", "--json"]
        return try (0..<count).map { _ in try start(["run"] + arguments + meeting) }
    }

    private var storedTasks: Int {
        let paths = (try? FileManager.default.subpathsOfDirectory(atPath: folder + "/meeting")) ?? []
        return paths.count { $0.contains(/tasks\/..\/[0-9a-f]/) }
    }

    /// Parses the summary, which exactly one of the processes prints.
    private func summary(_ some: [Process]) throws -> [String: Any] {
        let all = Data(some.map { text("out", of: $0) }.joined().utf8)
        return try unwrap(JSONSerialization.jsonObject(with: all) as? [String: Any])
    }

    private func expectBytesOfOneRun(_ arguments: [String], code: Int32 = 0) async throws {
        let alone = try start(["run"] + arguments + ["--out", "alone", "--json"])
        try await expectEqual(codes([alone]), [code])
        for name in try #require(summary([alone])["files"] as? [String]) where name != "provenance.json" {
            #expect(
                FileManager.default.contentsEqual(
                    atPath: "\(folder)/alone/\(name)", andPath: "\(folder)/mosaic/\(name)"),
                "\(name)")
        }
    }

    @Test(.tags(.nightly)) func aJobOutlivesATimeLimitAndItsFirstProcess() async throws {
        _ = try NoiseScene.write(folder + "/noise", columns: 3000, rows: 2000)
        // These indices share no band, so a plain `run` renders them one after the other.
        let request = ["noise", "--expression", "a=red*2", "--expression", "b=nir*2"]
        // Each process renders one task, and then waits.
        try Data("1".utf8).write(to: URL(filePath: folder + "/hold"))
        let stopped = try together(request)[0]
        try await eventually("a task is stored") { storedTasks > 0 }
        try await terminateTwice(stopped)
        try await expectEqual(codes([stopped]), [130])

        let before = storedTasks
        let first = try together(request)[0]
        try await eventually("another task is stored") { storedTasks > before }
        kill(first.processIdentifier, SIGKILL)
        try FileManager.default.removeItem(atPath: folder + "/hold")
        let others = try together(request, count: 2)
        try await expectEqual(codes(others), [0, 0], "\(others.map { text("err", of: $0) })")
        #expect(try summary(others)["tasksReused"] as? Int ?? 0 > before)
        try await expectBytesOfOneRun(request)

        let late = try together(request)
        expectTrue(try await codes(late) == [0] && summary(late)["bytesWritten"] as? Int == 0)
    }

    @Test func allProcessesExitWithTheJobsCode() async throws {
        let failed = try together(["noise", "--index", "ndvi"], count: 2)
        try await expectEqual(codes(failed), [1, 1])
        #expect(failed.allSatisfy { text("err", of: $0).contains("noise") })

        _ = try NoiseScene.write(folder + "/noise", columns: 600, rows: 600)
        try await expectEqual(codes(together(["noise", "--index", "ndvi"], count: 2)), [0, 0])
        try FileManager.default.removeItem(atPath: folder + "/mosaic/ndvi.tif")
        try await expectEqual(codes(together(["noise", "--index", "ndvi"])), [0])
        try await expectBytesOfOneRun(["noise", "--index", "ndvi"])
    }

    @Test func guestsLeaveWhenIdleOrTold() async throws {
        let (port, web) = (try FreePort.take(), "127.0.0.1:\(try FreePort.take())")
        let host = try start(["node", "--data", "host", "--listen", "127.0.0.1:\(port)", "--web", web])
        try await eventually("the host listens") { text("err", of: host).contains("HTTP API") }
        let arguments = ["node", "--guest", "--seed", "127.0.0.1:\(port)"]
        let (told, idle) = (try start(arguments), try start(arguments + ["--leave-when-idle", "1s"]))
        try await eventually("the guest has joined") { text("err", of: told).contains("node joined") }
        try await terminateTwice(told)
        try await expectEqual(codes([told, idle]), [0, 0])
        try await eventually("the host logs that a guest left") {
            text("err", of: host).contains("guest left")
        }
        let members = try Program.run(["members", "--node", "http://" + web])
        expectTrue(members.contains("guest; it has left") && !members.contains("warning"), "\(members)")
        #expect(
            try !FileManager.default.contentsOfDirectory(atPath: folder).contains {
                $0.hasPrefix("arbutus-node")
            })
    }
}
