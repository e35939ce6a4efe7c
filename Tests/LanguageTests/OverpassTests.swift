import TestSupport
import Testing

@testable import Basics
@testable import Plans
@testable import Requests

/// Tests the grouping of scenes by satellite overpass (Rules.md, Passes).
struct OverpassTests {
    private static let day = 18_000.0 * 86_400

    private func scene(
        _ id: String, _ sensor: Scene.Sensor, at time: Double?, datatake: String? = nil, zone: Int = 33
    ) -> Scene {
        var scene = TinyPlan.scene(id, TinyPlan.grid(64, 64, crs: CRS("EPSG:326\(zone)")))
        (scene.sensor, scene.acquired, scene.datatake) = (sensor, time.map { Self.day + $0 }, datatake)
        return scene
    }

    /// Returns, for each scene, the index of the first scene of its overpass.
    private func passes(_ scenes: [Scene]) -> [Int] {
        let numbers = Overpasses(scenes).numbers
        return numbers.map { number in numbers.firstIndex(of: number)! }
    }

    @Test func tilesOfOnePassBelongTogether() {
        let scenes = [
            scene("S2A_33TWM_20200805_0_L2A", .sentinel2, at: 36_370),
            scene("S2A_33TXM_20200805_0_L2A", .sentinel2, at: 36_384),
            // These scenes come from the next orbit, another satellite in formation, and another day.
            scene("S2A_33TWN_20200805_0_L2A", .sentinel2, at: 36_370 + 98 * 60),
            scene("S2C_33TWM_20200805_0_L2A", .sentinel2, at: 36_400),
            scene("S2A_33TWM_20200815_0_L2A", .sentinel2, at: 36_370 + 10 * 86_400),
        ]
        expectEqual(passes(scenes), [0, 0, 2, 3, 4])
        expectEqual(passes(scenes.reversed()), [0, 1, 2, 3, 3])
    }

    @Test func rowsOfLandsatAreOnePass() {
        let scenes = [
            scene("LC08_L2SP_191027_20200805_20200812_02_T1", .landsat, at: 0),
            scene("LC08_L2SP_191028_20200805_20200812_02_T1", .landsat, at: 0),
            // This scene has a time of day; the others have only a date.
            scene("LC81910292020218LGN00", .landsat, at: 35_900),
            scene("LC09_L2SP_191028_20200805_20200812_02_T1", .landsat, at: 0),
            scene("LC08_L2SP_191027_20200821_20200828_02_T1", .landsat, at: 16 * 86_400),
        ]
        expectEqual(passes(scenes), [0, 0, 0, 3, 4])
    }

    @Test func harmonisedTilesKeepTheirSatellites() {
        let scenes = [
            scene("HLS.S30.T33TWM.2020218T100601.v2.0", .sentinel2, at: 36_361),
            scene("HLS.L30.T33TWM.2020218T100202.v2.0", .sentinel2, at: 36_122),
            scene("HLS.L30.T33TXM.2020218T100202.v2.0", .landsat, at: 36_122),
            scene("T33TXM_20200805T100601", .plain, at: 36_361),
            scene("Sentinel-2 north 2020-08-05", .plain, at: 0), scene("s2_south_20200805", .plain, at: 0),
            scene("landsat8_20200805", .plain, at: 0), scene("sentinel-1_20200805", .plain, at: 0),
        ]
        expectEqual(passes(scenes), [0, 1, 1, 0, 0, 0, 1, 7])
    }

    /// Images of one place taken minutes apart are not tiles of one overpass.
    @Test func scenesOfUnknownSatellitesStandAlone() {
        let scenes = [
            scene("flight-1", .plain, at: 36_000), scene("flight-2", .plain, at: 36_000),
            scene("S2A", .sentinel2, at: nil), scene("S2A_2", .sentinel2, at: nil),
        ]
        expectEqual(passes(scenes), [0, 1, 2, 3])
    }

    @Test func aPassAcrossMidnightIsOne() {
        let scenes = [
            scene("S2B_01VCH_0", .sentinel2, at: 86_395), scene("S2B_01VCG_0", .sentinel2, at: 86_409),
        ]
        expectEqual(passes(scenes), [0, 0])
    }

    @Test func theOrderWithinAPassIsNotThatOfTheRequest() {
        let a = scene("S2A_33TWM", .sentinel2, at: 36_370)
        let b = scene("S2A_34TCS", .sentinel2, at: 36_380, zone: 34)
        let c = scene("S2A_33TXM", .sentinel2, at: 36_384)
        let other = scene("S2B_33TWM", .sentinel2, at: 5 * 86_400)
        for scenes in [[b, other, c, a], [c, other, a, b], [a, other, b, c]] {
            let order = Overpasses(scenes).order(scenes, in: CRS("EPSG:32633")).map { scenes[$0].id }
            expectEqual(order, ["S2A_33TWM", "S2A_33TXM", "S2A_34TCS", "S2B_33TWM"])
        }
    }

    /// The grouping is part of a task's key only where it affects the result.
    @Test func passesAreDescribedWhereTheyDecide() throws {
        let one = [scene("S2A_1", .sentinel2, at: 36_000), scene("S2A_2", .sentinel2, at: 36_010)]
        let two = [scene("S2A_1", .sentinel2, at: 36_000), scene("S2A_2", .sentinel2, at: 90_000_000)]
        func key(_ scenes: [Scene], _ rule: SelectionRule) throws -> [UInt8] {
            var plan = try TinyPlan.plan(TinyPlan.grid(64, 64), scenes)
            plan.rules.select = rule
            return plan.description(of: plan.tasks[0]).bytes
        }
        for rule in [SelectionRule.mean, .median, .quartile, .medoid, .count] {
            #expect(try key(one, rule) != key(two, rule), "\(rule)")
        }
        for rule in [SelectionRule.first, .newest, .min, .max] {
            try expectEqual(key(one, rule), key(two, rule), "\(rule)")
        }
    }
}
