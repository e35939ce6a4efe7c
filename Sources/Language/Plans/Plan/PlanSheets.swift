public import Basics
public import Requests

/// The position of a sheet, one of the square files into which a large mosaic is split. Columns and rows
/// count from the upper left.
public struct SheetPosition: Hashable, Sendable {
    public let column: Int
    public let row: Int
    public let window: PixelWindow

    init(column: Int, row: Int, in whole: PixelWindow, side: Int) {
        self.column = column
        self.row = row
        window = PixelWindow(x: column * side, y: row * side, width: side, height: side).intersection(whole)
    }

    /// Locates a sheet by its number. Sheets are numbered row by row from 1.
    public init(number: Int, in whole: PixelWindow, side: Int) {
        let columns = (whole.width + side - 1) / side
        self.init(column: (number - 1) % columns, row: (number - 1) / columns, in: whole, side: side)
    }

    /// Returns the sheet's number in a mosaic.
    public func number(in whole: PixelWindow, side: Int) -> Int {
        row * ((whole.width + side - 1) / side) + column + 1
    }
}

extension MosaicPlan {
    /// The sheets that a scene touches, row by row.
    ///
    /// - Parameter side: the side of a sheet in pixels.
    /// - Throws: `PlanError` when there would be too many.
    public func sheets(side: Int) throws -> [SheetPosition] {
        let (columns, rows) = ((grid.columns + side - 1) / side, (grid.rows + side - 1) / side)
        guard columns * rows <= SheetPart.maxCount else {
            throw PlanError(
                "the mosaic would have \(columns * rows) sheets, and the limit is \(SheetPart.maxCount); "
                    + "choose larger `sheets`")
        }
        return (0..<rows).flatMap { row in
            (0..<columns).compactMap { column in
                let position = SheetPosition(column: column, row: row, in: grid.window, side: side)
                let bounds = grid.bounds(of: position.window)
                return extents.contains { $0.intersects(bounds) } ? position : nil
            }
        }
    }

    /// The overview of a mosaic with the area of more sheets is made from these, and reads no scene again.
    private static let maxRereadSheets = 64

    /// Returns a sheet or the overview of the mosaic as a separate plan, with the scenes that touch it. Its
    /// pixels equal those of the whole mosaic, or are averages of them.
    ///
    /// - Parameter rule: the request's period rule.
    /// - Throws: `PlanError` if the part is outside the mosaic, or no scene touches it.
    public func part(_ part: SheetPart, each rule: PeriodRule?, isOverview: Bool = false) throws -> MosaicPlan
    {
        guard !makesTables, grid.window.contains(part.window), !part.window.isEmpty, part.scale > 0 else {
            throw PlanError("the sheet is not a part of its mosaic")
        }
        let partGrid = grid(of: part)
        let touching = try sceneNumbers(touching: partGrid)
        var rules = rules
        var scenes = touching.map { self.scenes[$0] }
        if part.scale > 1 {
            rules.averaging = .overviews
            Self.adapt(&scenes, &rules, toPixelsWiderBy: Double(part.scale))
        }
        var computation = computation
        if case .function(var function) = computation {
            let time = rules.time ?? TimeRules(each: function.periods == nil ? nil : rule)
            function.periods = try MosaicPeriod.all(of: scenes, time, layers: function.inputs)
            function.whole = isOverview ? nil : grid.window.offset(x: -part.window.x, y: -part.window.y)
            function.origin = part.window.x == 0 && part.window.y == 0 ? nil : [grid.originX, grid.originY]
            computation = .function(function)
        } else {
            let time = rules.time ?? TimeRules(each: rule)
            computation = .init(periods: try MosaicPeriod.all(of: scenes, time, layers: layers))
        }
        let sheets = isOverview ? try finishedSheets(forOverview: part) : nil
        // The other sheets keep all nodes busy. With smaller tasks, several would decode the same tile.
        let minTaskEdge = part.scale > 1 ? 0 : min(taskEdge, 1024)
        let edge = max(minTaskEdge, Planner.taskEdge(columns: partGrid.columns, rows: partGrid.rows))
        return MosaicPlan(
            grid: partGrid, scenes: scenes, extents: touching.map { extents[$0] }, layers: layers,
            rules: rules,
            taskEdge: sheets != nil || hasFunction ? Grid.blockEdge : edge,
            result: sheets.map { .overview(computation, $0) } ?? .rasters(computation))
    }

    private func grid(of part: SheetPart) -> Grid {
        var partGrid = grid.part(part.window)
        partGrid.pixelWidth = grid.pixelWidth * Double(part.scale)
        partGrid.pixelHeight = grid.pixelHeight * Double(part.scale)
        partGrid.columns = (part.window.width + part.scale - 1) / part.scale
        partGrid.rows = (part.window.height + part.scale - 1) / part.scale
        return partGrid
    }

    private func sceneNumbers(touching partGrid: Grid) throws -> [Int] {
        let reach = partGrid.bounds(of: partGrid.window.padded(by: margin))
        let touching = scenes.indices.filter { extents[$0].intersects(reach) }
        guard !touching.isEmpty else { throw PlanError("no scene overlaps this sheet") }
        guard rules.provenance else { return touching }
        // Every sheet keeps all scenes of a period, so that `provenance.tif` numbers them consistently.
        let near = Set(touching)
        let all = isSeries ? periods.map(\.scenes) : [Array(scenes.indices)]
        return Set(all.filter { $0.contains(where: near.contains) }.joined()).sorted()
    }

    /// Returns the sheets that an overview averages, or nil if it is rendered from the scenes. It has to read
    /// the sheets if a function made them, if each searched for its own scenes, or if they are many.
    private func finishedSheets(forOverview part: SheetPart) throws -> PlanResult.FinishedSheets? {
        let fitsSheets = part.side % part.scale == 0
        let hasManySheets = part.window.count > Self.maxRereadSheets * part.side * part.side
        guard hasFunction || !hasScenes || hasManySheets && fitsSheets && !rules.provenance else {
            return nil
        }
        guard fitsSheets else {
            throw PlanError(
                "the sheets are too small to build the overview of this mosaic; choose larger `sheets`")
        }
        return PlanResult.FinishedSheets(side: part.side, scale: part.scale, digest: part.plan)
    }

    /// Returns the plan with a placeholder at each of these times instead of its scenes. It then has the
    /// periods of a job whose sheets search for their own scenes.
    ///
    /// - Throws: `PlanError` if there would be too many mosaics.
    public func withPlaceholders(at times: [Double], each rule: PeriodRule?) throws -> MosaicPlan {
        let scenes = times.map { Scene(id: Timestamp.text($0), sensor: .plain, acquired: $0, bands: [:]) }
        var rules = rules
        if rules.time?.steps != nil, let first = times.min(), let last = times.max() {
            rules.time?.span = first...last
        }
        let periods = try MosaicPeriod.all(of: scenes, rules.time ?? TimeRules(each: rule), layers: layers)
        var plan = MosaicPlan(
            grid: grid, scenes: scenes, extents: scenes.map { _ in grid.bounds }, layers: layers,
            rules: rules,
            taskEdge: taskEdge, result: .rasters(.init(periods: periods)))
        plan.jobWarnings = jobWarnings
        plan.unused = unused
        return plan
    }

    /// Returns the plan of a sheet in which no scene was found, from a plan with placeholders.
    ///
    /// The sheet still needs files, and a plan needs a task to write them. So one placeholder covers one
    /// pixel. Its task reads finished sheets instead of scenes, finds none, and gives nodata.
    public func emptySheet(_ part: SheetPart, each rule: PeriodRule?) throws -> MosaicPlan {
        var whole = self
        whole.scenes = Array(scenes.prefix(1))
        whole.extents = [
            grid.bounds(of: PixelWindow(x: part.window.x, y: part.window.y, width: 1, height: 1))
        ]
        return try whole.part(part, each: rule, isOverview: true)
    }

    /// The downsampling factor of the mosaic's overview. It is a power of two, like the overviews in files.
    public var overviewScale: Int {
        var scale = 1
        while max(grid.columns, grid.rows) > scale * SheetPart.overviewSide { scale *= 2 }
        return scale
    }
}
