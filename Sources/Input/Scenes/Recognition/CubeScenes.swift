import Basics
import Formats
import Products
import Requests

/// Splits a data cube (NetCDF, Zarr, or a raster whose bands are dates) into one scene per time step. A draft
/// is a scene as known from names and metadata.
struct CubeScenes {
    let files: SceneFiles
    let readOptions: ReadOptions

    /// Identifies a time step. `count` distinguishes steps with the same date.
    private struct StepKey: Hashable {
        let time: Double?
        let count: Int
    }

    /// A scene takes a few kilobytes, so a longer time axis is first reduced to the requested dates.
    private static let maxUnfilteredSteps = 20_000

    /// Returns one draft per time step. Undated bands appear in every step, and a draft without any dated
    /// band is not split.
    ///
    /// - Parameter stack: returns the dates of a source that is a multi-band raster, not a variable.
    /// - Throws: `SceneError` for a time axis that cannot be read.
    func steps(
        of whole: SceneDraft, stack: (SceneDraft.Source, RasterInfo) -> DatedBands?,
        among names: Set<String>? = nil
    ) throws -> [SceneDraft] {
        var draft = whole
        var series = [(name: String, steps: [CubeStep])]()
        for (name, source) in whole.sources.sorted(by: { $0.key < $1.key })
        where names?.contains(name) != false {
            let info = try files.info(source.address)
            var steps: [CubeStep]?
            if let variable = info.variable {
                steps = try self.steps(of: variable, from: source, &draft)
            } else if let stack = stack(source, info), let datedSteps = stack.steps(from: source.number) {
                steps = datedSteps
                draft.notes.add(
                    "its bands are \(datedSteps[0].date == nil ? "a series without dates" : "dates"), "
                        + "judging by \(stack.evidence)"
                )
                if let warning = stack.warning { draft.warnings.add(warning) }
            } else if SubdatasetName(source.address) != nil, info.bands.count > 1, source.isWholeFile {
                draft.warnings.add(
                    "\(source.name.onOneLine) has \(info.bands.count) layers but no time axis; using the "
                        + "first layer"
                )
            }
            if steps != nil || SubdatasetName(source.address) != nil || info.variable != nil {
                draft.sources[name]?.isWholeFile = false
            }
            if let steps { series.append((name, steps)) }
        }
        return series.isEmpty ? [draft] : scenes(of: draft, series)
    }

    private func steps(of variable: CubeVariable, from source: SceneDraft.Source, _ draft: inout SceneDraft)
        throws -> [CubeStep]?
    {
        let name = variable.name.onOneLine
        let prefix = "cannot read scene \(draft.address.onOneLine): \(variable.name.onOneLine)"
        for warning in variable.warnings { draft.warnings.add(warning) }
        let time = variable.axes.firstIndex(where: \.isTime)
        if source.isWholeFile, let other = variable.furtherAxes.first.map({ variable.axes[$0] }) {
            let levels = variable.levels.map { FormulaNames.quotedIfNeeded(NameWords($0.label).identifier) }
            let choice = levels.prefix(12).joined(separator: ", ") + (levels.count > 12 ? ", …" : "")
            guard time == nil else {
                throw SceneError(
                    "\(prefix) has the axis \(other.name.onOneLine) in addition to time; choose one of its "
                        + "values: \(choice)"
                )
            }
            guard readOptions.each == nil else {
                throw SceneError(
                    "\(prefix) has \(levels.count) layers but no time axis, so `each` cannot tell their "
                        + "periods; if they are dates, \(Scene.timeAxisAdvice), and otherwise choose among "
                        + "\(choice)")
            }
            draft.warnings.add(
                "\(name) has \(levels.count) layers but no time axis; using the first of these layers: "
                    + "\(choice); if they are dates, \(Scene.timeAxisAdvice)")
        }
        guard let time else { return nil }
        let axis = variable.axes[time]
        guard let dates = TimeAxis.dates(of: axis) else {
            throw SceneError(
                "\(prefix) has dates in "
                    + "\((axis.units ?? "").quoted)\(axis.calendar.map { " (\($0.onOneLine))" } ?? "") "
                    + "that cannot be read; save them as days "
                    + "since a date of the standard calendar")
        }
        for note in TimeAxis.notes(on: axis) { draft.notes.add(note) }
        let stride = variable.axes[(time + 1)...].reduce(1) { $0 * $1.count }
        let all = dates.enumerated().map { CubeStep(date: $1, number: source.number + $0 * stride) }
        let wanted = all.count > Self.maxUnfilteredSteps ? all.filter { readOptions.wants($0.date) } : all
        return wanted.isEmpty ? [all[0], all[all.count - 1]] : wanted
    }

    private func scenes(of draft: SceneDraft, _ series: [(name: String, steps: [CubeStep])]) -> [SceneDraft] {
        var undatedDraft = draft
        var scenes = [SceneDraft]()
        var indexByKey = [StepKey: Int]()
        for (name, _) in series { undatedDraft.sources[name] = nil }
        for (name, steps) in series {
            var seen: [Double?: Int] = [:]
            for step in steps {
                let key = StepKey(time: step.date?.start, count: seen[step.date?.start, default: 0] + 1)
                seen[key.time] = key.count
                let index = indexByKey[key] ?? scenes.count
                if indexByKey.updateValue(index, forKey: key) == nil {
                    scenes.append(undatedDraft)
                    scenes[index].about.date = step.date
                }
                var source = draft.sources[name]
                source?.number = step.number
                source?.isStep = true
                source?.interval = step.interval
                scenes[index].sources[name] = source
            }
        }
        guard scenes.count > 1 else { return scenes }
        let isDaily =
            Set(indexByKey.keys.map { $0.time.map { ($0 / 86_400).rounded(.down) } }).count == scenes.count
        for (key, index) in indexByKey {
            let suffix = key.count > 1 || key.time == nil ? "_\(key.count)" : ""
            scenes[index].about.id +=
                (key.time.map { "_" + (isDaily ? Timestamp.day($0) : Timestamp.text($0)) } ?? "") + suffix
            // The datatake in the file name can apply to at most one of the dates.
            scenes[index].about.datatake = nil
            scenes[index].whole? += suffix
        }
        return scenes
    }
}

extension CubeVariable {
    /// This limit exceeds the number of levels in any model.
    private static let maxLevels = 20_000

    /// The indices of the axes, other than time, that have more than one step.
    var furtherAxes: [Int] {
        axes.indices.filter { $0 != axes.firstIndex(where: \.isTime) && axes[$0].count > 1 }
    }

    /// The label and the first date's band number for each combination of steps on the non-time axes. A label
    /// is like `t_850`, or `red` if the axis lists named bands.
    var levels: [(label: String, number: Int)] {
        var all = [(labelParts: [name], steps: axes.map { _ in 0 })]
        for axisIndex in furtherAxes {
            let axis = axes[axisIndex]
            let isBands = axis.labels != nil && ["band", "bands", "variable"].contains(axis.name)
            all = all.flatMap { level in
                (0..<min(axis.count, Self.maxLevels / all.count)).map { step in
                    var level = level
                    level.steps[axisIndex] = step
                    if isBands {
                        level.labelParts[0] = axis.label(step)
                    } else {
                        level.labelParts.append(axis.label(step))
                    }
                    return level
                }
            }
        }
        return all.map { ($0.labelParts.joined(separator: "_"), number(at: $0.steps)) }
    }
}

extension CubeVariable.Axis {
    fileprivate func label(_ step: Int) -> String {
        if let labels, step < labels.count { return labels[step] }
        guard step < values.count else { return "\(step + 1)" }
        return (Int(exactly: values[step]).map { "\($0)" } ?? "\(Float(values[step]))").replacing(
            "-", with: "minus")
    }
}

extension Array where Element: Equatable {
    mutating func add(_ new: Element) { if !contains(new) { append(new) } }
}
