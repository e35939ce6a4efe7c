import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Engine
@testable import Formats
@testable import Plans
@testable import Platform
@testable import Projection
@testable import Render
@testable import Requests

/// Tests that computing only the pixels under sample points gives the same records as computing all pixels.
struct SparsePixelsTests {
    /// Writes three cloudy dates, and seeded points of which some share a pixel.
    private func points() throws -> TrialJob {
        let trial = try TrialJob()
        trial.request.offset = 0
        trial.request.provenance = false
        for date in 0..<3 {
            var bands: [String: TinyBand] = [:]
            for (band, name) in ["B04", "B08", "SCL"].enumerated() {
                bands[name] = TinyBand(columns: 160, rows: 160) { x, y in
                    let noise = TrialJob.noise(x, y, date: date, band: band)
                    return Double(name == "SCL" ? [4, 4, 9][noise % 3] : noise % 7 == 0 ? 0 : noise)
                }.with { $0.type = name == "SCL" ? GDALByte : GDT_UInt16 }
            }
            try trial.scene("S2A_33TWM_2021011\(date)_0_L2A", bands)
        }
        let grid = try JobPlanner(trial.request).planned().plan.grid
        let transform = try CoordinateTransform(from: grid.crs, to: .wgs84)
        let rows = try (0..<30).map { number in
            let centre = grid.bounds(
                of: PixelWindow(x: number % 27 * 53 % 160, y: number % 27 * 6, width: 1, height: 1)
            ).centre
            let place = try unwrap(transform.transform(x: centre.x, y: centre.y))
            return "\(place.x),\(place.y)\n"
        }
        trial.request.fields = trial.folder + "/points.csv"
        try ("lon,lat\n" + rows.joined()).write(
            toFile: trial.folder + "/points.csv", atomically: false, encoding: .utf8)
        return trial
    }

    @Test func skippingPixelsChangesNoRecord() throws {
        let trial = try points()
        for (rule, isDaily) in [
            ("first", true), ("mean", true), ("first", false), ("max", false), ("mean", false),
            ("count", false),
        ] {
            var request = trial.request
            (request.indices, request.each) = (["ndvi", "savi"], isDaily ? .date : nil)
            request.select = try unwrap(SelectionRule(rawValue: rule))
            let (plan, sources) = try JobPlanner(request).planned()
            let fields = try unwrap(plan.fields(of: plan.tasks[0]))
            expectEqual(SparsePixels(plan.blocks(of: plan.tasks[0])[0], under: fields)?.spans.count, 27)
            let blobs = try [Shortcuts.all, .all.subtracting(.sparsePixels)].map { shortcuts in
                let renderer = try TaskRenderer(
                    RenderContext(
                        plan: plan, cache: BlockCache(limit: 1 << 24), sources: sources, shortcuts: shortcuts)
                )
                return try plan.tasks.map { Array(try unwrap(renderer.render($0)).blob.bytes) }
            }
            expectEqual(blobs[0], blobs[1], "\(rule)")
        }
    }
}
