import Foundation
import TestSupport
import Testing

@testable import Requests

/// Tests the 256-entry colour palettes, which are interpolated between anchor colours.
struct PaletteTests {
    @Test(arguments: Colormap.allCases) func everyPaletteHas256EntriesAndItsAnchors(colormap: Colormap) {
        let palette = colormap.palette
        expectEqual(palette.entries.count, 256)
        expectEqual(palette.entries[0], RGB(0, 0, 0))
        for anchor in palette.anchors { expectEqual(palette.entries[anchor.entry], anchor.colour) }
    }

    @Test func rdylgnIsLinearBetweenItsAnchorsWithHalvesRoundedUp() {
        let entries = Colormap.rdylgn.palette.entries
        // One step of 63 from (165, 0, 38) to (248, 142, 82): 166.32, 2.25, 38.70.
        expectEqual(entries[2], RGB(166, 2, 39))
        // One step of 63 from (254, 254, 189) to (134, 203, 102): 252.10, 253.19, 187.62.
        expectEqual(entries[129], RGB(252, 253, 188))
        // 32 of 64 steps from (248, 142, 82) to (254, 254, 189): 251, 198, 135.5.
        expectEqual(entries[96], RGB(251, 198, 136))
    }

    @Test func greyRisesFromBlackToWhite() {
        let entries = Colormap.grey.palette.entries
        // 127 of 254 steps: 127.5.
        expectEqual(entries[128], RGB(128, 128, 128))
        expectTrue(entries[1] == RGB(0, 0, 0) && entries[255] == RGB(255, 255, 255))
    }

    /// Colours of matplotlib 3.11's viridis table at the same positions.
    @Test(arguments: [
        (1, RGB(68, 1, 84)), (65, RGB(58, 82, 139)), (128, RGB(33, 144, 140)), (191, RGB(91, 200, 99)),
        (255, RGB(253, 231, 37)),
    ])
    func viridisIsWithinTwoLevels(entry: Int, colour: RGB) {
        let ours = Colormap.viridis.palette.entries[entry]
        for (a, b) in [(ours.red, colour.red), (ours.green, colour.green), (ours.blue, colour.blue)] {
            #expect(abs(Int(a) - Int(b)) <= 2)
        }
    }

    @Test func snowBeginsBlueInTheBlues() {
        // NDSI 0.4 on −1…1: 1 + floor(254 · 0.7 + 0.5) = 179.
        let snow = Colormap.blues.palette.entries[179]
        let land = Colormap.blues.palette.entries[32]
        expectTrue(snow.blue > snow.red && land.red > land.blue)
        expectEqual(Palette.position(ofEntry: 128), 0.5)
    }

    /// Vegetation has an NDWI of −0.7 to −0.3, water one of 0.1 to 1.
    @Test(arguments: ColourVision.allCases) func waterIsNotVegetation(seenWith vision: ColourVision) {
        let entries = Colormap.water.palette.entries
        func entry(_ value: Double) -> RGB { entries[1 + Int(254 * (value + 1) / 2 + 0.5)] }
        for water in [0.1, 0.2, 0.4, 0.7, 1] {
            #expect(entry(water).blue > entry(water).red)
            for plants in [-0.7, -0.5, -0.3] {
                let difference = vision.difference(entry(water), entry(plants))
                #expect(difference > 30, "NDWI \(water) and \(plants) differ by \(difference)")
            }
        }
    }
}
