public import Basics
import Requests

/// Gives each period its own month of a layer that is a `month-of-year` series.
extension MosaicPlan {
    /// Returns the month whose rasters a task reads, or nil if no layer has months.
    public func layerMonth(of task: MosaicTask) -> Int? {
        guard let months = rules.layerMonths else { return nil }
        // The tasks of composites do not name their period, but read only its scenes.
        return months[task.period ?? ""] ?? task.scenes.first.flatMap { Self.month(scenes[$0].acquired) }
    }

    /// Records the month of each period, and returns a warning for each layer that lacks one of them.
    ///
    /// - Throws: `PlanError` if a period has dates of several months.
    public mutating func assignLayerMonths() throws -> [JobWarning] {
        let layers = (rules.auxiliaryLayers ?? [:]).compactMapValues(\.months).sorted { $0.key < $1.key }
        guard let name = layers.first?.key else { return [] }
        for layer in layers { try checkIsReadInPeriod(layer.key) }
        var months: [String: Int] = [:]
        for mosaic in 0..<mosaicCount {
            let period = period(ofMosaic: mosaic)
            let times = periodScenes(ofMosaic: mosaic).map { scenes[$0].acquired }
            let found = Set(
                (times.isEmpty ? [period?.span?.lowerBound, period?.span?.upperBound] : times).map(Self.month)
            )
            guard found.count == 1, case let month?? = found.first else {
                throw PlanError(
                    "layer \(name) has a raster for each month, but the dates of "
                        + "\(period?.name ?? "the job") are not all in one month; use `each=month` or "
                        + "`each=date`")
            }
            months[period?.name ?? ""] = month
        }
        rules.layerMonths = months
        return layers.compactMap { name, rasters in
            let missing = Set(months.values).subtracting(rasters.keys).sorted().map { "\($0)" }.joined(
                separator: ", ")
            return missing.isEmpty
                ? nil
                : JobWarning(.time, "layer \(name) has no raster for month \(missing), and is nodata there")
        }
    }

    /// An expression reads one month of a layer, which would not fit the dates of other periods.
    private func checkIsReadInPeriod(_ layer: String) throws {
        for formula in renderedLayers.compactMap(\.formula.overTime) {
            var readsLayer: [Bool] = []
            for node in formula.nodes {
                let inOperand = node.operands.contains { readsLayer[$0] }
                readsLayer.append(inOperand || node.operation == .apply(.layer(layer)))
                switch node.operation {
                case .during(.some) where inOperand, .along where inOperand:
                    throw PlanError(
                        "layer \(layer) has a raster for each month, so it cannot be under brackets, "
                            + "lag() or "
                            + "moving(); define that part with `indices`, where each scene gets its own month"
                    )
                case .input, .read, .apply, .during, .within, .ifKnown, .reduce, .component, .sort,
                    .percentile, .fill, .along:
                    break
                }
            }
        }
    }

    private static func month(_ time: Double?) -> Int? {
        time.flatMap(CivilDate.init(secondsSince1970:))?.month
    }
}
