import Basics
import Foundation
import RealData
import Requests
import TestSupport
import Testing

@testable import Scenes

/// Tests scene recognition on real Sentinel-2 data.
struct RealScenesTests {
    private func forest(_ day: String) throws -> Scene { try resolve(RealData.forest(day))[0] }

    @Test(arguments: ["20160805", "20160815"]) func aFolderOfLevel2AIsReadByItsNames(day: String) throws {
        let scene = try forest(day)
        expectTrue(scene.id == "S2A_35TLM_\(day)_0_L2A" && scene.level == "L2A" && scene.sensor == .sentinel2)
        expectEqual(scene.bands.keys.sorted(), ["blue", "green", "nir", "red"])
        #expect(scene.bands.values.allSatisfy { $0.grid.crs == CRS("EPSG:3035") && $0.grid.columns == 100 })
        expectEqual(scene.classification?.sample, .uint8)
    }

    @Test func the140DatesAreNoDuplicatesAndKeepTheirOrder() throws {
        var request = MosaicRequest()
        request.scenes = try RealData.paths(in: "forest").reversed()
        let scenes = try SceneResolver(request: request, needed: ["red", "nir"]).resolve()
        expectTrue(
            scenes.count == 140
                && scenes.map(\.id) == request.scenes.map { URL(filePath: $0).lastPathComponent })
    }

    /// `RadiometryGuard` must notice metadata that declare an offset of −1000 which is already applied.
    @Test(arguments: ["20160805", "20160815"]) func theGuardFindsAnOffsetAppliedTwice(day: String) throws {
        var scene = try forest(day)
        for key in scene.bands.keys { scene.bands[key]?.radiometry.offset = -1000 }
        for key in scene.bands.keys { scene.bands[key]?.radiometry.origin = .rasterBands }
        #expect(offsetChecked(scene).bands.values.allSatisfy { $0.radiometry.offset == 0 })
        for key in scene.bands.keys { scene.bands[key]?.radiometry.origin = .option }
        expectEqual(offsetChecked(scene), scene)
    }

    @Test func anL1CFolderOfJP2IsReadByFileNames() throws {
        let scene = try resolve(RealData.path(RealData.winter))[0]
        expectEqual(scene.level, "L1C")
        expectEqual(scene.tile, "33UUU")
        expectEqual(scene.acquired, 1_487_240_461)
        expectEqual(scene.bands.keys.sorted(), ["blue", "green", "nir", "red", "swir16", "swir22"])
        expectEqual(scene.bands["red"]?.grid.columns, 1536)
        expectEqual(scene.bands["swir16"]?.grid.columns, 768)
        expectEqual(scene.bands["swir16"]?.grid.pixelWidth, 20)
        expectEqual(scene.bands["red"]?.radiometry, Radiometry(scale: 1e-4, offset: 0, origin: .assumed))
        expectEqual(scene.classification, nil)
        expectEqual(scene.warnings.count, 2)
    }

    @Test func aMissingBandIsNamedWithThoseThatExist() {
        #expect {
            try resolve(RealData.path(RealData.winter), needed: ["red", "nir08"])
        } throws: { "\($0)".contains("has no band nir08; it has blue, green, nir, red, swir16, swir22") }
    }
}
