import CKernels
public import Mosaic

/// A pixel that a field covers, and how much of it.
public struct FieldPixel: Codable, Hashable, Sendable {
    /// Of the job grid, from 0 at its upper left.
    public var column: Int
    public var row: Int
    /// The part of the pixel that lies in the field.
    public var share: Double
    /// For each index of the plan.
    public var verdicts: [PixelVerdict]
}

/// Looks at the pixels of single fields as tasks do, and says where their values come from.
public enum FieldProbe {
    /// The pixels of a field, row by row; those that no scene of the period touches are `outside`.
    ///
    /// - Parameters:
    ///   - mosaic: the number of the period.
    ///   - sources: says how files are read here.
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    public static func pixels(
        of row: Int, ofMosaic mosaic: Int, in whole: MosaicPlan, from sources: any SourceOpener
    ) throws -> [FieldPixel] {
        guard let (zone, field) = whole.fieldPlaces(ofMosaic: mosaic)[row] else { return [] }
        let plan = whole.zonePlans[zone]
        guard let fields = plan.fields else { return [] }
        var shown = plan
        shown.rules.provenance = true
        let renderer = try BlockRenderer(
            RenderContext(
                plan: shown, cache: BlockCache(limit: 64 << 20), sources: sources, resources: .probing))
        let tasks = plan.tasks(ofMosaic: mosaic).map { plan.tasks[$0] }.filter { $0.zone ?? 0 == zone }
        let (edge, window) = (MosaicPlan.blockEdge, fields.window(of: field))
        var pixels: [FieldPixel] = []
        for top in stride(from: window.y / edge * edge, to: window.endY, by: edge) {
            for left in stride(from: window.x / edge * edge, to: window.endX, by: edge) {
                let block = PixelWindow(x: left, y: top, width: edge, height: edge).intersection(
                    plan.grid.window)
                let own = block.intersection(window)
                var shares = [Double](repeating: 0, count: (own.width + 1) * own.height)
                guard fields.cover(field, own, shares: &shares) else { continue }
                let task = tasks.first { $0.window.contains(block) }
                let scenes = task?.scenes ?? []
                // As the task cuts the block: warped pixels show that in their last bits.
                let part = fields.windows(in: block).last { $0.contains(own) } ?? block
                let picture = renderer.render(part, of: task, rows: own.y - part.y..<own.endY - part.y)
                defer { picture.giveBack() }
                for (place, share) in shares.enumerated() where share > 0 {
                    let (column, row) = (own.x + place % (own.width + 1), own.y + place / (own.width + 1))
                    let pixel = (row - part.y) * part.width + column - part.x
                    pixels.append(
                        FieldPixel(
                            column: column, row: row, share: share,
                            verdicts: picture.planes.enumerated().map {
                                verdict($1, pixel, scenes, isPicked: plan.picksScene(ofIndex: $0))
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
        let isNamed = reason == .valid && isPicked
        let local = isNamed ? plane.scenes.map { Int($0[pixel]) } ?? 0 : 0
        return PixelVerdict(
            value: reason == .valid ? Double(plane.values[pixel]) : nil, reason: "\(reason)",
            scene: local > 0 ? scenes[local - 1] : nil)
    }
}
