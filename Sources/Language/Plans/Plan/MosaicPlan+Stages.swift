import Basics
public import Requests

// Derives the stages that measure a plan's area statistics before its own tasks can run (Engine.md, Area
// statistics).
extension MosaicPlan {
    /// Larger tasks would need more memory than those of a table.
    private static let maxStageEdge = 2048

    /// Whether the plan is a stage of another, and sums its outputs over the whole area.
    public var isStage: Bool {
        if case .tables(let tables, _) = result { tables.kind == .areaSums } else { false }
    }

    /// The area statistics of the outputs, each once.
    public var areaStatistics: [AreaStatistic] {
        var seen: Set<String> = []
        return renderedLayers.flatMap(\.areaStatistics).filter { seen.insert($0.text).inserted }
    }

    /// The numbers of the stages that have yet to run, in ascending order.
    public var pendingStages: [Int] {
        isStage
            ? []
            : Set(areaStatistics.filter { rules.areaValues?.measured[$0.text] == nil }.map(\.stage)).sorted()
    }

    /// The grid and the scenes of this plan, as the area over which another plan's statistics are taken.
    public var areaMosaic: AreaValues.Mosaic {
        AreaValues.Mosaic(
            grid: grid, scenes: scenes, extents: extents, maskBuffer: rules.maskBuffer,
            auxiliaryLayers: rules.auxiliaryLayers)
    }

    /// Returns the plan whose outputs are the arguments of the statistics of one stage. Its tasks do not
    /// depend on the job's function, tables or sheets.
    ///
    /// - Parameter isSample: makes a plan of rasters, which may use the estimates of earlier stages.
    /// - Throws: `PlanError` if the area has too many tasks.
    public func stage(_ number: Int, isSample: Bool = false) throws -> MosaicPlan {
        let mosaic = rules.areaValues?.mosaic ?? areaMosaic
        let grid = mosaic.grid
        var rules = rules
        rules.maskBuffer = mosaic.maskBuffer
        rules.auxiliaryLayers = mosaic.auxiliaryLayers
        rules.provenance = false
        rules.areas = nil
        rules.areaValues?.mosaic = nil
        if !isSample { rules.areaValues?.estimates = [:] }
        let operands = OutputLayer.operands(of: renderedLayers, inStage: number)
        let computation = PlanResult.Computation(
            periods: try MosaicPeriod.all(
                of: mosaic.scenes, rules.time ?? TimeRules(), layers: operands, isTable: true))
        let edge = min(Self.maxStageEdge, Planner.taskEdge(columns: grid.columns, rows: grid.rows))
        try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: edge)
        let sums = PlannedTables(.areaSums, of: FieldOutlines(covering: grid))
        return MosaicPlan(
            grid: grid, scenes: mosaic.scenes, extents: mosaic.extents, layers: operands, rules: rules,
            taskEdge: edge,
            result: isSample ? .rasters(computation) : .tables(sums, computation)
        ).fittedToDepth
    }

    /// Adds the result of a stage.
    public mutating func record(_ numbers: AreaValues.Numbers) {
        rules.areaValues?.measured.merge(numbers) { $1 }
        guard pendingStages.isEmpty else { return }
        rules.areaValues?.mosaic = nil
        rules.areaValues?.estimates = [:]
    }
}

extension OutputLayer {
    /// The area statistics in the output's formula, including nested ones.
    public var areaStatistics: [AreaStatistic] { formula.overTime?.areas?.map(\.statistic) ?? [] }

    /// For an output of a stage, the statistics that are taken of it.
    public var measuredStatistics: [AreaStatistic] {
        let all = areaStatistics
        return all.filter { $0.stage == all.last?.stage }
    }

    /// Returns one output for each distinct argument of the statistics of a stage. It keeps the whole formula
    /// in which it first occurs, and so has the same dates.
    static func operands(of outputs: [OutputLayer], inStage stage: Int) -> [OutputLayer] {
        let parts = outputs.flatMap { output in
            (output.formula.overTime?.areas ?? []).filter { $0.statistic.stage == stage }.map {
                (output: output, part: $0)
            }
        }
        let groups = Dictionary(grouping: parts, by: \.part.statistic.operandText).sorted { $0.key < $1.key }
        return groups.enumerated().compactMap { number, group in
            let (output, part) = group.value[0]
            guard var formula = output.formula.overTime else { return nil }
            formula.results = [part.operand]
            formula.areas =
                (formula.areas ?? []).filter { $0.statistic.stage < stage }
                + group.value.map { TimeFormula.AreaPart($0.part.statistic, operand: part.operand) }
            return OutputLayer(
                name: "area\(number + 1)", title: group.key, formula: .overTime(formula),
                formulaText: "\(group.key) in \(output.formulaText)", range: ValueRange(low: -1, high: 1),
                basicColormap: .grey, canMaskSnow: output.canMaskSnow)
        }
    }
}
