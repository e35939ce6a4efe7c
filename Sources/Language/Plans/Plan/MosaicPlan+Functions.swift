import Basics
public import Requests

/// Adds a user's function to a plan, and validates such a plan (Functions.md).
extension MosaicPlan {
    /// Whether the outputs are the variables of a user's function.
    public var hasFunction: Bool {
        if case .function = computation { true } else { false }
    }

    /// The code of the function, or nil if the plan has none.
    public var functionProgram: PlannedFunction.Program? {
        if case .function(let function) = computation { function.program } else { nil }
    }

    /// The pixels that a task reads on each side of its window. Only a function needs any.
    public var margin: Int {
        if case .function(let function) = computation { function.margin } else { 0 }
    }

    /// The number of planes in the chunk of a task, or 0 without a function.
    public var chunkPlanes: Int {
        if case .function(let function) = computation { function.inputPlanes } else { 0 }
    }

    /// The outputs that are rendered from scenes. With a function, these are its inputs.
    public var renderedLayers: [OutputLayer] {
        if case .function(let function) = computation { function.inputs } else { layers }
    }

    /// Returns the plan whose tasks pass this plan's outputs through a function.
    ///
    /// - Parameter variables: the outputs of the function, without periods.
    /// - Throws: `PlanError` if there would be too many rasters or tasks, or `by` does not fit the outputs.
    public func applying(_ function: PlannedFunction, giving variables: [OutputLayer]) throws -> MosaicPlan {
        switch result {
        case .rasters: try planned(function, giving: variables, as: .rasters(.function(function)))
        case .tables(let tables, _):
            try planned(function, giving: variables, as: .tables(tables, .function(function)))
        case .overview, .chunks: preconditionFailure("an overview or a chunk cannot get a function")
        }
    }

    private func planned(_ function: PlannedFunction, giving variables: [OutputLayer], as result: PlanResult)
        throws -> MosaicPlan
    {
        let steps = function.outputSteps
        let series = steps.isEmpty ? [] : variables.filter { $0.result?.hasTime == true }
        // The function sends its variables without time first.
        let single = [false, true].flatMap { hasTime in
            variables.filter { $0.result?.hasTime == hasTime && !series.contains($0) }
        }
        let count = single.count + series.count * steps.count
        guard count <= PlannedFunction.maxRasters else {
            throw PlanError(
                "the function would give \(count) rasters, and the limit is \(PlannedFunction.maxRasters); "
                    + "choose longer periods, or return fewer variables that have a time dimension")
        }
        let outputs =
            single
            + steps.flatMap { step in
                series.map { $0.during(functionPeriod: step.period ?? "") }
            }
        guard Set(outputs.map(\.name)).count == count else {
            throw PlanError(
                "two outputs of the function would get the same file name (NAME_PERIOD); rename one of its "
                    + "variables"
            )
        }
        if !variables.isEmpty { try checkGroups(single: single.map(\.name), series: series.map(\.name)) }
        if !makesTables {
            try Planner.checkTasks(columns: grid.columns, rows: grid.rows, edge: Grid.blockEdge)
        }
        var scenes = scenes
        if let probe = function.probe, probe.properties == nil {
            for number in scenes.indices { scenes[number].itemProperties = nil }
        }
        var plan = MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, layers: outputs, rules: rules,
            taskEdge: Grid.blockEdge, result: result)
        plan.jobWarnings = jobWarnings
        plan.unused = unused
        return plan
    }

    /// Checks that `by` names a layer or a variable, given the variables without time (`single`) and with it.
    private func checkGroups(single: [String], series: [String]) throws {
        guard let by = rules.areas?.by, !single.contains(by), rules.auxiliaryLayers?[by] == nil else {
            return
        }
        guard series.contains(by) else {
            throw PlanError(
                "`by` \(RequestError.quoted(by)) is neither a layer nor a variable that the function "
                    + "returns; use \((single + series).prefix(12).joined(separator: ", "))")
        }
        guard single.isEmpty else {
            throw PlanError(
                "`by=\(by)` varies over time, but the function's variable \(single[0]) has no time "
                    + "dimension; return that variable in a separate job"
            )
        }
    }

    /// The plan of the same job without its function.
    public var withoutFunction: MosaicPlan {
        guard case .function(let function) = computation else { return self }
        return MosaicPlan(
            grid: grid, scenes: scenes, extents: extents, layers: function.inputs, rules: rules,
            taskEdge: taskEdge, result: result.fromScenes(periods: function.periods))
    }

    /// Returns the period of an output of one mosaic: that of the mosaic, or of a function's series.
    public func period(of output: OutputLayer) -> MosaicPeriod? {
        guard case .function(let function) = computation, let name = output.result?.period,
            let step = function.outputStep(named: name)
        else { return self.period }
        var period = function.periods?.first { $0.name == name } ?? MosaicPeriod(name: name, scenes: [])
        period.span = step.start...step.end
        return period
    }

    /// Returns the scenes of an output of one mosaic. In a function's series, these are those of its period.
    public func scenes(of output: OutputLayer) -> [Scene] {
        output.result?.period == nil ? scenes : period(of: output)?.scenes.map { scenes[$0] } ?? []
    }

    /// Returns a series with only the period of a function's output, which dates the rows of its table.
    public func during(periodOf output: OutputLayer) -> MosaicPlan {
        guard case .function(let function) = computation, let name = output.result?.period else {
            return self
        }
        let period = function.periods?.first { $0.name == name } ?? MosaicPeriod(name: name, scenes: [])
        var plan = self
        plan.result = result.fromScenes(periods: [period])
        return plan
    }

    /// The outputs without their periods, each once.
    public var variables: [OutputLayer] {
        guard case .function(let function) = computation else { return layers }
        return layers.prefix(function.probe?.outputs.count ?? 0).map(\.variable)
    }

    /// Validates a plan with a function that was loaded from storage or received from another node.
    func check(_ function: PlannedFunction, answering request: MosaicRequest) throws {
        let limit = 1 << 40
        let reach = function.whole ?? grid.window
        guard let probe = function.probe, function.program != nil, request.function != nil,
            (0...MosaicRequest.maxMargin).contains(function.margin), taskEdge == Grid.blockEdge,
            MosaicRequest.chunkSides.contains(function.chunkSide),
            (0...1 << 44).contains(function.allowance ?? 0), (1...1e6).contains(function.timeout),
            [reach.x, reach.y, reach.width, reach.height].allSatisfy((-limit...limit).contains),
            reach.contains(grid.window), !function.steps.isEmpty,
            function.steps.allSatisfy({ $0.start <= $0.end && abs($0.start) < 1e12 && abs($0.end) < 1e12 })
        else { throw PlanError("the plan has an invalid function") }
        try probe.validate()
        var input = self
        input.layers = function.inputs
        input.result = result.fromScenes(periods: function.periods)
        try input.checkInputs(answering: request) { $0 == function.periods }
        for variable in variables { try variable.range.validate() }
        let remade = try input.planned(function, giving: variables, as: result)
        try FunctionInput(of: remade, largestOnly: true)?.plan.checkCost()
        guard Set(variables.map(\.name)) == Set(probe.outputs.map(\.name)),
            remade.layers.map(\.name) == layers.map(\.name), !layers.contains(where: \.isTrueColour),
            hasTasks(of: remade)
        else { throw PlanError("the plan's tasks or outputs do not match its function") }
    }
}

extension OutputLayer {
    /// Returns the raster of a function's variable for one period.
    public func during(functionPeriod period: String) -> OutputLayer {
        var output = during(MosaicPeriod(name: period, scenes: []))
        output.result = FunctionResult(variable: name, period: period, hasTime: true)
        return output
    }
}
