import Foundation
import TestSupport
import Testing

/// Tests that nodes, their clients and the data share take all time from a `NodeClock`, which tests can
/// advance (CONTRIBUTING.md, Tests).
struct ClockTests {
    /// The code that reads a real clock, or waits for one.
    private static let realClocks = [
        "ContinuousClock", "SuspendingClock", "DispatchTime", "NIODeadline", "Date()", "Date.now",
        "timeIntervalSinceNow", "time(nil)", "clock_gettime", "gettimeofday", "systemUptime", "asyncAfter",
        "makeTimerSource", "scheduleTask", "scheduleRepeated", "idleTimeout", "Task.sleep", "Thread.sleep",
        "usleep", "nanosleep", "wait(atMost:", "wait(timeout:", "wait(until:", "pollfd", "NodeClock.system",
        "lock: .system", "lock = .system",
    ]

    /// The files in which real time is the point.
    private static let allowed: [String: Set<String>] = [
        // A node's settings choose its clock.
        "NodeSetup": ["NodeClock.system"],
        // This measures the CPU time of a thread.
        "SceneScanner": ["clock_gettime"],
        // The event loops of NIO close idle and misdirected connections by their own time.
        "WebServer": ["idleTimeout"], "TLSFiles": ["scheduleTask"],
        // These give up on a hung thread, which must not happen because a test has advanced the clock.
        "NodeLoop": ["wait(atMost:"], "DiskMonitor": ["wait(timeout:"],
        "DiskScenes": ["wait(timeout:"], "Scrubber": ["wait(timeout:"],
        // These wait for a socket. A statement to the database has one deadline for all its waits.
        "ChildChannel": ["pollfd"], "DatabaseThread": ["pollfd"], "Port": ["pollfd"], "TaskChild": ["pollfd"],
        "PostgresSession": ["ContinuousClock", "pollfd"],
    ]

    private func realClocks(in source: SourceText) -> Set<String> {
        // The formatter may break a line after an opening parenthesis.
        let lines = source.code.map { $0.drop { $0 == " " } }
        let code = lines.joined()
        return Set(Self.realClocks.filter { strstr(code, $0) != nil })
    }

    @Test func onlyKnownFilesReadARealClock() throws {
        var found: [String: Set<String>] = [:]
        for (path, source) in try StyleTests.sources()
        where ["Sources/Node/", "Sources/Share/"].contains(where: path.hasPrefix) {
            let name = URL(filePath: path).deletingPathExtension().lastPathComponent
            for use in realClocks(in: source) { found[name, default: []].insert(use) }
        }
        expectEqual(found, Self.allowed, "take the time from a `NodeClock` that the caller passes")
    }

    @Test func realClocksAreFoundInCodeAlone() {
        expectEqual(
            realClocks(in: SourceText("let end = ContinuousClock.now\nlog(Date())")),
            [
                "ContinuousClock", "Date()",
            ])
        expectEqual(realClocks(in: SourceText("state.wait(\n    atMost: span)")), ["wait(atMost:"])
        expectEqual(realClocks(in: SourceText("clock.wait(on: state, atMost: span)  // not Date()")), [])
    }
}
