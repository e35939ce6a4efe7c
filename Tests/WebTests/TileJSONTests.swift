import Basics
import TestSupport
import Testing

@testable import Web

/// Tests the bounds and centre in TileJSON documents, also across the antimeridian.
struct TileJSONTests {
    /// TileJSON 3.0.0, section 3.5.
    @Test func boundsOfTilesEndAt180Degrees() {
        let inside = Area(west: 13, south: 52, east: 14, north: 53)
        expectEqual(TileJSON.bounds(of: inside), [13, 52, 14, 53])
        expectEqual(TileJSON.middle(of: inside), 13.5)
        let across = Area(west: 179, south: -17, east: -177, north: -16)
        expectEqual(TileJSON.bounds(of: across), [-180, -17, 180, -16])
        expectEqual(TileJSON.middle(of: across), -179)
    }
}
