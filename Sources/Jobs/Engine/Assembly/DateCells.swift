import Basics
import Plans

/// Formats the cells `from`, `to` and `scenes` for the fields of one zone in one period. Neighbouring fields
/// usually touch the same scenes, so it repeats the last cells until that changes.
final class DateCells {
    private let plan: MosaicPlan
    private let zone: MosaicPlan
    private let grid: Grid
    private let windows: [PixelWindow]
    private let scenes: [Int]
    private let periodDays: (from: String, to: String)
    /// The extent of each scene, and whether it touched the last field.
    private var extents: [(bounds: Bounds, isTouched: Bool)]
    private var cells: [UInt8] = []

    /// - Parameter plan: has the one period.
    init(of fields: FieldOutlines, in zone: MosaicPlan, of plan: MosaicPlan) {
        self.plan = plan
        self.zone = zone
        grid = zone.grid
        windows = fields.windows
        scenes = plan.periodScenes(ofMosaic: 0)
        periodDays = plan.days(ofMosaic: 0)
        extents = scenes.map { (zone.extents[$0], false) }
    }

    static func text(_ days: (from: String, to: String), scenes: Int) -> [UInt8] {
        Array(",\(days.from),\(days.to),\(scenes)".utf8)
    }

    func cells(of field: Int) -> [UInt8] {
        let window = windows[field]
        let bounds = grid.bounds(of: window)
        for index in extents.indices
        where extents[index].isTouched != (!window.isEmpty && extents[index].bounds.intersects(bounds)) {
            extents[index].isTouched.toggle()
            cells = []
        }
        if cells.isEmpty {
            let touching = zone.scenes(among: scenes, in: window)
            // Without periods, a row's dates come only from the scenes that touch its field.
            let days = plan.isSeries || touching.isEmpty ? periodDays : plan.days(ofScenes: touching)
            cells = Self.text(days, scenes: touching.count)
        }
        return cells
    }
}
