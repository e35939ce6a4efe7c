/// What the scenes of a job say of the words in its formulas (Recognition.md, Names of bands). No part of a
/// written request: planning finds it out, and the plan keeps `own`.
public struct BandWords: Hashable, Sendable {
    /// Codes and names of indices that are bands under this very name, such as a finished `ndvi`.
    public var own: Set<String> = []
    /// The names that the scenes have for their bands; nil: nobody has looked, and any name may be one.
    public var known: Set<String>?
    /// What the files of its models say; empty until they were read.
    var models: [String: ModelSignature] = [:]

    /// Makes formulas mean what they meant in releases up to 0.5.0, so that their stored plans can be
    /// checked.
    var isLegacy = false
    /// See `TimeRules.windowSeconds`.
    var windowSeconds: Double?
    /// The `each` of the table on which the job's models were trained.
    var columnPeriods: PeriodRule?

    /// Words for dates that yield to a band of their name.
    public static let dates: Set = ["month", "season_day"]

    public init() {}
}
