/// A sheet of a mosaic: its place among the others, counted from the upper left, and its pixels.
public struct SheetPlace: Hashable, Sendable {
    public let column: Int
    public let row: Int
    public let window: PixelWindow

    init(column: Int, row: Int, in whole: PixelWindow, side: Int) {
        (self.column, self.row) = (column, row)
        window = PixelWindow(x: column * side, y: row * side, width: side, height: side).intersection(whole)
    }

    /// The sheet of a number, which counts them row by row from 1.
    public init(number: Int, in whole: PixelWindow, side: Int) {
        let columns = (whole.width + side - 1) / side
        self.init(column: (number - 1) % columns, row: (number - 1) / columns, in: whole, side: side)
    }

    /// Its number in a mosaic.
    public func number(in whole: PixelWindow, side: Int) -> Int {
        row * ((whole.width + side - 1) / side) + column + 1
    }
}

extension MosaicPlan {
    /// The sheets that a scene touches, row by row.
    ///
    /// - Parameter side: in pixels.
    /// - Throws: `PlanError` when there would be too many.
    public func sheets(side: Int) throws -> [SheetPlace] {
        let (columns, rows) = ((grid.columns + side - 1) / side, (grid.rows + side - 1) / side)
        guard columns * rows <= SheetPart.most else {
            throw PlanError(
                "the mosaic would have \(columns * rows) sheets, and the limit is \(SheetPart.most); choose "
                    + "larger `sheets`")
        }
        return (0..<rows).flatMap { row in
            (0..<columns).compactMap { column in
                let place = SheetPlace(column: column, row: row, in: grid.window, side: side)
                let bounds = grid.bounds(of: place.window)
                return extents.contains { $0.intersects(bounds) } ? place : nil
            }
        }
    }

    /// A part of the mosaic as a plan of its own, with the scenes that touch it. Its pixels are those of the
    /// whole one, or averages of them.
    ///
    /// - Parameter rule: the request's, for the periods.
    /// - Throws: `PlanError` when the part lies outside, or no scene touches it.
    public func part(_ part: SheetPart, each rule: PeriodRule?) throws -> MosaicPlan {
        guard fields == nil, grid.window.contains(part.window), !part.window.isEmpty, part.scale > 0 else {
            throw PlanError("the sheet is not a part of its mosaic")
        }
        var own = grid
        let (corner, scale) = (grid.bounds(of: part.window), Double(part.scale))
        (own.originX, own.originY) = (corner.left, corner.top)
        (own.pixelWidth, own.pixelHeight) = (grid.pixelWidth * scale, grid.pixelHeight * scale)
        own.columns = (part.window.width + part.scale - 1) / part.scale
        own.rows = (part.window.height + part.scale - 1) / part.scale
        var touching = scenes.indices.filter { extents[$0].intersects(own.bounds) }
        guard !touching.isEmpty else { throw PlanError("no scene touches the sheet") }
        if rules.provenance {
            // `provenance.tif` numbers the scenes of a period: alike in all sheets, if all have all of them.
            let (near, all) = (Set(touching), periods?.map(\.scenes) ?? [Array(scenes.indices)])
            touching = Set(all.filter { $0.contains(where: near.contains) }.joined()).sorted()
        }
        var rules = rules
        if part.scale > 1 {
            rules.averaging = .overviews
            rules.maskBuffer /= scale
        }
        let scenes = touching.map { self.scenes[$0] }
        // The other sheets keep all nodes busy. With smaller tasks, several would decode the same tile.
        let least = part.scale > 1 ? 0 : min(taskEdge, 1024)
        return MosaicPlan(
            grid: own, scenes: scenes, extents: touching.map { extents[$0] }, indices: indices, rules: rules,
            taskEdge: max(least, Planner.taskEdge(columns: own.columns, rows: own.rows)),
            periods: try MosaicPeriod.all(of: scenes, rules.time ?? TimeRules(each: rule), indices: indices))
    }

    /// How many pixels of the mosaic make a side of one of its overview: a power of two, as files hold them.
    public var overviewScale: Int {
        var scale = 1
        while max(grid.columns, grid.rows) > scale * SheetPart.overviewSide { scale *= 2 }
        return scale
    }
}
