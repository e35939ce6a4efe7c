import Basics
public import Requests

/// Validates plans that were loaded from storage or received from another node.
extension MosaicPlan {
    /// Derives the tasks and outputs again and compares them, so that later code sees only values that the
    /// planner can produce.
    ///
    /// - Parameters:
    ///   - request: the request from which the plan was supposedly made.
    ///   - inAnyOrder: accepts any task order, which cannot be derived without decoding the scenes' bands.
    /// - Throws: `RequestError` or `PlanError` for the first invalid value.
    public func check(answering request: MosaicRequest, inAnyOrder: Bool = false) throws {
        if case .overview(_, let sheets) = result {
            guard sheets.scale.nonzeroBitCount == 1, sheets.side >= sheets.scale, taskEdge == Grid.blockEdge
            else {
                throw PlanError("the plan has an invalid overview")
            }
        }
        if case .function(let function) = computation { return try check(function, answering: request) }
        try checkInputs(answering: request) { periods in
            let remade = MosaicPlan(
                grid: grid, scenes: scenes, extents: extents, layers: layers, rules: rules,
                taskEdge: taskEdge, result: result.fromScenes(periods: periods),
                isByPeriod: self.periods.first?.taskNumbers == nil)
            return remade.tasks == tasks && remade.computation == computation
                || inAnyOrder && hasTasks(of: remade)
        }
        // A sheet may have no scene in a period that an expression names.
        try checkCost()
    }

    /// Validates the outputs, the grid, the scenes and the rules.
    ///
    /// - Parameter hasTasksFor: returns whether the plan matches the periods that follow from its scenes.
    func checkInputs(answering request: MosaicRequest, _ hasTasksFor: ([MosaicPeriod]?) -> Bool) throws {
        var request = request
        // Only planning measures how far moving windows reach, so the request takes that from the plan.
        request.formulaNames.windowSeconds = rules.time?.windowSeconds
        request.formulaNames.stepSpan = rules.time?.span
        do { try checkExactly(answering: request, hasTasksFor) } catch {
            // An earlier release may have made the plan, so try again with its interpretation of formulas.
            request.formulaNames.isLegacy = true
            guard (try? checkExactly(answering: request, hasTasksFor)) != nil else { throw error }
        }
    }

    private func checkExactly(answering request: MosaicRequest, _ hasTasksFor: ([MosaicPeriod]?) -> Bool)
        throws
    {
        let models = rules.models ?? [:]
        guard models.values.allSatisfy(\.signature.isValid),
            Set(models.keys) == Set((request.models ?? [:]).keys),
            rules.areas == (isStage ? nil : AreaRules(of: request))
        else { throw PlanError("the plan's models or columns differ from those of its request") }
        // Plans of 0.4.0 do not list stored bands that are named like a date variable, such as `month`.
        let request = request.resolved(
            ownBands: FormulaNames.dates.intersection(usedBands).union(rules.ownBands ?? []),
            models: rules.models)
        try request.validate()
        // The planner chooses the colour ranges that the request does not set.
        let ranges = Dictionary(layers.map { ($0.name, $0.range) }) { first, _ in first }
        var outputs = try RequestedOutputs(request)
        outputs.areAllOverTime = !isStage && layers.allSatisfy(\.isOverTime)
        var expected = try outputs.layers(ranges: ranges).map(\.layer)
        if isStage, let stage = layers.first?.measuredStatistics.first?.stage {
            expected = OutputLayer.operands(of: expected, inStage: stage)
        }
        // Older plans lack index-specific colour maps, so compare the `basic` outputs, which have no display
        // metadata.
        guard expected.map(\.basic) == layers.map(\.basic) else {
            throw PlanError("the plan's indices differ from those of its request")
        }
        guard try GuideIndex(of: request) == rules.guide else {
            throw PlanError("the plan and its request rank scenes by different indices")
        }
        for layer in layers { try layer.range.validate() }
        try Self.check(grid, "the job grid")
        guard taskEdge.nonzeroBitCount == 1, (Grid.blockEdge...65_536).contains(taskEdge) else {
            throw PlanError("the plan has an invalid task size of \(taskEdge) pixels")
        }
        if !makesTables { try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: taskEdge) }
        try checkZones { try Self.check($0, "a grid of fields") }
        guard !scenes.isEmpty, scenes.count == extents.count else {
            throw PlanError("the plan has \(scenes.count) scenes and \(extents.count) extents")
        }
        for (scene, extent) in zip(scenes, extents) {
            let edges = [extent.left, extent.bottom, extent.right, extent.top]
            let largestCoordinate = edges.map { abs($0) }.max() ?? 0
            guard edges.allSatisfy(\.isFinite), !extent.isEmpty,
                largestCoordinate < 1e15 * min(grid.pixelWidth, grid.pixelHeight)
            else { throw PlanError("scene \(scene.id) has an invalid extent") }
            try Self.checkBands(of: scene)
        }
        guard rules.maskBuffer.isFinite, (0...512).contains(rules.maskBuffer) else {
            throw PlanError("the plan has an invalid mask buffer of \(rules.maskBuffer) pixels")
        }
        guard try SceneCondition(of: request) == rules.condition,
            request.timeRules(for: layers) == rules.time,
            request.layers?.keys.sorted() ?? [] == rules.auxiliaryLayers?.keys.sorted() ?? []
        else { throw PlanError("the plan's condition, dates or layers differ from those of its request") }
        for (name, band) in rules.auxiliaryLayers ?? [:] { try Self.check(band, of: "layer \(name)") }
        let periods = try MosaicPeriod.all(
            of: scenes, request.timeRules, layers: layers, isTable: makesTables)
        guard request.makesTables == makesTables || isStage,
            fields(inZone: nil).map({ $0.columns == grid.columns && $0.rows == grid.rows }) ?? true
        else { throw PlanError("the plan's fields do not match its request and grid") }
        guard hasTasksFor(periods) else {
            throw PlanError("the plan's tasks do not match its grid and scenes")
        }
    }

    /// Returns whether each mosaic has the tasks that it has in another plan, in whatever order.
    func hasTasks(of other: MosaicPlan) -> Bool {
        func unnumbered(_ plan: MosaicPlan, _ mosaic: Int) -> Set<MosaicTask> {
            Set(
                plan.tasks(ofMosaic: mosaic).map { number in
                    var task = plan.tasks[number]
                    task.number = 0
                    return task
                })
        }
        var expected = other.periods
        guard other.isSeries == isSeries, expected.count == periods.count else { return false }
        for (number, period) in periods.enumerated() {
            expected[number].taskNumbers = period.taskNumbers
        }
        let all = Array(other.tasks.indices)
        return expected == periods && tasks.map(\.number) == all
            && (0..<mosaicCount).flatMap(tasks(ofMosaic:)).sorted() == all
            && (0..<mosaicCount).allSatisfy { unnumbered(self, $0) == unnumbered(other, $0) }
    }

    /// - Throws: `PlanError` if a band of the scene is invalid.
    public static func checkBands(of scene: Scene) throws {
        for band in scene.allBands { try check(band, of: "scene \(scene.id)") }
    }

    private static func check(_ band: Band, of subject: @autoclosure () -> String) throws {
        try check(band.grid, "a band of \(subject())")
        guard band.number >= 1, band.radiometry.scale.isFinite, band.radiometry.offset.isFinite,
            band.files.allSatisfy({ !$0.address.isEmpty && !$0.address.utf8.contains(0) }),
            band.halvings == nil, band.chunks?.isValid ?? true, band.decoding?.coding?.isValid ?? true,
            band.nodata.gaps?.values.count ?? 0 <= 4 * BandFacts.maxNodata,
            (band.parts ?? []).allSatisfy({ $0.parts == nil && $0.grid.crs == band.grid.crs })
        else { throw PlanError("\(subject()) has an invalid band") }
        for part in (band.parts ?? []) + (band.months ?? [:]).values { try check(part, of: subject()) }
    }

    private static func check(_ grid: Grid, _ what: @autoclosure () -> String) throws {
        let sizes = [grid.pixelWidth, grid.pixelHeight]
        guard sizes.allSatisfy({ $0.isFinite && $0 > 0 }), grid.originX.isFinite, grid.originY.isFinite,
            (1...Planner.largestSide).contains(grid.columns), (1...Planner.largestSide).contains(grid.rows),
            abs(grid.originX) < 1e15 * grid.pixelWidth, abs(grid.originY) < 1e15 * grid.pixelHeight
        else { throw PlanError("\(what()) has an invalid size or position") }
    }
}
