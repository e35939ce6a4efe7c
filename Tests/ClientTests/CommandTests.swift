import API
import ArgumentParser
import Foundation
import Requests
import TestSupport
import Testing

@testable import Client
@testable import arbutus

/// Tests the argument parsing and the output of the commands that talk to a cluster.
struct CommandTests {
    private let job = JobReport(
        jobID: "3450dfce8a6c00edaa92d95e64919697", status: "running", title: "ndvi", message: "no room",
        state: "running", phase: "waitingForRoom", run: 2, coordinator: "d3772cb97fb2f8cd", keepers: [],
        holders: [])

    @Test func exitCodesWithoutANode() {
        // Nobody listens at port 1.
        expectEqual(Arbutus.execute(["jobs", "--node", "http://127.0.0.1:1"]), ExitStatus.failed)
        expectEqual(Arbutus.execute(["jobs", "--node", "ftp://vm1"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["fetch", "3450"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["submit", "--node", "http://127.0.0.1:1"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["verify", "3450", "--share", "2"]), ExitStatus.usage)
        expectEqual(Arbutus.execute(["job", "3450", "--token-file", "/nowhere"]), ExitStatus.usage)
    }

    @Test func nodesComeFromFlagsThenFromTheEnvironment() throws {
        func nodes(_ words: [String], _ environment: [String: String]) throws -> [String] {
            let command = try unwrap(try Arbutus.parseAsRoot(["jobs"] + words) as? JobsCommand)
            return try command.cluster.addresses(environment).map(\.text)
        }
        let environment = ["ARBUTUS_NODES": "vm1:9000, http://vm2:8480 vm3"]
        try expectEqual(nodes([], [:]), ["http://127.0.0.1:8480"])
        try expectEqual(nodes([], environment), ["http://vm1:9000", "http://vm2:8480", "http://vm3:8480"])
        try expectEqual(
            nodes(["--node", "a:1", "--node", "b:2"], environment), ["http://a:1", "http://b:2"])
    }

    @Test func pathsBecomeAbsolute() {
        var request = MosaicRequest()
        request.scenes = ["A.SAFE", "../B", "/C", "https://x/D.tif", "./E.zip"]
        request.clip = "area.geojson"
        request.makePathsAbsolute(from: "/data/here")
        expectEqual(
            request.scenes,
            ["/data/here/A.SAFE", "/data/B", "/C", "https://x/D.tif", "/data/here/E.zip"])
        expectEqual(request.clip, "/data/here/area.geojson")
    }

    @Test func aClipOnThisMachineTravelsWithTheRequest() throws {
        let path = NSTemporaryDirectory() + "arbutus-clip-" + UUID().uuidString
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: path) } }
        var request = MosaicRequest()
        for (text, clip) in [("{\"type\": \"Polygon\"}\n", "{\"type\": \"Polygon\"}"), ("no JSON", path)] {
            try Data(text.utf8).write(to: URL(filePath: path))
            request.clip = path
            request.embedClip()
            expectEqual(request.clip, clip)
        }
        request.clip = "/nowhere/area.geojson"
        request.embedClip()
        expectEqual(request.clip, "/nowhere/area.geojson")
    }

    @Test func reportsAreFormatted() {
        expectEqual(
            WatchPrinter.line(.status(job)),
            "waiting for room, run 2, no room, coordinated by d3772cb97fb2f8cd")
        var counted = job
        (counted.phase, counted.message, counted.run) = ("running", nil, 1)
        (counted.tasksTotal, counted.tasksDone, counted.secondsLeft) = (48, 12, [50, 62])
        expectEqual(
            WatchPrinter.line(.status(counted)),
            "running, 12 of 48 tasks, 25 %, 1 min 2 s left, coordinated by d3772cb97fb2f8cd")
        expectEqual(
            WatchPrinter.bar(.status(counted), columns: 110, colour: false)?.hasPrefix("███████░░░"), true)
        expectEqual(
            WatchPrinter.line(.unreachable("vm1 fell silent")), "arbutus: vm1 fell silent; trying again")
        expectEqual(
            JobListing.text([job]).split(separator: "\n").last?.hasPrefix(job.jobID + "  running  "), true)
        #expect(JobListing.text([counted]).contains("  12 of 48, 25 %  "))
        #expect(JobListing.text(counted).contains("12 of 48, 25 %"))
        var dated = counted
        dated.created = "2026-07-15T12:05:31Z"
        #expect(JobListing.text([dated]).contains("  2026-07-15 "))
        let names = NodeNames([member(job.coordinator, "vm1"), member("aa", "vm2")])
        #expect(WatchPrinter.line(.status(counted), names).hasSuffix("coordinated by vm1"))
        #expect(JobListing.text(counted, names).contains("coordinator   vm1"))
        let progress = JobFetch.Progress(
            file: "ndvi.tif", bytesDone: 12_300_000, bytesTotal: 45_600_000, filesDone: 2, filesTotal: 8)
        expectEqual(FetchPrinter.line(progress), "downloading ndvi.tif: 12.3 MB of 45.6 MB, 2 of 8 files")
    }

    private func member(_ node: String, _ name: String?) -> MemberReport {
        MemberReport(node: node, name: name, state: "alive", address: "a:1", epoch: 1)
    }

    @Test func nodesAreCalledByTheirNames() {
        let names = NodeNames([
            member("3ac6c194496c154d", "b"), member("1ba6a14ceaf96d22", "a"), member("5067ed93a55e7a70", "a"),
            member("884ed5486d079418", nil),
        ])
        expectEqual(names["3ac6c194496c154d"], "b")
        expectEqual(
            names.list(["5067ed93a55e7a70", "3ac6c194496c154d", "1ba6a14ceaf96d22"]),
            "a 1ba6a1, a 5067ed, b")
        expectEqual(names["884ed5486d079418"], "884ed5486d079418")
        expectEqual(names["unknown"], "unknown")
    }

    @Test func aVerificationIsSummed() {
        var report = VerificationReport()
        report.total = 48
        report.drawn = 3
        func task(_ isEqual: Bool?) -> VerifiedTask {
            VerifiedTask(task: 1, maker: "a", checker: "b", isEqual: isEqual, reason: nil)
        }
        report.tasks = [task(true), task(true), task(true)]
        expectEqual(VerifyCommand.summary(report), "3 of 48 tasks recomputed: all equal")
        report.tasks = [task(true), task(false), task(nil)]
        expectEqual(
            VerifyCommand.summary(report),
            "2 of 48 tasks recomputed: 1 differ; 1 could not be recomputed")
        expectEqual(VerifyCommand.line(task(true)), "task 1: equal (computed by a, checked by b)")
    }
}
