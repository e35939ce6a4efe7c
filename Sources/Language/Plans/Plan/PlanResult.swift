/// What a plan produces, and how the values in it are computed (Planning.md).
///
/// A job with area statistics has one plan for each stage. The numbers of a stage become constants in the
/// formulas of the next plan.
public indirect enum PlanResult: Hashable, Sendable {
    /// One raster for each output of each mosaic.
    case rasters(Computation)
    /// Tables of the values under polygons or points. Only the grid cells under them have tasks.
    case tables(PlannedTables, Computation)
    /// The overview of sheets with this computation. Its tasks shrink the finished sheets, read no scene and
    /// call no function.
    case overview(Computation, FinishedSheets)
    /// The input of a function whose tables have zones: whole windows on the grids of these zones, whatever
    /// their fields cover. It exists only within a `FunctionInput`, and is never stored.
    case chunks([FieldZone], periods: [MosaicPeriod]?)

    /// How the values of the outputs are computed.
    public enum Computation: Hashable, Sendable {
        /// All scenes make one mosaic.
        case mosaic
        /// Each period makes a mosaic with tasks of its own. The periods are in chronological order, and each
        /// has at least one scene.
        case series([MosaicPeriod])
        /// A user's function gets all periods of a chunk in one task, so there is only one mosaic.
        indirect case function(PlannedFunction)

        /// Makes a series of the periods, or one mosaic for nil.
        public init(periods: [MosaicPeriod]?) { self = periods.map(Self.series) ?? .mosaic }

        /// The periods by which the scenes are grouped, also for a function, or nil if they form one group.
        public var inputPeriods: [MosaicPeriod]? {
            switch self {
            case .mosaic: nil
            case .series(let periods): periods
            case .function(let function): function.periods
            }
        }
    }

    /// The sheets from which an overview is made.
    public struct FinishedSheets: Hashable, Sendable {
        /// The side of a sheet in pixels, and the downsampling factor.
        public let side, scale: Int
        /// A hash of what determines the sheets.
        let digest: String
    }

    /// Returns the same kind of result, without a function and with these periods.
    func fromScenes(periods: [MosaicPeriod]?) -> PlanResult {
        switch self {
        case .rasters, .overview(.function, _): .rasters(Computation(periods: periods))
        case .overview(_, let sheets): .overview(Computation(periods: periods), sheets)
        case .tables(let tables, _): .tables(tables, Computation(periods: periods))
        case .chunks(let zones, _): .chunks(zones, periods: periods)
        }
    }
}
