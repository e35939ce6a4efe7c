import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import Scenes

/// Tests filtering the scenes that a request lists by `datetime` and `max_cloud`.
struct SceneSelectorTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    /// Writes scene folders, each with a STAC item that gives its date and cloud cover.
    private func scenes(_ scenes: [(name: String, day: String, cloud: Double?)]) throws -> [String] {
        try scenes.map { name, day, cloud in
            try TinyRaster.band(10).write(try folder.preparePath("\(name)/B04.tif"))
            let clouds = cloud.map { ", \"eo:cloud_cover\": \($0)" } ?? ""
            try folder.write(
                """
                {"type": "Feature", "id": "\(name)", "collection": "sentinel-2-l2a", "properties":
                 {"datetime": "\(day)T10:00:00Z"\(clouds)}, "assets": {"red": {"href": "B04.tif"}}}
                """, to: "\(name)/item.json")
            return "\(folder.path)/\(name)"
        }
    }

    private func chosen(_ paths: [String], _ dates: String?, _ maxCloud: Double? = nil) throws
        -> SceneResolver.Resolution
    {
        var request = MosaicRequest()
        (request.scenes, request.maxCloud) = (paths, maxCloud)
        request.datetime = try dates.map { try DateRange($0) }
        return try SceneResolver(request: request).resolved()
    }

    @Test func onlyScenesWithUnknownValuesCauseAWarning() throws {
        let paths = try scenes([
            ("june", "2024-06-30", 5), ("july", "2024-07-01", 10), ("cloudy", "2024-07-31", 60.04),
            ("uncounted", "2024-07-15", nil),
        ])
        let inJuly = try chosen(paths, "2024-07")
        expectEqual(inJuly.scenes.map(\.id), ["july", "cloudy", "uncounted"])
        #expect(!inJuly.warnings.contains { $0.sentence.contains("left out") })
        let clear = try chosen(paths, "2024-07", 20)
        expectEqual(clear.scenes.map(\.id), ["july"])
        #expect(
            clear.warnings.map(\.sentence).contains(
                "left out 1 of 4 scenes for `datetime=2024-07` and `max_cloud=20`: "
                    + "uncounted (unknown cloud cover)"))
        try expectEqual(chosen(paths, nil).scenes.count, 4)
    }

    @Test func noSceneLeftIsAnError() throws {
        let paths = try scenes([("june", "2024-06-30", 5)])
        expectEqual(
            thrownMessage { try chosen(paths, "2025") },
            "no scene matches `datetime=2025`: the scenes are from 2024-06-30; choose dates such "
                + "as `datetime=2024`, or name "
                + "other scenes" + FormulaNames.inspectHint)
    }

    @Test func aRequestsLimitsAreThoseOfItsSearch() throws {
        let text = #"{"search": {"stac": "nodes"}, "datetime": "2024-07", "max_cloud": 20}"#
        let request = try JSONDecoder().decode(MosaicRequest.self, from: Data(text.utf8))
        expectTrue(request.search?.datetime?.text == "2024-07" && request.search?.maxCloud == 20)
    }
}
