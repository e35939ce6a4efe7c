extension MosaicPlan {
    /// The period of a plan that has just one, as those of `mosaics` do.
    public var period: MosaicPeriod? { periods?.count == 1 ? periods?[0] : nil }

    /// How many mosaics of each index the plan makes.
    public var mosaicCount: Int { periods?.count ?? 1 }

    /// The numbers of a mosaic's tasks.
    public func tasks(ofMosaic number: Int) -> [Int] {
        guard let periods else { return Array(tasks.indices) }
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
        guard let periods else { return (self, Array(tasks.indices)) }
        let period = periods[number]
        let own = tasks(ofMosaic: number)
        let places = Dictionary(uniqueKeysWithValues: period.scenes.enumerated().map { ($1, $0) })
        var part = self
        part.scenes = period.scenes.map { scenes[$0] }
        part.extents = period.scenes.map { extents[$0] }
        part.zones = zones?.map { $0.renumbered(places) }
        part.tasks = own.map { tasks[$0] }.enumerated().map { place, task in
            MosaicTask(
                number: place, window: task.window,
                scenes: task.scenes.compactMap { places[$0] }, period: task.period, zone: task.zone)
        }
        var renumbered = MosaicPeriod(name: period.name, scenes: Array(part.scenes.indices))
        (renumbered.taskCount, renumbered.span) = (period.taskCount, period.span)
        part.periods = [renumbered]
        return (part, own)
    }

    /// One index for each file of values, named as the file is: all indices of the first period, then those
    /// of the next. Tables are none.
    public var outputs: [SpectralIndex] {
        guard fields == nil else { return [] }
        guard let periods else { return indices }
        return periods.flatMap { period in indices.map { $0.during(period) } }
    }

    /// Where the output `number` comes from: its mosaic, and the place of its index in the plan.
    public func origin(ofOutput number: Int) -> (mosaic: Int, index: Int) {
        (number / indices.count, number % indices.count)
    }
}

extension SpectralIndex {
    /// The index over the scenes of one period.
    public func during(_ period: MosaicPeriod) -> SpectralIndex {
        var index = self
        index.name = "\(name)_\(period.name)"
        index.title = "\(title), \(period.name.split(separator: "_").joined(separator: " to "))"
        return index
    }
}
