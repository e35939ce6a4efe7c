import Basics
import Engine
import Plans
import Render
import Requests
import Tables
import Threads

/// The zonal statistics of a preview's image.
package struct PreviewNumbers: Encodable, Sendable {
    /// The numbers of a zone, or of the whole view.
    struct Row: Encodable {
        struct Class: Encodable {
            let value, hectares: Double
        }

        let name: String
        /// The fraction of the zone that has values, and their area.
        let valid, hectares: Double
        let mean: Double?
        let classes: [Class]?
        /// Whether the job would also measure pixels that are out of view.
        let isPartial: Bool
    }

    let view: Row
    /// The zones in view, in the order of the table.
    let zones: [Row]
    let zoneCount: Int
    /// Says why the numbers may differ from the table's, beyond the approximations of the image.
    let estimated: [String]
}

extension Preview {
    /// Measures the rendered image, if the view asks for that and the image has one band.
    package func numbers(of raster: PreviewRaster) throws -> PreviewNumbers? {
        guard view.wantsNumbers, !raster.layer.isTrueColour else { return nil }
        let grid = raster.grid
        try MemoryAccount.reserve(17 * grid.window.count, for: "the numbers of a preview")
        let showsAll = frame.window == job.grid.window && !isAreaOfView
        func rows(of outlines: FieldOutlines, isPartial: (FieldMeasure) -> Bool) throws -> [PreviewNumbers
            .Row]
        {
            let byClass = raster.layer.hasAreas
            return try FieldMeasure.all(of: outlines, on: raster.planes, of: grid, byClass: byClass).map {
                sums in
                PreviewNumbers.Row(
                    name: outlines.names[sums.field],
                    valid: min(1, sums.record.weight / outlines.areas[sums.field]),
                    hectares: sums.ground.area / 10_000,
                    mean: sums.record.weight > 0 && sums.record.mean.isFinite ? sums.record.mean : nil,
                    classes: byClass
                        ? sums.classes.map { .init(value: Double($0.value), hectares: $0.area / 10_000) }
                        : nil,
                    isPartial: !showsAll && isPartial(sums))
            }
        }
        let all = try rows(of: outline(on: grid)) { _ in true }[0]
        guard let table, let fields = try JobFields(table.request, table.providers) else {
            return PreviewNumbers(view: all, zones: [], zoneCount: 0, estimated: [])
        }
        var estimated: [String] = []
        if try fields.needsZones(on: job.scenes, request.neededBands()) {
            estimated.append(
                "The scenes have several pixel grids, and the table measures each zone on its own.")
        }
        if !job.pendingStages.isEmpty, isAreaOfView {
            estimated.append("The table takes area statistics from the surroundings of the zones.")
        }
        let outlines = try fields.tables(on: grid).fields
        let zones = try rows(of: outlines) { $0.ground.pixels < outlines.areas[$0.field] * (1 - 1e-5) }
        return PreviewNumbers(
            view: all, zones: Array(zones.prefix(PreviewLimits.maxZones)), zoneCount: outlines.count,
            estimated: estimated)
    }

    /// Returns the job's pixels in view as a field on the image's grid, whose pixels may reach beyond them.
    private func outline(on grid: Grid) -> FieldOutlines {
        let (window, side) = (scale > 1 ? frame.centredWindow(in: job.grid) : frame.window, Double(scale))
        let (left, top) = (Double(window.x % scale) / side, Double(window.y % scale) / side)
        let (right, bottom) = (left + Double(window.width) / side, top + Double(window.height) / side)
        var outline = FieldOutlines(columns: grid.columns, rows: grid.rows)
        outline.add(
            "all", [[.init(x: [left, right, right, left, left], y: [top, top, bottom, bottom, top])]])
        return outline
    }
}

extension MosaicRequest {
    /// Returns the request with the zones of another one, and without the options that only shape a table.
    func with(zonesOf other: MosaicRequest) -> MosaicRequest {
        var request = self
        (request.fields, request.fieldID, request.fieldLayer) = (
            other.fields, other.fieldID, other.fieldLayer
        )
        (request.fieldCRS, request.fieldPlace) = (other.fieldCRS, other.fieldPlace)
        (request.inset, request.radius) = (other.inset, other.radius)
        (request.pixels, request.keep, request.columns, request.statistics, request.by) = (
            nil, nil, nil, nil, nil
        )
        return request
    }
}
