extension MosaicPlan {
    /// Checks that a planner can have made the plan: for plans that came from elsewhere. Tasks and indices
    /// are made again and compared, so that nothing after this meets a value that no planner gives.
    ///
    /// - Parameters:
    ///   - request: the one that the plan is said to answer.
    ///   - inAnyOrder: accepts another order of tasks, which cannot be derived from an `outline`.
    /// - Throws: `RequestError` or `PlanError` with the first value that cannot be.
    public func check(answering request: MosaicRequest, inAnyOrder: Bool = false) throws {
        var request = request
        request.words.windowSeconds = rules.time?.windowSeconds
        do { try checkExactly(answering: request, inAnyOrder: inAnyOrder) } catch {
            // An earlier release may have made the plan.
            request.words.isLegacy = true
            guard (try? checkExactly(answering: request, inAnyOrder: inAnyOrder)) != nil else { throw error }
        }
    }

    private func checkExactly(answering request: MosaicRequest, inAnyOrder: Bool) throws {
        guard
            Set(rules.models?.filter { $1.signature.isValid }.keys.sorted() ?? [])
                == Set(request.models?.keys.sorted() ?? []),
            rules.models?.count ?? 0 == request.models?.count ?? 0, rules.areas == AreaRules(of: request)
        else { throw PlanError("the plan's models or columns differ from those of its request") }
        // Plans of 0.4.0 do not list a band that is called as a date is.
        let request = request.reading(
            own: BandWords.dates.intersection(usedBands).union(rules.ownBands ?? [])
        ).calling(rules.models)
        try request.validate()
        // Ranges that the request leaves open are the planner's to choose.
        let ranges = Dictionary(indices.map { ($0.name, $0.range) }) { first, _ in first }
        var outputs = try RequestedOutputs(request)
        outputs.areAllOverTime = indices.allSatisfy(\.isOverTime)
        // Plans from before an index had its own colours keep those of then, as their pictures do.
        guard try outputs.indices(ranges: ranges).map(\.index.basic) == indices.map(\.basic) else {
            throw PlanError("the plan's indices differ from those of its request")
        }
        guard try GuideIndex(of: request) == rules.guide else {
            throw PlanError("the plan chooses scenes by another index than its request")
        }
        for index in indices { try index.range.validate() }
        try Self.check(grid, "the job grid")
        guard taskEdge.nonzeroBitCount == 1, (MosaicPlan.blockEdge...65_536).contains(taskEdge) else {
            throw PlanError("the plan has invalid tasks of \(taskEdge) pixels a side")
        }
        if fields == nil { try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: taskEdge) }
        try checkZones { try Self.check($0, "a grid of fields") }
        guard !scenes.isEmpty, scenes.count == extents.count else {
            throw PlanError("the plan has \(scenes.count) scenes and \(extents.count) extents")
        }
        for (scene, extent) in zip(scenes, extents) {
            let edges = [extent.left, extent.bottom, extent.right, extent.top]
            let reach = edges.map { abs($0) }.max() ?? 0
            guard edges.allSatisfy(\.isFinite), !extent.isEmpty,
                reach < 1e15 * min(grid.pixelWidth, grid.pixelHeight)
            else { throw PlanError("scene \(scene.id) has an invalid extent") }
            try Self.checkBands(of: scene)
        }
        guard rules.maskBuffer.isFinite, (0...512).contains(rules.maskBuffer) else {
            throw PlanError("the plan has an invalid mask buffer of \(rules.maskBuffer) pixels")
        }
        guard try SceneCondition(of: request) == rules.condition,
            request.timeRules(for: indices) == rules.time,
            request.layers?.keys.sorted() ?? [] == rules.layers?.keys.sorted() ?? []
        else { throw PlanError("the plan's condition, dates or layers differ from those of its request") }
        for (name, band) in rules.layers ?? [:] { try Self.check(band, of: "layer \(name)") }
        let periods = try MosaicPeriod.all(
            of: scenes, request.timeRules, indices: indices, isTable: fields != nil)
        guard request.makesTables == (fields != nil),
            fields.map({ $0.columns == grid.columns && $0.rows == grid.rows }) ?? true
        else { throw PlanError("the plan's fields do not match its request and grid") }
        let remade = MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, indices: indices, rules: rules, taskEdge: taskEdge,
            periods: periods, fields: fields, zones: zones,
            isByPeriod: self.periods?.first?.taskNumbers == nil)
        guard inAnyOrder ? hasTasks(of: remade) : remade.tasks == tasks && remade.periods == self.periods
        else {
            throw PlanError("the plan's tasks do not match its grid and scenes")
        }
        // A sheet may have no scene in a period that an expression names.
        try checkCost()
    }

    /// Returns whether each mosaic has the tasks that it has in another plan, in whatever order.
    private func hasTasks(of other: MosaicPlan) -> Bool {
        func unnumbered(_ plan: MosaicPlan, _ mosaic: Int) -> Set<MosaicTask> {
            Set(
                plan.tasks(ofMosaic: mosaic).map { number in
                    var task = plan.tasks[number]
                    task.number = 0
                    return task
                })
        }
        var expected = other.periods
        guard expected?.count == periods?.count else { return false }
        for (number, period) in (periods ?? []).enumerated() {
            expected?[number].taskNumbers = period.taskNumbers
        }
        let all = Array(other.tasks.indices)
        return expected == periods && tasks.map(\.number) == all
            && (0..<mosaicCount).flatMap(tasks(ofMosaic:)).sorted() == all
            && (0..<mosaicCount).allSatisfy { unnumbered(self, $0) == unnumbered(other, $0) }
    }

    /// - Throws: `PlanError` if no planner gives a scene such bands.
    public static func checkBands(of scene: Scene) throws {
        for band in scene.allBands { try check(band, of: "scene \(scene.id)") }
    }

    private static func check(_ band: Band, of owner: @autoclosure () -> String) throws {
        try check(band.grid, "a band of \(owner())")
        guard band.number >= 1, band.radiometry.scale.isFinite, band.radiometry.offset.isFinite,
            band.files.allSatisfy({ !$0.address.isEmpty && !$0.address.utf8.contains(0) }),
            band.halvings == nil, band.chunks?.isValid ?? true, band.coding?.isValid ?? true,
            band.gaps?.values.count ?? 0 <= 4 * BandFacts.maxNodata,
            (band.parts ?? []).allSatisfy({ $0.parts == nil && $0.grid.crs == band.grid.crs })
        else { throw PlanError("\(owner()) has an invalid band") }
        for part in band.parts ?? [] { try check(part, of: owner()) }
    }

    private static func check(_ grid: Grid, _ what: @autoclosure () -> String) throws {
        let sizes = [grid.pixelWidth, grid.pixelHeight]
        guard sizes.allSatisfy({ $0.isFinite && $0 > 0 }), grid.originX.isFinite, grid.originY.isFinite,
            (1...Planner.largestSide).contains(grid.columns), (1...Planner.largestSide).contains(grid.rows),
            abs(grid.originX) < 1e15 * grid.pixelWidth, abs(grid.originY) < 1e15 * grid.pixelHeight
        else { throw PlanError("\(what()) has an invalid size or position") }
    }
}
