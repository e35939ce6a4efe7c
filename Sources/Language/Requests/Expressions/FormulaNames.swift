import Basics

/// The context for resolving names in a job's formulas, such as the bands of its scenes and the signatures of
/// its models (Rules.md, Bands). Planning fills it in; users do not write it.
public struct FormulaNames: Hashable, Sendable {
    /// The band codes and index names that scenes store as bands, such as a precomputed `ndvi`.
    public var storedBands: Set<String> = []
    /// The band names of the scenes. It is nil before they are read, when any name is accepted.
    public var sceneBands: Set<String>?
    /// The signatures of the models, once their files have been read.
    var models: [String: ModelSignature] = [:]

    /// Makes formulas mean what they meant in releases up to 0.5.0, so that their stored plans can be
    /// checked.
    package var isLegacy = false
    /// How many seconds the window functions `lag` and `moving` may look beyond a mosaic's period.
    package var windowSeconds: Double?
    /// See `TimeRules.span`.
    package var stepSpan: ClosedRange<Double>?
    /// The period rule (`each`) of the table on which the job's models were trained.
    var columnPeriods: PeriodRule?

    /// The date variables that a band of the same name overrides.
    public static let dates: Set = ["month", "season_day"]

    public init() {}
}
