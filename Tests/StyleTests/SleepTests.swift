import Foundation
import TestSupport
import Testing

/// Tests that no test sleeps, because a sleep is either too short for a busy machine or wastes time
/// (CONTRIBUTING.md, Tests).
struct SleepTests {
    private static let tests = URL(filePath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent()

    /// The files that may sleep, with the number of their sleeps.
    private static let allowed = [
        // These are the polls of `eventually`, and of `until` in Python.
        "TestSupport/Eventually.swift": 2, "python/cluster.py": 1,
        // These simulate latency or pace random faults. No assertion depends on their length.
        "EndToEndTests/KillTests.swift": 2, "EngineTests/InvarianceTests.swift": 1,
        "EngineTests/ReadAheadTests.swift": 1, "PixelTests/Reading/BlockCacheTests.swift": 1,
        "PythonTests/test_cluster_connections.py": 1, "ThreadsTests/MemoryBudgetTests.swift": 1,
        "soak/soak.py": 5,
        // These sleeps are cancelled.
        "ThreadsTests/NodeClockTests.swift": 1, "ThreadsTests/InquiryTests.swift": 1,
    ]

    /// Counts the sleeps in a file. Python's string literals count too, because they hold code for browsers.
    private func sleeps(in text: String, isSwift: Bool) -> Int {
        let words = [
            "sleep", "usleep", "nanosleep", "asyncAfter", "wait_for_timeout", "setTimeout", "setInterval",
        ]
        let code = Array((isSwift ? SourceText(text).code.joined(separator: "\n") : text).utf8)
        let beforeParentheses = code.split(separator: UInt8(ascii: "("), omittingEmptySubsequences: false)
        return beforeParentheses.dropLast().count { bytes in
            let name = bytes.reversed().prefix { isalnum(Int32($0)) != 0 || $0 == UInt8(ascii: "_") }
            return words.contains(String(decoding: name.reversed(), as: UTF8.self))
        }
    }

    @Test func onlyKnownFilesSleep() throws {
        var found: [String: Int] = [:]
        for path in try FileManager.default.subpathsOfDirectory(atPath: Self.tests.path)
        where [".swift", ".py", ".js"].contains(where: path.hasSuffix) {
            let text = try String(contentsOf: Self.tests.appending(path: path), encoding: .utf8)
            let count = sleeps(in: text, isSwift: path.hasSuffix(".swift"))
            if count > 0 { found[path] = count }
        }
        expectEqual(found, Self.allowed, "wait with `eventually`, hold the other side, or advance a clock")
    }

    @Test func sleepsAreFoundInCodeAlone() {
        expectEqual(sleeps(in: "try await Task.sleep(for: pause)\nusleep(5)", isSwift: true), 2)
        expectEqual(sleeps(in: "run(\"sleep(1)\")  // sleep(2)\nisAsleep(3)", isSwift: true), 0)
        expectEqual(sleeps(in: "page.wait_for_timeout(5)\npage.evaluate('setTimeout(f)')", isSwift: false), 2)
    }
}
