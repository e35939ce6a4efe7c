public import Basics
public import Requests

/// Derives properties of a plan's outputs, such as units, from the bands and statistics that they use.
extension MosaicPlan {
    /// Gives the outputs their kinds, units and classes. Bands other than reflectance are listed in
    /// `loneBands`, so that gaps in other bands do not affect their choice of scene.
    ///
    /// - Parameter unlisted: the bands and layers that have values outside their list of classes.
    public mutating func describeOutputs(of request: MosaicRequest, unlisted: Set<String> = []) throws {
        let plainBands = layers.filter { $0.formula.isReflectance && !$0.isTrueColour }.flatMap(\.bands)
        // Only reflectance is clamped at zero, so a band that keeps its sign holds another quantity.
        let independent = plainBands.filter { name in
            scenes.allSatisfy { $0.bands[name].map { $0.radiometry.keepsSign == true } ?? true }
        }
        if rules.select.pick == .first, layers.count > 1, !independent.isEmpty {
            rules.loneBands = independent.sorted()
        }
        layers = try describing(layers, of: request, unlisted: unlisted)
    }

    /// Returns some outputs of a request with the meanings that follow from the plan's bands.
    public func describing(_ outputs: [OutputLayer], of request: MosaicRequest, unlisted: Set<String> = [])
        throws
        -> [OutputLayer]
    {
        var bands = (rules.auxiliaryLayers ?? [:]).mapValues { [$0] }
        for name in usedBands { bands[name] = scenes.compactMap { $0.bands[name] } }
        var meanings = bands.mapValues(meaning)
        for name in unlisted { meanings[name]?.classes = nil }
        // Reflectances and indices that are stored as floats have neither a scale nor a unit.
        for name in BandName.common + OutputLayer.builtInNames where bands[name]?.first?.isClasses != true {
            meanings[name]?.mayBeClasses = false
            if meanings[name]?.kind == .classes { meanings[name]?.kind = nil }
        }
        return try RequestedOutputs(request).describing(outputs) { [meanings] in meanings[$0] ?? BandMeaning()
        }
    }

    /// Returns what the bands of one name have in common. They are classes if any of them is.
    private func meaning(of bands: [Band]) -> BandMeaning {
        let all = Set(bands.map { $0.meaning(isAligned: hasZones || grid.offset(in: $0.grid) != nil) })
        if all.count == 1, let only = all.first { return only }
        let (kinds, units) = (Set(all.map(\.kind)), Set(all.compactMap(\.unit)))
        return BandMeaning(
            kind: kinds.contains(.classes) ? .classes : kinds.count == 1 ? kinds.first ?? nil : nil,
            unit: units.count == 1 ? units.first : nil)
    }

    /// Warns of outputs whose statistic needs more observations than any pixel has.
    public func shortSeriesWarnings(by uses: BandUses) -> [JobWarning] {
        guard !uses.needs.isEmpty, rules.select.statistic.minValues == 1 || rules.time?.step == nil else {
            return []
        }
        let most = maxDates
        let step = rules.time?.step
        return uses.needs.sorted { $0.key < $1.key }.filter { $0.value.values > most }.map { name, need in
            JobWarning(
                .time,
                "\(name) will have no valid pixel: \(need.statistic) needs \(need.values) values, "
                    + "but no pixel has more than \(most); "
                    + "add dates\(step == nil ? "" : ", or choose a shorter `step`")")
        }
    }

    /// Whether some of its outputs are formulas over time.
    public var hasTimeFormulas: Bool { layers.contains(where: \.isOverTime) }

    /// Returns whether each pixel of an output comes from a single, identifiable scene.
    public func picksScene(ofLayer number: Int) -> Bool {
        rules.select.pick != nil && !layers[number].isOverTime
    }

    /// Whether pixel values depend on the acquisition dates of the scenes.
    public var usesDates: Bool {
        (layers.map(\.formula) + [rules.guide?.formula, rules.condition?.formula].compactMap(\.self))
            .contains(where: \.usesDates)
    }

    /// The scene selections that the outputs need.
    public var choices: SceneChoices {
        SceneChoices(layers, pick: rules.select.pick, guide: rules.guide, loneBands: rules.loneBands ?? [])
            .reading(rules.condition)
    }
}

extension [Scene] {
    /// Chooses how the conditions of earlier jobs are resampled. In much coarser pixels they become the share
    /// in which the condition holds, and otherwise they are not interpolated.
    public mutating func fitConditions(placed placements: [Placement], on job: Grid, by kernel: Resampling) {
        for number in indices where kernel != .nearest {
            for (name, outline) in self[number].outline.bands where outline.kind == .condition {
                guard var band = self[number].bands[name], band.method == nil, band.isClasses != true,
                    job.offset(in: band.grid) == nil
                else { continue }
                let isCoarse = placements[number].ratio(of: job, to: band.grid) >= AdjoiningTiles.minRatio
                band.method = isCoarse ? kernel : .nearest
                self[number].bands[name] = band
            }
        }
    }
}
