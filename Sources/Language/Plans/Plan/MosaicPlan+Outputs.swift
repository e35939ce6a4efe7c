extension MosaicPlan {
    /// Gives each output that has the values of a band the unit of that band, and its classes. What is no
    /// reflectance chooses its scenes for itself.
    public mutating func describeOutputs(by uses: BandUses) {
        let shown = indices.filter { $0.formula.isReflectance && !$0.isTrueColour }.flatMap(\.bands)
        let lone = shown.filter { name in
            scenes.allSatisfy { $0.bands[name].map { $0.radiometry.keepsSign == true } ?? true }
        }
        if rules.select.pick == .first, indices.count > 1, !lone.isEmpty { rules.loneBands = lone.sorted() }
        for (place, index) in indices.enumerated() {
            guard let source = uses.sources[index.name] else { continue }
            let bands = rules.layers?[source.name].map { [$0] } ?? scenes.compactMap { $0.bands[source.name] }
            let units = Set(bands.compactMap(\.unit))
            indices[place].bandUnit = units.count == 1 ? units.first : nil
            if source.isExact, bands.contains(where: { $0.isClasses == true }) {
                indices[place].isClasses = true
            }
        }
    }

    /// Names the outputs whose statistic needs more values than any pixel has.
    public func shortSeries(by uses: BandUses) -> [JobWarning] {
        guard !uses.needs.isEmpty, rules.select.statistic.minValues == 1 || rules.time?.step == nil else {
            return []
        }
        let (most, step) = (maxDates, rules.time?.step)
        return uses.needs.sorted { $0.key < $1.key }.filter { $0.value.values > most }.map { name, need in
            JobWarning(
                .time,
                "\(name) will have no value: \(need.statistic) needs \(need.values) values, "
                    + "and a pixel has at most \(most); "
                    + "add dates\(step == nil ? "" : ", or choose a shorter `step`")")
        }
    }
}
