public import Requests

/// Splits a plan into one mosaic per period, and maps between tasks, mosaics and output files.
extension MosaicPlan {
    /// Whether the plan makes a mosaic for each period. A plan with a function never does.
    public var isSeries: Bool {
        if case .series = computation { true } else { false }
    }

    /// The periods of a series in chronological order. It is empty for other plans.
    public var periods: [MosaicPeriod] {
        if case .series(let periods) = computation { periods } else { [] }
    }

    /// Replaces the periods of a series, for a plan that stores them apart from its JSON.
    package mutating func replacePeriods(with periods: [MosaicPeriod]) {
        if isSeries { result = result.fromScenes(periods: periods) }
    }

    /// Returns the period of a mosaic, or nil if the plan is no series.
    public func period(ofMosaic number: Int) -> MosaicPeriod? {
        if case .series(let periods) = computation { periods[number] } else { nil }
    }

    /// The period of a plan that has exactly one, such as a result of `mosaic(_:)`.
    public var period: MosaicPeriod? { periods.count == 1 ? periods[0] : nil }

    /// How many mosaics of each layer the plan makes.
    public var mosaicCount: Int { isSeries ? periods.count : 1 }

    /// The numbers of a mosaic's tasks.
    public func tasks(ofMosaic number: Int) -> [Int] {
        guard case .series(let periods) = computation else { return Array(tasks.indices) }
        if let numbers = periods[number].taskNumbers { return numbers }
        let first = periods[..<number].reduce(0) { $0 + $1.taskCount }
        return Array(first..<first + periods[number].taskCount)
    }

    /// For each task the number of its mosaic.
    public var mosaicsOfTasks: [Int] {
        var mosaics = [Int](repeating: 0, count: tasks.count)
        for mosaic in 0..<mosaicCount { for task in tasks(ofMosaic: mosaic) { mosaics[task] = mosaic } }
        return mosaics
    }

    /// The mosaic of one period as a plan of its own, with its scenes and tasks numbered from 0; the plan
    /// itself where it has no periods.
    ///
    /// - Returns: also the numbers that the mosaic's tasks have in this plan.
    public func mosaic(_ number: Int) -> (plan: MosaicPlan, tasks: [Int]) {
        guard case .series(let periods) = computation else { return (self, Array(tasks.indices)) }
        let period = periods[number]
        let taskNumbers = tasks(ofMosaic: number)
        let newNumbers = Dictionary(uniqueKeysWithValues: period.scenes.enumerated().map { ($1, $0) })
        var part = self
        part.scenes = period.scenes.map { scenes[$0] }
        part.extents = period.scenes.map { extents[$0] }
        part.renumberScenesOfZones(newNumbers)
        part.tasks = taskNumbers.map { tasks[$0] }.enumerated().map { index, task in
            MosaicTask(
                number: index, window: task.window,
                scenes: task.scenes.compactMap { newNumbers[$0] }, period: task.period, zone: task.zone)
        }
        var renumbered = MosaicPeriod(name: period.name, scenes: Array(part.scenes.indices))
        (renumbered.taskCount, renumbered.span) = (period.taskCount, period.span)
        part.result = part.result.fromScenes(periods: [renumbered])
        return (part, taskNumbers)
    }

    /// One output per raster file, named like the file and ordered by period. It is empty for tables.
    public var outputs: [OutputLayer] {
        guard !makesTables else { return [] }
        guard case .series(let periods) = computation else { return layers }
        return periods.flatMap { period in layers.map { $0.during(period) } }
    }

    /// Returns the mosaic that an entry of `outputs` belongs to, and the entry's position in `layers`.
    public func origin(ofOutput number: Int) -> (mosaic: Int, layer: Int) {
        (number / layers.count, number % layers.count)
    }

    /// The satellite passes of the scenes, or nil if no output needs them.
    public var overpasses: Overpasses? {
        hasTimeFormulas || rules.select.countsPasses ? Overpasses(scenes) : nil
    }
}

extension OutputLayer {
    /// Returns a copy of the output with the period appended to its name and title.
    public func during(_ period: MosaicPeriod) -> OutputLayer {
        var layer = self
        layer.name = "\(name)_\(period.name)"
        layer.title = "\(title), \(period.name.split(separator: "_").joined(separator: " to "))"
        return layer
    }
}
