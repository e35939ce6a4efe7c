import Basics
import CKernels
public import Formats
public import Plans
import Requests

/// A pixel of a zonal statistics field, with its coverage and the origin of its values.
public struct FieldPixel: Codable, Hashable, Sendable {
    /// The position in the job's grid, counted from 0 at the upper left.
    public var column: Int
    public var row: Int
    /// The part of the pixel that lies in the field.
    public var share: Double
    /// The pixel's value, status and source scene for each output of the plan.
    public var verdicts: [PixelVerdict]
}

/// Renders the pixels of one field exactly as tasks do, to explain where their values come from.
public enum FieldProbe {
    /// The pixels of a field, row by row; those that no scene of the period touches are `outside`.
    ///
    /// - Parameters:
    ///   - mosaic: the number of the period.
    ///   - sources: opens the input files.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public static func pixels(
        of row: Int, ofMosaic mosaic: Int, in whole: MosaicPlan, from sources: any SourceOpener
    ) throws -> [FieldPixel] {
        guard let (zone, field) = whole.zoneAndIndexOfFields(ofMosaic: mosaic)[row] else { return [] }
        let plan = whole.zonePlans[zone]
        guard case .tables(let tables, _) = plan.result else { return [] }
        let fields = tables.fields
        var probed = plan
        probed.rules.provenance = true
        let renderer = try BlockRenderer(
            RenderContext(
                plan: probed, cache: BlockCache(limit: 64 << 20), sources: sources, resources: .probing))
        let tasks = plan.tasks(ofMosaic: mosaic).map { plan.tasks[$0] }.filter { $0.zone ?? 0 == zone }
        let edge = Grid.blockEdge
        let window = fields.window(of: field)
        var pixels: [FieldPixel] = []
        for top in stride(from: window.y / edge * edge, to: window.endY, by: edge) {
            for left in stride(from: window.x / edge * edge, to: window.endX, by: edge) {
                let block = PixelWindow(x: left, y: top, width: edge, height: edge).intersection(
                    plan.grid.window)
                let box = block.intersection(window)
                var shares = [Double](repeating: 0, count: (box.width + 1) * box.height)
                guard fields.cover(field, box, shares: &shares) else { continue }
                let task = tasks.first { $0.window.contains(block) }
                let scenes = task?.scenes ?? []
                // The window must match the task's, because it affects the last bits of warped pixels.
                let part = fields.windows(in: block).last { $0.contains(box) } ?? block
                let rendered = renderer.render(part, of: task, rows: box.y - part.y..<box.endY - part.y)
                defer { rendered.recycle() }
                for (index, share) in shares.enumerated() where share > 0 {
                    let (column, row) = (box.x + index % (box.width + 1), box.y + index / (box.width + 1))
                    let pixel = (row - part.y) * part.width + column - part.x
                    pixels.append(
                        FieldPixel(
                            column: column, row: row, share: share,
                            verdicts: rendered.planes.enumerated().map {
                                verdict($1, pixel, scenes, isPicked: plan.picksScene(ofLayer: $0))
                            }))
                }
            }
        }
        return pixels.sorted { ($0.row, $0.column) < ($1.row, $1.column) }
    }

    private static func verdict(
        _ plane: FinishedPlane, _ pixel: Int, _ scenes: [Int], isPicked: Bool
    ) -> PixelVerdict {
        let reason = Reason(rawValue: plane.reasons[pixel]) ?? .undefined
        let hasSourceScene = reason == .valid && isPicked
        let sceneInTask = hasSourceScene ? plane.scenes.map { Int($0[pixel]) } ?? 0 : 0
        return PixelVerdict(
            value: reason == .valid ? Double(plane.values[pixel]) : nil, reason: "\(reason)",
            scene: sceneInTask > 0 ? scenes[sceneInTask - 1] : nil)
    }
}
