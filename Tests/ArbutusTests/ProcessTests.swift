import Foundation
import RealData
import TestSupport
import Testing

@testable import arbutus

/// Runs the built executable as a script would, and tests its exit codes, output streams and files.
@Suite(.enabled(if: Program.isBuilt, "the arbutus executable does not lie beside the tests"), .serialized)
struct ProcessTests {
    @Test(
        arguments: [
            (["--help"], 0), (["version"], 0), (["run", "--print-request-schema"], 0), (["run", "--foo"], 2),
            (["run", "A"], 2), (["run", "/nowhere/A.SAFE", "--out", "/tmp/x"], 1), (["bogus"], 2),
            (["store", "size", "--store", "/proc/arbutus"], 1),
        ] as [([String], Int32)])
    func exitCodes(words: [String], code: Int32) throws {
        let result = try Program.run(words)
        expectEqual(result.code, code)
        expectEqual(result.output.isEmpty, (code != 0))
        expectEqual(result.errorOutput.isEmpty, (code == 0))
        if code != 0 { #expect(result.errorOutput.hasPrefix("arbutus: ")) }
    }

    @Test func completionsAreValidShell() throws {
        let scripts = try ["bash", "zsh", "fish"].map { shell in
            let script = try Program.run(["--generate-completion-script", shell])
            expectTrue(script.code == 0 && script.output.contains("print-request"), "\(shell)")
            return script.output
        }
        let bash = Process()
        bash.executableURL = URL(filePath: "/bin/bash")
        let press =
            "COMP_WORDS=(arbutus run --sel); COMP_CWORD=2; _arbutus arbutus --sel run; echo $COMPREPLY"
        bash.arguments = ["-c", scripts[0] + "\n" + press]
        let pipe = Pipe()
        bash.standardOutput = pipe
        try bash.run()
        let found = try pipe.fileHandleForReading.readToEnd() ?? Data()
        bash.waitUntilExit()
        expectEqual(
            String(decoding: found, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines),
            "--select")
    }

    @Test func aRunWritesItsFilesAndASecondOneReusesItsTasks() throws {
        let folder = FileManager.default.temporaryDirectory.path + "/arbutus-\(UUID().uuidString)"
        defer { Program.remove(folder) }
        let words = [
            "run", try RealData.forest("20160805"), "--out", folder + "/out", "--store", folder + "/store",
            "--json",
        ]
        for reused in [false, true] {
            // The program raises a low soft limit on open files instead of failing.
            let result = try Program.run(words, openFiles: 12)
            expectTrue(result.code == 0 && result.errorOutput.isEmpty)
            let json = try JSONSerialization.jsonObject(with: Data(result.output.utf8)) as? [String: Any]
            let summary = try unwrap(json)
            #expect(summary["state"] as? String == "done")
            #expect(summary["tasksReused"] as? Int == (reused ? summary["tasks"] as? Int : 0))
        }
        let files = try FileManager.default.contentsOfDirectory(atPath: folder + "/out")
        #expect(Set(files).isSuperset(of: ["ndvi.tif", "ndvi.png", "ndvi.pgw", "mosaic.json"]))
    }

    @Test func jsonLinesTellWarningsWithTheScenesThatTheyAreAbout() throws {
        let folder = FileManager.default.temporaryDirectory.path + "/arbutus-\(UUID().uuidString)"
        defer { Program.remove(folder) }
        let scenes = try [RealData.path(RealData.winter), RealData.forest("20160805")]
        let options = [
            "--datetime", "2017", "--step", "season", "--out", folder + "/out", "--store", folder + "/store",
            "--json-lines",
        ]
        let result = try Program.run(["run"] + scenes + options)
        expectTrue(result.code == 0 && result.errorOutput.isEmpty)
        let events = try result.output.split(separator: "\n").map { line in
            try #require(try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any])
        }
        func scenesOf(_ code: String) -> [String]? {
            events.first { $0["code"] as? String == code }?["scenes"] as? [String]
        }
        expectTrue(scenesOf("time") == [] && scenesOf("scene") == [RealData.winter])
        expectEqual(scenesOf("scenes_left_out"), nil)
        #expect(events.contains { $0["event"] as? String == "progress" && $0["percent"] is Int })
        expectTrue(
            events.last?["event"] as? String == "summary" && events.last?["state"] as? String == "done")
    }
}
