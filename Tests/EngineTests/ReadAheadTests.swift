import Files
import Foundation
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Engine

/// Tests concurrent prefetching of blocks from HTTP servers. The mosaic must equal the one from local files.
struct ReadAheadTests {
    /// Two bands of noise, which does not compress: 32 blocks of 128 KB.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob().unmasked
        trial.setFormula("(nir - red) / (nir + red)")
        trial.request.offset = 0
        var bands: [String: TinyBand] = [:]
        for (name, factor) in [("B04", 7919), ("B08", 104_729)] {
            let noise = TinyBand(columns: 1024, rows: 1024) { x, y in
                Double(1100 + (x * factor + y * 31_337 + x * y % 4099) % 8000)
            }
            bands[name] = noise.with { $0.options = ["TILED=YES", "COMPRESS=DEFLATE"] }
        }
        try trial.scene("a", bands)
        return trial
    }

    /// Measures the peak number of concurrent requests at a server.
    private final class ConcurrencyGauge: Sendable {
        private let state = Mutex((now: 0, peak: 0))
        var peak: Int { state.withLock { $0.peak } }

        /// Counts a request while `body` runs.
        func count(during body: () -> Void) {
            state.withLock { $0 = ($0.now + 1, max($0.peak, $0.now + 1)) }
            body()
            state.withLock { $0.now -= 1 }
        }
    }

    /// Renders from a server with two threads, and compares with the disk.
    private func run(
        connections: Int? = nil,
        manner: @escaping @Sendable (MockServer.Request) -> MockServer.ResponseMode = { _ in .good }
    ) throws -> [MockServer.Request] {
        let trial = try trial()
        let local = try trial.run(into: "local")
        let server = try MockServer(serving: trial.folder, responseMode: manner)
        if let connections {
            ServerReads.shared.limit(String(server.address.dropFirst("http://".count)), to: connections)
        }
        let item = """
            {"type": "Feature", "id": "a", "properties": {},
             "assets": {"red": {"href": "B04.tif", "raster:scale": 0.0001},
                        "nir": {"href": "B08.tif", "raster:scale": 0.0001}}}
            """
        try item.write(toFile: trial.folder + "/a/item.json", atomically: true, encoding: .utf8)
        trial.request.scenes = [server.address + "/a/item.json"]
        let remote = try trial.run(threads: 2)
        expectEqual(remote.summary.failures, [])
        try expectEqual(remote.bytes("shown.tif"), local.bytes("shown.tif"))
        return server.requests
    }

    private func ranges(_ requests: [MockServer.Request], of name: String) -> [ClosedRange<Int>] {
        requests.filter { $0.target.hasSuffix(name) }.compactMap(\.range).sorted {
            $0.lowerBound < $1.lowerBound
        }
    }

    /// The server holds back all blocks until it has more requests for them than the job has threads.
    @Test func manyBlocksAreAskedForAtOnceAndNoneTwice() throws {
        let load = ConcurrencyGauge()
        let requests = try run { request in
            guard let range = request.range, range.lowerBound > 0 else { return .good }
            // The test's own thread reports a timeout, by its check of the peak.
            load.count { try? eventually("three blocks are requested at once") { load.peak > 2 } }
            return .good
        }
        #expect(load.peak > 2)
        for name in ["B04.tif", "B08.tif"] {
            let ranges = ranges(requests, of: name)
            #expect(zip(ranges, ranges.dropFirst()).allSatisfy { $0.upperBound < $1.lowerBound }, "\(ranges)")
            // Adjacent blocks share a request; there are 16 blocks.
            #expect(ranges.count < 12, "\(ranges)")
        }
    }

    /// A long-running node keeps file headers between jobs.
    @Test func theNextJobKnowsTheHeaders() throws {
        let trial = try trial()
        let server = try MockServer(serving: trial.folder, headers: { _ in ["ETag": "a"] })
        trial.request.scenes = [server.address + "/a/B08.tif"]
        trial.request.bands = ["nir": 1]
        trial.setFormula("nir")
        _ = try trial.run()
        let before = server.requests.count
        trial.setFormula("nir * 0.5")
        _ = try trial.run()
        let asked = server.requests.dropFirst(before)
        #expect(!asked.contains { $0.range?.contains(1000) == true }, "\(asked)")
    }

    @Test func aHostIsNotAskedForMoreThanItTakes() throws {
        let load = ConcurrencyGauge()
        _ = try run(connections: 1) { _ in
            // This simulates the latency of a distant server.
            load.count { Thread.sleep(forTimeInterval: 0.03) }
            return .good
        }
        expectEqual(load.peak, 1)
    }

    @Test(arguments: [429, 503]) func aServerThatIsBusyInBetweenIsRetried(status: Int) throws {
        let requests = try run { $0.number.isMultiple(of: 5) ? .refuse(status) : .good }
        #expect(requests.count > 5)
    }
}
