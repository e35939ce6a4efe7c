import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Cluster
@testable import Engine
@testable import Entries
@testable import Files
@testable import Formats
@testable import Plans
@testable import Projection
@testable import Requests
@testable import Vectors
@testable import Web

/// Tests every limit in Limits.md and Guards.md: exceeding it by one must give an error that states it.
@Suite(.tags(.sockets)) struct LimitsTests {
    private static let manual = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../docs")

    /// Parses the manual into each limit's value and its digits as printed, keyed by the limit's name.
    private static func listed() throws -> [String: (most: Int, number: String)] {
        var limits: [String: (Int, String)] = [:]
        let pages = try ["reference/Limits.md", "design/Guards.md"].map {
            try String(contentsOf: manual.appending(path: $0), encoding: .utf8)
        }
        for line in pages.joined(separator: "\n").split(separator: "\n") {
            let cells = line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            guard cells.count == 3, let match = cells[1].wholeMatch(of: /([0-9,]+)( KiB| MiB)?/) else {
                continue
            }
            let number = match.1.filter(\.isNumber)
            limits[cells[0]] = (
                try unwrap(Int(number)) << (match.2.map { $0 == " KiB" ? 10 : 20 } ?? 0), String(number)
            )
        }
        return limits
    }

    /// Sends an input of the given size, and returns the error message.
    private typealias Probe = (Int) async throws -> String

    private func text(_ count: Int, _ part: String = "x") -> String { part.repeated(count) }

    private func refusal(_ work: () throws -> Any) -> String {
        do { return "taken as \(type(of: try work()))" } catch { return "\(error)" }
    }

    private func overHTTP(_ testNode: WebTestNode) -> [String: Probe] {
        func post(_ path: String, _ body: String) async throws -> String {
            let answer = try await testNode.ask(path, method: "POST", body: body)
            #expect([400, 413].contains(answer.status), "\(path)")
            return String(decoding: answer.body, as: UTF8.self)
        }
        func announce(_ path: String, _ bytes: Int) async throws -> String {
            try await testNode.answer(toLines: [
                "POST \(path) HTTP/1.1", "Host: localhost", "Content-Length: \(bytes)",
            ])
        }
        /// The HTTP library rejects oversized headers without a message.
        func header(_ lines: [String], _ limit: Int) async throws -> String {
            let answer = try await testNode.answer(
                toLines: ["GET /jobs HTTP/1.1", "Host: localhost"] + lines)
            return answer.hasPrefix("HTTP/1.1 400") ? "\(limit)" : "taken"
        }
        let (job, search) = ("/processes/mosaic/execution", "/stac/search")
        return [
            "size of a job request": { try await announce(job, $0) },
            "values in a job request": { try await post(job, "[" + text($0 - 2, "1,") + "1]") },
            "depth of a job request": { try await post(job, text($0, "[") + text($0, "]")) },
            "values in the clip of a job request": {
                try await post(job, #"{"inputs":{"clip":{"a":["# + text($0 - 4, "1,") + "1]}}}")
            },
            "values in any list of a job request": {
                try await post(job, #"{"inputs":{"mask":["# + text($0 - 1, "1,") + "1]}}")
            },
            "size of a STAC search or map entry": { try await announce(search, $0) },
            "values in a search or map entry": { try await post(search, "[" + text($0 - 2, "1,") + "1]") },
            "depth of a search or map entry": { try await post(search, text($0, "[") + text($0, "]")) },
            "size of a text filter": { try await post(search, "{\"filter\":\"\(text($0))\"}") },
            "depth of a text filter": {
                try await post(search, "{\"filter\":\"\(text($0, "("))a=1\(text($0, ")"))\"}")
            },
            "names in `collections`, `fields` or `sortby`": {
                try await post(search, "{\"sortby\":\"\(text($0, "a,"))\"}")
            },
            "URL, or one header": { try await header(["A: " + text($0)], $0 >> 10) },
            "all headers": { bytes in
                try await header((1...4).map { "A\($0): " + text(bytes / 4) }, bytes >> 10)
            },
            "number of headers": { try await header((3...$0).map { "A\($0): x" }, $0 - 1) },
            "file of entries": { try await announce("/entries/import?name=a.csv", $0) },
            "name of an entry": { try await post("/entries", entry("name", text($0))) },
            "note of an entry": { try await post("/entries", entry("note", text($0))) },
            "creator of an entry": { try await post("/entries", entry("creator", text($0))) },
        ]
    }

    private func entry(_ key: String, _ value: String) -> String {
        #"{"type":"Feature","geometry":{"type":"Point","coordinates":[15,47]},"#
            + #""properties":{"\#(key)":"\#(value)"}}"#
    }

    private func inJobs() -> [String: Probe] {
        func job(_ change: (inout MosaicRequest) -> Void) -> String {
            var request = MosaicRequest()
            request.scenes = ["/a"]
            change(&request)
            return refusal { try request.validate() }
        }
        func formula(_ text: String, name: String = "a") -> String {
            job { $0.expressions = [NamedExpression(name: name, formula: text)] }
        }
        return [
            "scenes": { count in job { $0.scenes = (0..<count).map { "/\($0)" } } },
            "bytes of a path": { count in job { $0.scenes = [text(count)] } },
            "characters of the title": { count in job { $0.title = text(count) } },
            "clip in the request": { count in job { $0.clip = text(count, "{") } },
            "zones in the request": { count in job { $0.fields = text(count, "{") } },
            "`crs`": { count in job { $0.crs = text(count) } },
            "indices and expressions": { count in
                job { $0.expressions = (0..<count).map { NamedExpression(name: "a\($0)", formula: "red") } }
            },
            "characters of an expression's name": { formula("red", name: text($0)) },
            "bytes of an expression": { formula(text($0)) },
            "depth of an expression": { formula(text($0, "(") + "red" + text($0, ")")) },
            "layers": { count in
                job { $0.layers = Dictionary(uniqueKeysWithValues: (0..<count).map { ("a\($0)", "/a") }) }
            },
            "pixels of a sheet's side": { count in job { $0.sheets = count + 511 } },
        ]
    }

    private func inFiles(_ folder: String) -> [String: Probe] {
        /// Uses a sparse file that begins with `start`.
        func clip(_ name: String, _ start: String, bytes: Int = 0) throws -> String {
            try Data(start.utf8).write(to: URL(filePath: "\(folder)/\(name)"))
            if bytes > 0 { expectEqual(truncate("\(folder)/\(name)", bytes), 0) }
            return refusal {
                try Clip.read("\(folder)/\(name)", near: Area(west: 0, south: 0, east: 1, north: 1))
            }
        }
        return [
            "GeoJSON other than a FeatureCollection": { try clip("a.geojson", "{", bytes: $0) },
            "values in a GeoJSON file": { try clip("b.geojson", "{" + text($0 - 2, ",")) },
            "KML": { try clip("a.kml", "<kml>", bytes: $0) },
        ]
    }

    /// Limits that only minutes of input reach. The tests of their modules reach smaller ones.
    private static let constants = [
        "mosaics of a series": MosaicPeriod.maxMosaics, "sheets": SheetPart.maxCount,
        "tasks": Planner.maxTasks,
        "plan in a cluster": JobContent.byteLimit, "clip near the scenes, as GeoJSON": VectorFile.maxBytes,
        "zones in a cluster job": FieldLimit.nodeLimit.rows,
        "vertices of these zones": FieldLimit.nodeLimit.corners,
        "entries in one file": EntryLimits.entries, "vertices of an entry": Entry.pointLimit,
        "XML of a scene": MetadataElement.sizeLimit, "dates of Sen's slope": Statistic.maxSenValues,
        "operations per pixel": PlanGraph.maxCost,
        "working memory per thread": PlanGraph.maxBytes, "names of `--let`": OutputLayer.maxLets,
        "models": MosaicRequest.maxModels, "file of a model": ModelStore.maxFileBytes,
        "models in the request": MosaicRequest.maxInlineModelBytes,
        "classes of a model": OutputClass.maxCount, "other jobs as inputs": JobHeader.maxInputs,
    ]

    @Test(.timeLimit(.minutes(5))) func pastEachLimitIsARefusalThatNamesIt() async throws {
        let testNode = try await WebTestNode()
        let probes = overHTTP(testNode).merging(inJobs()) { $1 }.merging(inFiles(testNode.folder)) { $1 }
        let listed = try Self.listed()
        expectEqual(Set(listed.keys), Set(probes.keys).union(Self.constants.keys))
        for (what, limit) in listed {
            guard let probe = probes[what] else {
                expectEqual(Self.constants[what], limit.most, "\(what)")
                continue
            }
            let refusal = try await probe(limit.most + 1)
            #expect(
                refusal.split { !$0.isNumber }.contains(limit.number[...]), "\(what): \(refusal.prefix(300))")
        }
        try await expectEqual(testNode.ask("/healthz").status, 200)
        try await testNode.stop()
    }
}
