import Foundation
import Requests
import Synchronization
import TestSupport
import Testing
import Threads

@testable import Engine
@testable import Files
@testable import Platform

/// Tests reading scenes from unreliable HTTP servers. The mosaic must equal the one from local files.
struct ServerTests {
    private static let item = """
        {"type": "Feature", "id": "a", "collection": "sentinel-2-l2a", "properties": {},
         "assets": {"nir": {"href": "B08.tif", "raster:bands": [{"offset": -0.1, "scale": 0.0001}]}}}
        """

    /// Writes a scene of incompressible noise, so that each block needs a separate request.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        let nir = TinyBand(columns: 512, rows: 512) { x, y in Double(1100 + (x * 7919 + y * 104_729) % 8000) }
        try trial.scene(
            "a", ["B08": nir.with { $0.options = ["TILED=YES", "COMPRESS=DEFLATE"] }], item: Self.item)
        return trial
    }

    private func check(
        _ path: String, manner: @escaping @Sendable (MockServer.Request) -> MockServer.ResponseMode,
        headers: @escaping @Sendable (MockServer.Request) -> [String: String] = { _ in [:] }
    ) throws -> [MockServer.Request] {
        let trial = try trial()
        let expected = try trial.run(into: "local").values()
        let server = try MockServer(serving: trial.folder, responseMode: manner, headers: headers)
        trial.request.scenes = [server.address + path]
        let outcome = try trial.run()
        expectEqual(outcome.summary.failures, [])
        #expect(try equal(outcome.values(), expected))
        return server.requests
    }

    @Test func aConnectionThatBreaksInTheMiddleIsRetried() throws {
        let requests = try check("/a/item.json") { $0.number.isMultiple(of: 3) ? .truncated : .good }
        expectEqual(requests[2].range, requests[3].range)
    }

    @Test func aBusyServerIsRetried() throws {
        _ = try check("/a/item.json") { $0.number.isMultiple(of: 4) ? .refuse(503) : .good }
    }

    /// The URL is signed for GET only, and its signature contains a slash.
    @Test func aSignedAddressIsAskedForWithGetAlone() throws {
        let requests = try check("/a/item.json?sig=a/b") {
            $0.method == "HEAD" && $0.target.contains("?") ? .refuse(403) : .good
        }
        #expect(requests.contains { $0.target.contains("sig=a/b") })
    }

    @Test func aServerWithoutHeadIsAskedWithGet() throws {
        _ = try check("/a/item.json") { $0.method == "HEAD" ? .refuse(405) : .good }
    }

    /// Servers that generate an item while sending it announce no length.
    @Test func anItemOfUnknownLengthIsRead() throws {
        _ = try check("/a/item.json") { $0.target.hasSuffix(".json") ? .chunked : .good }
    }

    @Test func aMissingFileIsNamedAtOnce() throws {
        let trial = try trial()
        let server = try MockServer(serving: trial.folder)
        trial.request.scenes = [server.address + "/a/B09.tif"]
        #expect(thrownMessage { try trial.run() }.contains("404"))
        #expect(server.requests.count < 6)
    }

    /// GDAL waits half a minute for an answer, and asks again.
    @Test func aStopDoesNotWaitForASilentServer() throws {
        let trial = try trial()
        let (isPlanned, isRequested, answer) = (StopSignal(), StopSignal(), DispatchSemaphore(value: 0))
        let asked = Mutex<[String]>([])
        let server = try MockServer(serving: trial.folder) { request in
            guard isPlanned.isSet, let range = request.range else { return .good }
            asked.withLock { $0.append("\(request.target) \(range)") }
            if !isRequested.set() { answer.wait() }
            return .good
        }
        defer { answer.signal() }
        trial.request.scenes = [server.address + "/a/item.json"]
        let complaint = thrownMessage {
            try trial.run(stop: {
                guard !isPlanned.set() else { return isRequested.isSet }
                VirtualFile.forget("/vsicurl/\(server.address)/a/B08.tif")
                return false
            })
        }
        expectEqual(complaint, "\(JobCancelled())")
        let ranges = asked.withLock { $0 }
        expectEqual(ranges.count { $0 == ranges.first }, 1, "the run ends before GDAL asks again")
        try expectEqual(trial.names(), [])
    }

    private static func date(_ second: Int) -> String {
        "Tue, 14 Nov 2023 22:13:" + (second < 10 ? "0\(second)" : "\(second)") + " GMT"
    }

    /// The job's first cancellation check comes before the file is opened, the third while it is open.
    @Test(arguments: [1, 3], ["new", "same", "none"])
    func aFileThatTheServerReplacesGivesNoPixels(before checkNumber: Int, date: String) throws {
        let trial = try trial()
        let isReplaced = StopSignal()
        let server = try MockServer(serving: trial.folder) { _ in
            .good
        } headers: { _ in
            var headers = ["ETag": "\"\(isReplaced.isSet)\""]
            if date != "none" {
                headers["Last-Modified"] = Self.date(isReplaced.isSet && date == "new" ? 2 : 1)
            }
            return headers
        }
        trial.request.scenes = [server.address + "/a/item.json"]
        let questions = Mutex(0)
        let outcome = try trial.run(stop: {
            let number = questions.withLock { count in
                count += 1
                return count
            }
            guard number == checkNumber else { return false }
            isReplaced.set()
            // So small a file is in GDAL's memory since it was planned.
            VirtualFile.forget("/vsicurl/\(server.address)/a/B08.tif")
            return false
        })
        expectEqual(outcome.summary.failures.first?.contains("B08.tif changed"), true)
        #expect(try outcome.reasons().allSatisfy { $0 == .readFailed })
    }

    /// During a job, a host name may resolve to a mirror whose copy has another date, and an ETag that only
    /// reflects that date.
    @Test func theSameFileOnAMachineWithAnotherDateIsRead() throws {
        let trial = try trial()
        let expected = try trial.run(into: "local").values()
        let isMoved = StopSignal()
        let server = try MockServer(serving: trial.folder) { _ in
            .good
        } headers: { _ in
            let second = isMoved.isSet ? 2 : 1
            let tag = String(1_700_000_000 - 20 + second, radix: 16)
            return ["Last-Modified": Self.date(second), "ETag": "\"\(tag)-8000\""]
        }
        trial.request.scenes = [server.address + "/a/item.json"]
        let questions = Mutex(0)
        let outcome = try trial.run(stop: {
            let number = questions.withLock { count in
                count += 1
                return count
            }
            guard number == 1 else { return false }
            isMoved.set()
            VirtualFile.forget("/vsicurl/\(server.address)/a/B08.tif")
            return false
        })
        expectEqual(outcome.summary.failures, [])
        #expect(try equal(outcome.values(), expected))
    }

    /// GDAL caches files for the life of the process, and nodes run for a long time.
    @Test func aFileReplacedBetweenTwoJobsIsReadAnew() throws {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        let isReplaced = StopSignal()
        let server = try MockServer(
            serving: trial.folder, headers: { _ in ["Last-Modified": Self.date(isReplaced.isSet ? 2 : 1)] })
        for value in [2000.0, 3000] {
            trial.request.scenes = []
            try trial.scene("a", ["B08": TinyBand(columns: 64, rows: 64) { _, _ in value }], item: Self.item)
            let expected = try trial.run(into: "local").values()
            trial.request.scenes = [server.address + "/a/item.json"]
            #expect(try equal(trial.run().values(), expected))
            isReplaced.set()
        }
    }

    /// Mirrors may serve one file with different ETags or dates, and some servers send the current time.
    @Test(arguments: ["tags", "dates", "machines", "clock"])
    func aFileThatOnlySeemsToChangeIsRead(by sign: String) throws {
        _ = try check("/a/item.json") { _ in
            .good
        } headers: { request in
            let number = request.number % (sign == "machines" ? 2 : 60)
            let date = Self.date(sign == "tags" ? 0 : number)
            let tag = "\"\(sign == "dates" ? 0 : number)\""
            return sign == "clock"
                ? ["Last-Modified": date, "Date": date] : ["Last-Modified": date, "ETag": tag]
        }
    }
}
