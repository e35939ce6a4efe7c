public import Basics
public import Requests

/// A day, month or other period that gets a mosaic of its own, and the scenes that were acquired in it.
public struct MosaicPeriod: Codable, Hashable, Sendable {
    /// `2024-07-03`, `2024-07`, `2024`, or the first and the last day: `2024-07-01_2024-07-10`. Part of the
    /// names of its files.
    public let name: String
    /// Indices into the plan's scenes, ascending.
    public let scenes: [Int]
    /// The number of tasks in this period.
    public var taskCount = 0
    /// The task numbers, if tasks are ordered by location. If it is nil, they follow the previous period's
    /// tasks.
    var taskNumbers: [Int]?
    /// The period's time range in seconds since 1970. It is set for formulas over time, whose scenes may all
    /// belong to other periods.
    public internal(set) var span: ClosedRange<Double>?

    public init(name: String, scenes: [Int]) {
        self.name = name
        self.scenes = scenes
    }

    /// The maximum number of output rasters per job.
    public static let maxMosaics = 10_000

    /// The periods that have scenes, the earliest first.
    ///
    /// - Throws: `PlanError` when a scene has no date, or a job would make too many mosaics.
    public static func all(of scenes: [Scene], each rule: PeriodRule, layerCount: Int) throws
        -> [MosaicPeriod]
    {
        try all(of: scenes, TimeRules(each: rule), formulas: [], layerCount: layerCount) ?? []
    }

    /// Returns the periods for a job's outputs, or nil if the job is not split by period.
    ///
    /// - Parameter isTable: whether the job writes tables, which have no limit on periods.
    /// - Throws: `PlanError` when a scene has no date, or a job would make too many mosaics.
    public static func all(
        of scenes: [Scene], _ time: TimeRules, layers: [OutputLayer], isTable: Bool = false
    ) throws -> [MosaicPeriod]? {
        try all(of: scenes, time, formulas: layers.map(\.formula), layerCount: isTable ? 0 : layers.count)
    }

    private static func all(
        of scenes: [Scene], _ time: TimeRules, formulas: [IndexFormula], layerCount: Int
    ) throws -> [MosaicPeriod]? {
        guard let rule = time.each else { return nil }
        let times = try scenes.map { scene in
            guard let acquired = scene.acquired, CivilDate(secondsSince1970: acquired) != nil else {
                throw PlanError(
                    "cannot make a mosaic for each \(rule.rawValue): scene \(scene.id) has no acquisition "
                        + "date; \(Scene.dateAdvice(after: scene.warnings)), remove the scene, "
                        + "or leave out `each`"
                        + FormulaNames.inspectHint)
            }
            return acquired
        }
        let isOverTime = formulas.contains { $0.overTime != nil }
        let found = Timeline(time, formulas: formulas, times: times).periods(of: times)
        guard found.count * layerCount <= maxMosaics else {
            throw PlanError(
                "`each=\(rule.rawValue)` would make \(found.count * layerCount) mosaics, and a job "
                    + "makes at most \(maxMosaics); choose longer periods, fewer indices or fewer "
                    + "scenes")
        }
        // Years have four digits, so names are in the order of time.
        return found.sorted { $0.name < $1.name }.map { name, scenes, span in
            var period = MosaicPeriod(name: name, scenes: scenes)
            period.span = isOverTime ? span : nil
            return period
        }
    }
}
