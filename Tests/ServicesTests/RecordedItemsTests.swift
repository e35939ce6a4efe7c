import Basics
import Foundation
import RealData
import Requests
import TestSupport
import Testing

@testable import Catalogues
@testable import Products
@testable import Scenes
@testable import Services

/// Tests that the fields which a search asks for are all that the reader of items uses.
struct RecordedItemsTests {
    /// Keeps the members that dotted paths name, as a server with the extension `fields` does.
    private func selected(_ value: JSONValue, _ paths: [String]) -> JSONValue {
        var kept: [String: JSONValue] = [:]
        for (name, member) in value.fields ?? [:] {
            let inner = paths.filter { $0.hasPrefix(name + ".") }.map { String($0.dropFirst(name.count + 1)) }
            kept[name] = paths.contains(name) ? member : inner.isEmpty ? nil : selected(member, inner)
        }
        return .object(kept)
    }

    /// Returns the recorded items. Those of Sentinel-2 also appear with Earth Search's keys for their assets.
    private func items() throws -> [JSONValue] {
        let names = [
            "B02": "blue", "B03": "green", "B04": "red", "B08": "nir", "B8A": "nir08", "SCL": "scl",
        ]
        let recorded = try RealData.paths(in: "stac").flatMap { path in
            let json = try JSONValue(parsing: Data(contentsOf: URL(filePath: path)))
            return json["features"]?.list ?? (json["type"]?.text == "Feature" ? [json] : [])
        }
        return recorded
            + recorded.compactMap { item in
                guard var fields = item.fields, let assets = item["assets"]?.fields, assets["B04"] != nil
                else { return nil }
                fields["assets"] = .object(Dictionary(assets.map { (names[$0] ?? $0, $1) }) { $1 })
                return .object(fields)
            }
    }

    @Test(arguments: SceneService.builtIn) func aSearchGivesTheScenesOfTheCompleteItems(
        _ service: SceneService
    )
        throws
    {
        let reader = ItemReader(required: ["red", "nir"])
        func scene(_ item: JSONValue) throws -> FoundScene {
            try reader.scene(Json(Array(item.written(indented: false).utf8)))
        }
        let assets = service.assets(of: reader.bands)
        let search = try unwrap(ItemSearch.all(SceneFilter(), collections: [], assets: assets).first)
        guard let paths = search.members(isPlain: false)["fields"]?["include"]?.list?.compactMap(\.text)
        else { return #expect(assets.isEmpty, "a service gets complete items unless its assets are known") }
        // Assets are selected only in the default collections, which have Sentinel-2 under these keys.
        let all = try items().filter { item in assets.allSatisfy { item["assets"]?[$0] != nil } }
        #expect(all.count > 20)
        for item in all { try expectEqual(scene(selected(item, paths)), scene(item)) }
    }
}
