import Mosaic
import Raster

/// Makes a scene of each date of a cube.
struct CubeScenes {
    let files: SceneFiles
    let wishes: ReadingWishes

    /// Two steps may have one date.
    private struct Moment: Hashable {
        let time: Double?
        let count: Int
    }

    /// A scene takes some kilobytes, so of a longer axis only the request's dates become one.
    private static let longAxis = 20_000

    /// A band without dates belongs to all. A draft without any stays as it is.
    ///
    /// - Parameter stack: the dates of a source that is no variable.
    /// - Throws: `SceneError` for an axis of time that cannot be read.
    func steps(
        of whole: SceneDraft, stack: (SceneDraft.Source, RasterInfo) -> DatedBands?,
        among names: Set<String>? = nil
    ) throws -> [SceneDraft] {
        var (draft, series) = (whole, [(name: String, steps: [CubeStep])]())
        for (name, source) in whole.sources.sorted(by: { $0.key < $1.key })
        where names?.contains(name) != false {
            let info = try files.info(source.address)
            var steps: [CubeStep]?
            if let variable = info.variable {
                steps = try self.steps(of: variable, from: source, &draft)
            } else if let stack = stack(source, info), let own = stack.steps(from: source.number) {
                steps = own
                draft.notes.add(
                    "its bands are \(own[0].date == nil ? "a series without dates" : "dates"), "
                        + "by \(stack.evidence)"
                )
                if let warning = stack.warning { draft.warnings.add(warning) }
            } else if SubdatasetName(source.address) != nil, info.bands.count > 1, source.isWholeFile {
                draft.warnings.add(
                    "\(source.name.onOneLine) has \(info.bands.count) layers, and no axis of time; "
                        + "using the first"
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
        let (name, start) = (
            variable.name.onOneLine,
            "cannot read scene \(draft.address.onOneLine): \(variable.name.onOneLine)"
        )
        for warning in variable.warnings { draft.warnings.add(warning) }
        let time = variable.axes.firstIndex(where: \.isTime)
        if source.isWholeFile, let other = variable.furtherAxes.first.map({ variable.axes[$0] }) {
            let levels = variable.levels.map { BandWords.written(NameWords($0.label).identifier) }
            let choice = levels.prefix(12).joined(separator: ", ") + (levels.count > 12 ? ", …" : "")
            guard time == nil else {
                throw SceneError(
                    "\(start) has the axis \(other.name.onOneLine) beside time; name one of its steps: "
                        + "\(choice)"
                )
            }
            draft.warnings.add(
                "\(name) has \(levels.count) layers, and no axis of time; using the first of \(choice)")
        }
        guard let time else { return nil }
        let axis = variable.axes[time]
        guard let dates = TimeAxis.dates(of: axis) else {
            throw SceneError(
                "\(start) has dates in "
                    + "\((axis.units ?? "").quoted)\(axis.calendar.map { " (\($0.onOneLine))" } ?? "") "
                    + "that cannot be read; save them as days "
                    + "since a date of the standard calendar")
        }
        for note in TimeAxis.notes(on: axis) { draft.notes.add(note) }
        let stride = variable.axes[(time + 1)...].reduce(1) { $0 * $1.count }
        let all = dates.enumerated().map { CubeStep(date: $1, number: source.number + $0 * stride) }
        let wanted = all.count > Self.longAxis ? all.filter { wishes.wants($0.date) } : all
        return wanted.isEmpty ? [all[0], all[all.count - 1]] : wanted
    }

    private func scenes(of draft: SceneDraft, _ series: [(name: String, steps: [CubeStep])]) -> [SceneDraft] {
        var (bare, scenes, places) = (draft, [SceneDraft](), [Moment: Int]())
        for (name, _) in series { bare.sources[name] = nil }
        for (name, steps) in series {
            var seen: [Double?: Int] = [:]
            for step in steps {
                let moment = Moment(time: step.date?.start, count: seen[step.date?.start, default: 0] + 1)
                seen[moment.time] = moment.count
                let place = places[moment] ?? scenes.count
                if places.updateValue(place, forKey: moment) == nil {
                    scenes.append(bare)
                    scenes[place].about.date = step.date
                }
                var source = draft.sources[name]
                source?.number = step.number
                source?.isStep = true
                scenes[place].sources[name] = source
            }
        }
        guard scenes.count > 1 else { return scenes }
        let isDaily =
            Set(places.keys.map { $0.time.map { ($0 / 86_400).rounded(.down) } }).count == scenes.count
        for (moment, place) in places {
            let twin = moment.count > 1 || moment.time == nil ? "_\(moment.count)" : ""
            scenes[place].about.id +=
                (moment.time.map { "_" + (isDaily ? Timestamp.day($0) : Timestamp.text($0)) } ?? "") + twin
            // The name of the file can speak of one of its dates at most.
            scenes[place].about.datatake = nil
            scenes[place].whole? += twin
        }
        return scenes
    }
}

extension CubeVariable {
    /// More levels than any model has.
    private static let maxLevels = 20_000

    /// The axes beside that of time along which there is a choice.
    var furtherAxes: [Int] {
        axes.indices.filter { $0 != axes.firstIndex(where: \.isTime) && axes[$0].count > 1 }
    }

    /// A band for each step of its further axes, with the number of its first date: `t_850`, or `red` where
    /// the axis is one of named bands.
    var levels: [(label: String, number: Int)] {
        var all = [(words: [name], steps: axes.map { _ in 0 })]
        for place in furtherAxes {
            let axis = axes[place]
            let isBands = axis.labels != nil && ["band", "bands", "variable"].contains(axis.name)
            all = all.flatMap { level in
                (0..<min(axis.count, Self.maxLevels / all.count)).map { step in
                    var level = level
                    level.steps[place] = step
                    if isBands {
                        level.words[0] = axis.label(step)
                    } else {
                        level.words.append(axis.label(step))
                    }
                    return level
                }
            }
        }
        return all.map { ($0.words.joined(separator: "_"), number(at: $0.steps)) }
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
