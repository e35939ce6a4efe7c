import Foundation
import TestSupport
import Testing

/// The web UI in Chromium without a window, against real nodes: scripts in Python do and check it all.
@Suite(.tags(.system), .serialized) struct BrowserTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().path
    private static let python = PythonEnvironment.python(with: "playwright")
    private static let chromium = "/usr/bin/chromium"
    private static let program =
        URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path + "/arbutus"

    /// Why the test cannot run; nil when it can.
    private static var obstacle: String? {
        let files = FileManager.default
        guard files.isExecutableFile(atPath: program) else { return "the arbutus executable is not built" }
        guard files.isExecutableFile(atPath: chromium) else {
            return "there is no \(chromium): run scripts/setup --test"
        }
        return python == nil ? "no Python has playwright: run scripts/setup --test" : nil
    }

    private static func run(_ program: String, _ words: [String]) throws -> (code: Int32, output: String) {
        let process = Process()
        process.executableURL = URL(filePath: program)
        process.arguments = words
        let pipe = Pipe()
        (process.standardOutput, process.standardError) = (pipe, pipe)
        process.standardInput = FileHandle.nullDevice
        try process.run()
        let output = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        return (process.terminationStatus, output)
    }

    /// Runs a script with the scenes of `arbutus sample`.
    private static func play(_ name: String, size: Int) throws {
        let given = ProcessInfo.processInfo.environment["ARBUTUS_SCREENSHOTS"]
        let work =
            given.map { "\($0)/\(name.prefix { $0 != "." })" } ?? NSTemporaryDirectory() + "arbutus-browser-"
            + UUID().uuidString
        // The nodes of an earlier run have left their jobs there.
        try? FileManager.default.removeItem(atPath: work)
        let scenes = work + "/scenes"
        let sample = try run(
            program, ["sample", "--out", scenes, "--size", "\(size)", "--granules", "2", "--force"])
        #expect(sample.code == 0, "\(sample.output)")
        let script = root + "/Tests/BrowserTests/" + name
        let outcome = try run(#require(python), ["-B", script, program, scenes, work, chromium])
        #expect(outcome.code == 0, "\(outcome.output.suffix(3000))")
        if given == nil { try FileManager.default.removeItem(atPath: work) }
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func aJobIsDrawnWatchedAndSurvivesItsCoordinator() throws {
        try Self.play("browser.py", size: 2048)
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func manyTabsShareAStreamAndSayThatTheirNodeIsFrozen() throws {
        try Self.play("tabs.py", size: 256)
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func anEntryIsAddedWithoutAConnectionAndChangedByTwo() throws {
        try Self.play("share.py", size: 512)
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func mosaicsAreComparedAndReadWithEachInput() throws {
        try Self.play("map.py", size: 512)
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func placesAndScenesAreFoundWithoutAnotherServer() throws {
        try Self.play("places.py", size: 256)
    }

    @Test(
        .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func aQuestionBecomesALinkAndAPicture() throws {
        try Self.play("questions.py", size: 256)
    }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func theForestsChangeExplainsItself() throws { try Self.play("forest.py", size: 128) }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(40)))
    func eachQuestionIsAnsweredWithoutEdits() throws { try Self.play("answers.py", size: 128) }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func pagesWorkUnderThePathOfAPortal() throws { try Self.play("portal.py", size: 256) }
}
