import Basics
import Plans
import Projection
import Requests

// Warns where the grid makes a total or a statistic of an area wrong.

extension PixelCheck {
    /// Pixels count as unequal if the largest has more than this many times the area of the smallest.
    private static let maxAreaRatio = 1.1
    /// The areas of pixels are measured in at most this many rows.
    private static let measuredRows = 256

    /// Warns if a summed pixel on the border of two files lacks the counts of one, or has them twice.
    func borderWarning(_ name: String) -> String? {
        guard !plan.hasZones, firstBand(name)?.method == .sum, !uses.summed.onlyOverTime.contains(name) else {
            return nil
        }
        // A plain mosaic combines files of any date.
        let isOneImage = uses.summed.picksScenes && request.each ?? request.step == nil
        let tiles = zip(plan.scenes, plan.extents).compactMap { scene, extent in
            Overpass(scene) == nil
                ? scene.bands[name].map { (band: $0, time: scene.acquired, extent: extent) } : nil
        }
        let images = Dictionary(grouping: tiles) { isOneImage ? 0 : $0.time ?? 0 }
        for (_, image) in images.sorted(by: { $0.key < $1.key }) {
            var grids: Set<Grid> = []
            let parts = image.filter {
                grids.insert($0.band.grid).inserted || $0.time != nil && uses.summed.addsScenes
            }
            for (index, a) in parts.enumerated() {
                let reach = plan.grid.bounds(of: plan.grid.windowCovering(a.extent))
                for b in parts[..<index] where b.extent.intersects(reach) {
                    let (first, second) = (b.band, a.band)
                    let isJoined = first.tiling != nil && first.tiling == second.tiling && a.time == b.time
                    var files: String {
                        "\(first.file.address.onOneLine) and \(second.file.address.onOneLine)"
                    }
                    if isJoined, uses.summed.addsScenes, !first.grid.isTile(like: second.grid) {
                        return
                            "a pixel on the border of \(files) has the \(name) of both, so a sum over scenes "
                            + "counts it twice; compute sum(\(name)) in a job without other statistics"
                    }
                    guard !isJoined,
                        [first, second].contains(where: { plan.grid.offset(in: $0.grid) == nil })
                    else { continue }
                    return
                        "\(files) differ in \(a.time == b.time ? "pixel grid or scale" : "date"), so a pixel "
                        + "on their border has the \(name) of only one; if they cover different areas, keep "
                        + "the total with `select=sum`\(images.count > 1 ? " and `each=date`" : "")"
                }
            }
        }
        return nil
    }

    /// Warns if counts are summed into a world map whose outer pixels reach beyond the globe.
    func mapEdgeWarning(_ bands: [String: Band]) -> String? {
        let grid = plan.grid
        guard !plan.hasZones,
            let name = bands.filter({ $1.method == .sum && $1.grid.crs != grid.crs }).keys.min(),
            let toGlobe = try? CoordinateTransform(from: grid.crs, to: .wgs84),
            let toMap = try? CoordinateTransform(from: .wgs84, to: grid.crs)
        else { return nil }
        // A corner beyond the edge has no place on the globe, or one on the other side of the map.
        let box = grid.bounds
        let corners = [box.left, box.left, box.right, box.right]
        var (x, y) = (corners, [box.top, box.bottom, box.top, box.bottom])
        toGlobe.transform(x: &x, y: &y)
        toMap.transform(x: &x, y: &y)
        guard !toMap.isTargetGeographic, !zip(x, corners).allSatisfy({ abs($0 - $1) < grid.pixelWidth })
        else {
            return nil
        }
        return "the output grid reaches beyond the edge of its map, where pixels lose or repeat counts of "
            + "\(name); to keep the total, use `crs=EPSG:4326`, with any `resolution` in degrees"
    }

    /// Warns if an area statistic counts each pixel once, although they differ much in their area on the
    /// ground.
    var unequalAreaWarning: String? {
        let grid = plan.rules.areaValues?.mosaic?.grid ?? plan.grid
        guard let statistic = plan.areaStatistics.first(where: dependsOnArea),
            let ratio = Self.areaRatio(in: [grid.window], of: grid)
        else { return nil }
        return
            "\(statistic.text) counts each pixel once, but some pixels cover \(ratio) times as much ground "
            + "as others; to weight them by area, \(equalAreaAdvice); for a weighted mean alone, make a "
            + "table with `columns=area,total`, and divide total by area"
    }

    /// Warns if the pixels of a zone differ much in area, unless the table has what weights them.
    var unequalZoneWarning: JobWarning? {
        let columns = plan.rules.areas?.columns ?? []
        guard case .tables(let tables, _) = plan.result, tables.kind == .statistics,
            plan.rules.areas?.by == nil,
            !columns.contains(.total), !columns.contains(.sum) || !sumsCounts,
            plan.rules.statistics?.allSatisfy({ $0 == .min || $0 == .max }) != true
        else { return nil }
        let ratios = zip(plan.taskGrids, tables.fieldsByZone).compactMap { grid, fields in
            Self.areaRatio(in: (0..<fields.count).map(fields.window(of:)), of: grid)
        }
        return ratios.first.map {
            JobWarning(
                .fields,
                "the table's statistics count each pixel once, but some pixels of a zone cover \($0) "
                    + "times as much ground as others; for a mean that is weighted by area, use "
                    + "`columns=area,total`, and divide total by area; for other statistics, "
                    + equalAreaAdvice)
        }
    }

    private var equalAreaAdvice: String {
        "run the job on an equal-area grid with `crs=EPSG:6933`"
            + (request.like != nil
                ? " instead of `like`" : request.resolution != nil ? " and a `resolution` in metres" : "")
    }

    private func dependsOnArea(_ statistic: AreaStatistic) -> Bool {
        statistic.kind != .min && statistic.kind != .max && (statistic.kind != .sum || !sumsCounts)
    }

    /// Whether the sums over the area add counts per cell, which need no weights.
    private var sumsCounts: Bool {
        uses.summed.overArea.contains { name in
            (plan.rules.auxiliaryLayers?[name] ?? firstBand(name)).map {
                $0.method == .sum || isPopulation(name, $0)
            } == true
        }
    }

    /// Returns the largest ratio between the areas of two pixels in one window, if it is too large.
    private static func areaRatio(in windows: [PixelWindow], of grid: Grid) -> String? {
        let step = (grid.rows + measuredRows - 1) / measuredRows
        var coarse = grid
        coarse.pixelHeight *= Double(step)
        let column = PixelWindow(x: grid.columns / 2, y: 0, width: 1, height: max(1, grid.rows / step))
        var areas = [Double](repeating: 0, count: column.count)
        // A CRS that PROJ cannot place on the globe has no known areas.
        try? PixelAreas(column, of: coarse).fill(column, into: &areas, stride: 1)
        func ratio(in window: PixelWindow) -> Double {
            let rows = (window.y / step..<window.endY / step).clamped(to: areas.indices)
            let known = areas[rows].filter { $0 > 0 }
            return (known.max() ?? 1) / (known.min() ?? 1)
        }
        guard ratio(in: grid.window) > maxAreaRatio, let largest = windows.lazy.map(ratio).max(),
            largest > maxAreaRatio
        else { return nil }
        return ((10 * largest).rounded() / 10).brief
    }
}

extension Grid {
    /// Returns whether two grids are different tiles of a regular tiling, whose footprints never overlap.
    fileprivate func isTile(like other: Grid) -> Bool {
        guard let tile = window(of: other) else { return false }
        return tile != window && tile.x % columns == 0 && tile.y % rows == 0 && tile.width == columns
            && tile.height == rows
    }
}
