import Foundation
import FoundationNetworking
import TestSupport
import Testing

@testable import DataShare

/// Tests the data share end to end, from an inserted row to a downloadable image, with a real node, a real
/// database and a catalogue of sample scenes.
@Suite(
    .tags(.system, .sharedFixture), .enabled(if: PostgresServer.programs != nil, PostgresServer.reason),
    .enabled(if: Command.isBuilt, "the arbutus executable does not lie beside the tests"),
    .timeLimit(.minutes(5)))
struct NodeTests {
    @Test func rowsBecomeImages() async throws {
        let folder = FileManager.default.temporaryDirectory.path + "/share-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        let sample = try Command(["sample", "--out", folder + "/scenes", "--size", "256", "--granules", "1"])
        expectEqual(sample.end(), 0)
        let names = try FileManager.default.contentsOfDirectory(atPath: folder + "/scenes")
        let scene =
            folder + "/scenes/" + (try unwrap(names.first { !$0.hasPrefix(".") && !$0.contains(".") }))
        let catalogue = try Command(
            [Self.root + "/scripts/lib/benchmarks/catalogue.py", scene], program: "/usr/bin/python3")
        defer { _ = catalogue.end() }

        let database = try PostgresServer.shared.get().database()
        let session = try database.session()
        try session.run(script: LegacyOverlays.table)
        let web = try FreePort.take()
        let node = try Command(
            [
                "node", "--name", "vm1", "--data", folder + "/vm1", "--listen",
                "127.0.0.1:\(FreePort.take())",
                "--web", "127.0.0.1:\(web)", "--scene-root", folder + "/scenes", "--slots", "1", "--memory",
                "1GB",
            ],
            environment: [
                "ARBUTUS_SHARE_POSTGRES":
                    "host=127.0.0.1 port=\(database.port) user=postgres dbname=\(database.name)",
                "ARBUTUS_SHARE_OVERLAY_CATALOGUE": "earth-search",
                "ARBUTUS_SOURCES_EARTH_SEARCH_URL": try catalogue.line(),
            ])
        defer { _ = node.end() }
        try await database.waitForTables()

        let box = try Self.box(of: scene)
        func ask(_ scene: String, clip: String? = nil, fields: String? = nil) throws {
            try session.run(
                """
                INSERT INTO mosaic_request (request) VALUES (jsonb_build_object(
                    'indices', '["ndvi"]'::jsonb, 'scenes', jsonb_build_array($1::text), 'clip', $2::jsonb,
                    'fields', $3::jsonb))
                """, [scene, clip, fields])
        }
        try ask(scene)
        let corners = "[\(box.west),\(box.south)],[\(box.east),\(box.south)],[\(box.east),\(box.north)]"
        let polygon = "{\"type\":\"Polygon\",\"coordinates\":[[\(corners),[\(box.west),\(box.south)]]]}"
        try ask(scene, clip: polygon)
        // This file is outside the folder that the node shares.
        let secret = folder + "/secret.tif"
        try Data("mine".utf8).write(to: URL(filePath: secret))
        try ask(secret)
        try LegacyOverlays.ask(1, session, corners: [box.south, box.east, box.north, box.west])
        try await database.waitForEnd(of: 4)
        let ends = try session.run(Self.requestsWithOverlayLast)
        expectEqual(ends.map { $0["state"] }, ["complete", "complete", "failed", "complete"], "\(ends)")
        expectEqual(ends[2]["error"]?.contains("\(secret) is not below the scene_roots"), true)
        try expectEqual(session.run("SELECT count(*) AS rows FROM mosaic")[0]["rows"], "3")

        try ask(
            scene,
            fields: "{\"type\":\"Feature\",\"properties\":{\"name\":\"plot\"},\"geometry\":\(polygon)}")
        try await database.waitForEnd(of: 5)
        let last = try session.run(
            "SELECT state, error, job FROM mosaic_request ORDER BY created DESC LIMIT 1")[0]
        expectEqual(last["state"], "complete", "\(last)")
        try await checkTable(of: last["job"], at: web)

        let picture = try unwrap(try session.run("SELECT file_path FROM overlays")[0]["file_path"])
        #expect(picture.hasPrefix("http://127.0.0.1:\(web)/artifacts/"))
        try await check(picture, fills: box)
    }

    /// The overlay's request dates from the start of the node's transaction, which may precede the others.
    private static let requestsWithOverlayLast: StaticString =
        "SELECT state, error FROM mosaic_request ORDER BY overlay NULLS FIRST, created"

    typealias Box = (west: Double, south: Double, east: Double, north: Double)

    /// Checks the zonal statistics of the requested field.
    private func checkTable(of job: String?, at web: Int) async throws {
        let job = try unwrap(job).replacing("-", with: "")
        let table = try await Self.bytes("http://127.0.0.1:\(web)/artifacts/\(job)/ndvi.csv")
        #expect(String(decoding: table, as: UTF8.self).contains("\nplot,"))
    }

    /// Checks that the image's extent matches the corners in its row.
    private func check(_ picture: String, fills box: Box) async throws {
        let png = try await Self.bytes(picture)
        let world = String(
            decoding: try await Self.bytes(picture.replacing(".png", with: ".pgw")), as: UTF8.self
        )
        .split(separator: "\n").compactMap { Double($0) }
        // IHDR: width and height, big endian, from byte 16.
        let size = [16, 20].map { place in Double(png[place..<place + 4].reduce(0) { $0 << 8 | Int($1) }) }
        let (left, top) = (world[4] - world[0] / 2, world[5] - world[3] / 2)
        #expect(abs(left - Self.mercator(box.west, 0).x) < 0.01)
        #expect(abs(top - Self.mercator(0, box.north).y) < 0.01)
        #expect(abs(left + size[0] * world[0] - Self.mercator(box.east, 0).x) < 0.01)
        #expect(abs(top + size[1] * world[3] - Self.mercator(0, box.south).y) < 0.01)
    }

    private static let root = URL(filePath: #filePath).deletingLastPathComponent().path + "/../.."

    /// The middle of a scene, in degrees.
    private static func box(of scene: String) throws -> Box {
        let item = URL(filePath: scene).appending(path: URL(filePath: scene).lastPathComponent + ".json")
        let json = try JSONSerialization.jsonObject(with: Data(contentsOf: item))
        let box = try unwrap((json as? [String: Any])?["bbox"] as? [Double])
        let (width, height) = (box[2] - box[0], box[3] - box[1])
        return (box[0] + width / 4, box[1] + height / 4, box[2] - width / 4, box[3] - height / 4)
    }

    /// EPSG:3857 of a place in degrees.
    private static func mercator(_ longitude: Double, _ latitude: Double) -> (x: Double, y: Double) {
        let radius = 6_378_137.0
        return (radius * longitude * .pi / 180, radius * log(tan(.pi / 4 + latitude * .pi / 360)))
    }

    private static func bytes(_ address: String) async throws -> Data {
        try await URLSession.shared.data(from: try unwrap(URL(string: address))).0
    }
}

extension TestDatabase {
    /// Returns when a node has made the share's tables.
    func waitForTables() async throws {
        let session = try session()
        try await eventually("the tables exist") { try ShareSchema.version(in: session) > 0 }
    }

    /// Returns when so many requests have ended.
    func waitForEnd(of count: Int) async throws {
        let session = try session()
        try await eventually("\(count) requests have ended") {
            try session.run("SELECT FROM mosaic_request WHERE state NOT IN ('waiting', 'running')").count
                >= count
        }
    }
}

/// A process that ends with its stdin, or when it is told to.
private final class Command {
    static let path = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path + "/arbutus"
    static let isBuilt = FileManager.default.isExecutableFile(atPath: path)

    private let process = Process()
    private let (input, output) = (Pipe(), Pipe())
    private let isServer: Bool

    init(_ words: [String], program: String = Command.path, environment: [String: String] = [:]) throws {
        isServer = words[0] != "sample"
        process.executableURL = URL(filePath: program)
        process.arguments = words
        process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
        (process.standardInput, process.standardOutput) = (input, output)
        try process.runWithSignalsUnblocked()
    }

    deinit { if process.isRunning { kill(process.processIdentifier, SIGKILL) } }

    /// The first line that it prints.
    func line() throws -> String {
        var bytes = Data()
        while bytes.last != 0x0A {
            let next = output.fileHandleForReading.readData(ofLength: 1)
            guard !next.isEmpty else { break }
            bytes += next
        }
        return String(decoding: bytes.dropLast(), as: UTF8.self)
    }

    /// Ends a server, and waits for anything else.
    func end() -> Int32 {
        if isServer { process.terminate() }
        process.waitUntilExit()
        return process.terminationStatus
    }
}
