import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests the precedence of band metadata from options, product profiles, STAC items, files and file names.
struct BandDescriptionTests {
    @Test func eachFieldComesFromTheFirstSourceThatHasIt() {
        let order: [FactOrigin] = [.option, .userProfile, .correction, .item, .file, .profile, .name]
        for first in order.indices {
            var sources = Dictionary(
                uniqueKeysWithValues: order[first...].map { ($0, BandFacts(unit: $0.rawValue)) })
            sources[.name]?.isClasses = true
            let merged = BandDescription(merging: sources, of: .int16)
            expectEqual(merged.unit, Fact(order[first].rawValue, order[first]))
            expectEqual(merged.isClasses, Fact(true, .name))
        }
    }

    @Test(arguments: [(0.002, 0.49), (0.01, nil)] as [(Double, Double?)])
    func theFilesOffsetIsKeptOnlyIfTheScalesAgree(scale: Double, offset: Double?) {
        let file = BandFacts(scale: Double(Float(0.002)), offset: 0.49)
        let merged = BandDescription(merging: [.item: BandFacts(scale: scale), .file: file], of: .uint8)
        expectTrue(merged.scale == Fact(scale, .item) && merged.offset?.value == offset)
    }

    @Test(
        arguments: [
            (.item, [1], 255, [1, 255]), (.item, [1], 0, [1]), (.option, [1], 255, [1]),
            (.option, [0], -9999, [0, -9999]),
            (.option, [], -9999, []), (.profile, [1], 255, [255]),
        ] as [(FactOrigin, [Double], Double, [Double])])
    func theFillOfAFileSurvivesOtherSources(
        origin: FactOrigin, declared: [Double], file: Double, all: [Double]
    ) {
        let merged = BandDescription(
            merging: [origin: BandFacts(nodata: declared), .file: BandFacts(nodata: [file])], of: .int16)
        expectTrue(merged.nodata?.value == all && !merged.assumesFill)
    }

    @Test func aMapAlmostRoundTheWorldCoversIt() {
        func footprint(_ south: Double, _ north: Double) -> Footprint {
            Footprint([[[-179.5, south], [179.5, south], [179.5, north], [-179.5, north]]])
        }
        let area = Area(west: 15, south: 46, east: 16, north: 47)
        expectTrue(footprint(-60, 90).touches(area) && !footprint(46, 47).touches(area))
    }

    @Test func timesBefore1970AreWritten() {
        expectEqual(Timestamp.text(-1), "1969-12-31T23:59:59Z")
    }
}
