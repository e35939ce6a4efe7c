package import Basics
package import Plans
import Requests
package import Tables

/// The zonal statistics of a field on a raster in memory, computed as the tasks of a table do it.
package struct FieldMeasure {
    /// The field's position among the outlines.
    package let field: Int
    package let record: FieldRecord
    package let ground: AreaSum
    /// The ground area of each value in square metres. It is empty if there are too many values.
    package let classes: [(value: Float, area: Double)]

    /// Measures the fields that overlap a raster, whose nodata is NaN.
    package static func all(of fields: FieldOutlines, on values: [Float], of grid: Grid, byClass: Bool) throws
        -> [FieldMeasure]
    {
        var (request, rules) = (MosaicRequest(), RenderRules())
        (request.columns, request.by) = ([AreaColumn.area.rawValue], byClass ? "value" : nil)
        (rules.areas, rules.statistics) = (AreaRules(of: request), [.mean])
        return try ZonalAggregator(layerCount: 1, coverages: nil).measure(fields, on: values, of: grid, rules)
    }
}
