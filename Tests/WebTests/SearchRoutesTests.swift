import Basics
import Foundation
import HTTPTypes
import Hummingbird
import Logging
import NIOCore
import Requests
import Services
import TestSupport
import Testing

@testable import Web

/// Tests the routes for searching and previewing scenes, against a catalogue on loopback.
@Suite(.tags(.sockets), .serialized, .timeLimit(.minutes(1))) struct SearchRoutesTests {
    /// A STAC API with two scenes; the second is cloudy.
    private static func catalogue() -> Router<BasicRequestContext> {
        @Sendable func item(_ id: String, _ day: Int, cloud: Int, _ origin: String) -> String {
            """
            {"type": "Feature", "id": "\(id)", "collection": "sentinel-2-l2a", "bbox": [15, 46, 16, 47],
             "properties": {"datetime": "2024-07-0\(day)T10:00:00Z", "grid:code": "MGRS-33TWM",
             "eo:cloud_cover": \(cloud)}, "assets": {"red": {"href": "\(origin)/\(id)/red.tif"},
             "nir": {"href": "\(origin)/\(id)/nir.tif"}, "scl": {"href": "\(origin)/\(id)/scl.tif"},
             "thumbnail": {"href": "\(origin)/\(id).png", "type": "image/png", "roles": ["thumbnail"]}}}
            """
        }
        let router = Router()
        router.post("search") { request, _ in
            let origin = "http://\(request.head.authority ?? "")"
            let items = [item("clear", 3, cloud: 2, origin), item("cloudy", 8, cloud: 60, origin)]
            return "{\"type\": \"FeatureCollection\", \"features\": [\(items.joined(separator: ","))]}"
        }
        router.get("collections") { _, _ in "{\"collections\": [{\"id\": \"sentinel-2-l2a\"}]}" }
        router.get("collections/sentinel-2-l2a/items/clear") { request, _ in
            item("clear", 3, cloud: 2, "http://\(request.head.authority ?? "")")
        }
        router.get("clear.png") { _, _ in
            ByteBuffer(bytes: [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A, 1])
        }
        return router
    }

    private func withNode(
        _ access: AccessRules = AccessRules(), _ body: (WebTestNode) async throws -> Void
    ) async throws {
        let ports = AsyncStream<Int>.makeStream()
        let application = Application(
            router: Self.catalogue(),
            configuration: ApplicationConfiguration(address: .hostname("127.0.0.1", port: 0)),
            onServerRunning: { ports.continuation.yield($0.localAddress?.port ?? 0) },
            logger: Logger(label: "catalogue") { _ in SwiftLogNoOpLogHandler() })
        let serving = Task { try await application.run() }
        defer { serving.cancel() }
        var port = 0
        for await found in ports.stream {
            port = found
            break
        }
        let service = SceneService(name: "mine", url: "http://127.0.0.1:\(port)")
        let testNode = try await WebTestNode(
            access, search: SceneSearch(ServiceList([service]), environment: [:]))
        try await body(testNode)
        try await testNode.stop()
    }

    private func search(_ more: String) -> String {
        "{\"inputs\": {\"indices\": [\"ndvi\"], \"bbox\": [15.2, 46.2, 15.3, 46.3], "
            + "\"search\": {\"stac\": \"mine\", \"datetime\": \"2024-07\"\(more)}}}"
    }

    @Test func aSearchGivesFootprintsAndTheScenesOfARequest() async throws {
        try await withNode { testNode in
            let services = try await testNode.ask("/search/services")
            #expect(String(decoding: services.body, as: UTF8.self).contains("\"name\":\"mine\""))
            let answer = try await testNode.ask("/search", method: "POST", body: search(""))
            expectEqual(answer.status, 200)
            let json = try JSONValue(parsing: answer.body)
            expectEqual(json["features"]?.list?.compactMap { $0["id"]?.text }, ["cloudy", "clear"])
            expectEqual(json["features"]?.list?.first?["geometry"]?["type"]?.text, "MultiPolygon")
            expectEqual(json["notes"]?.list?.isEmpty, false)
            struct Answer: Decodable { let inputs: MosaicRequest }
            let inputs = try JSONDecoder().decode(Answer.self, from: answer.body).inputs
            expectEqual(inputs.found?.map(\.id), ["cloudy", "clear"])
            expectEqual(inputs.search?.collections, ["sentinel-2-l2a"])
        }
    }

    @Test func nothingFoundSaysWhatWouldFindSomething() async throws {
        try await withNode { testNode in
            let answer = try await testNode.ask("/search", method: "POST", body: search(", \"max_cloud\": 1"))
            expectEqual(answer.status, 400)
            #expect(String(decoding: answer.body, as: UTF8.self).contains("use a cloud limit of 2"))
            let aimless = try await testNode.ask("/search", method: "POST", body: "{\"inputs\": {}}")
            expectEqual(aimless.status, 400)
            #expect(String(decoding: aimless.body, as: UTF8.self).contains("has no search"))
        }
    }

    @Test func aQuickLookIsAskedForByItem() async throws {
        try await withNode { testNode in
            func ask(_ id: String) async throws -> (status: Int, headers: [AnyHashable: Any], body: Data) {
                try await testNode.ask(
                    "/search/quicklook", method: "POST",
                    body: "{\"service\": \"mine\", \"collection\": \"sentinel-2-l2a\", \"id\": \"\(id)\"}")
            }
            let answer = try await ask("clear")
            expectTrue(answer.status == 200 && answer.body.count == 9)
            #expect(answer.headers["Content-Type"] as? String == "image/png")
            #expect(answer.headers["X-Content-Type-Options"] as? String == "nosniff")
            try await expectEqual(ask("none").status, 502)
            try await expectEqual(testNode.ask("/search/quicklook", method: "POST", body: "{}").status, 400)
        }
    }

    @Test func theIndicesOfTheFormAreThoseOfTheProgram() async throws {
        try await withNode { testNode in
            let answer = try await testNode.ask("/indices")
            let json = try JSONValue(parsing: answer.body)
            expectEqual(json["indices"]?.list?.map { $0["name"]?.text }, OutputLayer.builtInNames)
            let first = json["indices"]?.list?.first
            expectEqual(first?["title"]?.text, "Normalised difference vegetation index")
            let names = { (key: String) in json[key]?.list?.compactMap { $0["name"]?.text } ?? [] }
            expectEqual(names("reflectances"), OutputLayer.reflectanceNames)
            expectEqual(names("periods"), PeriodRule.allCases.map(\.rawValue))
            expectEqual(names("selections"), SelectionRule.offered.map(\.rawValue))
            expectEqual(names("colormaps"), Colormap.allCases.map(\.rawValue))
            expectEqual(names("classes"), CloudMask.knownClasses.map { "\($0)" })
        }
    }

    /// A form asks about one field at a time: there need be no scenes.
    @Test func aValueIsCheckedByItself() async throws {
        try await withNode { testNode in
            func check(_ inputs: String) async throws -> (Int, String) {
                let answer = try await testNode.ask(
                    "/processes/mosaic/check", method: "POST", body: "{\"inputs\": {\(inputs)}}")
                return (answer.status, String(decoding: answer.body, as: UTF8.self))
            }
            let formula = { (text: String) in
                "\"expressions\": [{\"name\": \"sr\", \"formula\": \"\(text)\"}]"
            }
            try await expectEqual(check(formula("nir / red")).0, 204)
            let wrong = try await check(formula("nir / rot"))
            expectTrue(wrong.0 == 400 && wrong.1.contains("unknown band"))
            try await expectEqual(check("\"mask_buffer\": 20000").0, 400)
            #expect(try await check("\"fill\": \"linear:60\"").1.contains("needs consecutive periods"))
            try await expectEqual(check("\"select\": \"count\", \"range\": [0, 10]").0, 204)
        }
    }

    /// A search makes the node contact other servers, so it needs the permission to submit jobs.
    @Test func aSearchNeedsTheRightToStartWork() async throws {
        try await withNode(AccessRules(token: "secret word")) { testNode in
            let refusal = try await testNode.ask("/search", method: "POST", body: search(""))
            expectEqual(refusal.status, 401)
            let services = try await testNode.ask("/search/services")
            expectEqual(services.status, 200)
        }
    }
}
