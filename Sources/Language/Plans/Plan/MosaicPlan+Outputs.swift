public import Basics
public import Requests

/// Derives properties of a plan's outputs, such as units, from the bands and statistics that they use.
extension MosaicPlan {
    /// Copies each source band's unit and class flag to its outputs. Bands other than reflectance are listed
    /// in `loneBands`, so that gaps in other bands do not affect their choice of scene.
    public mutating func describeOutputs(by uses: BandUses) {
        let plainBands = layers.filter { $0.formula.isReflectance && !$0.isTrueColour }.flatMap(\.bands)
        // Only reflectance is clamped at zero, so a band that keeps its sign holds another quantity.
        let independent = plainBands.filter { name in
            scenes.allSatisfy { $0.bands[name].map { $0.radiometry.keepsSign == true } ?? true }
        }
        if rules.select.pick == .first, layers.count > 1, !independent.isEmpty {
            rules.loneBands = independent.sorted()
        }
        for (index, layer) in layers.enumerated() {
            guard let source = uses.sources[layer.name] else { continue }
            let bands =
                rules.auxiliaryLayers?[source.name].map { [$0] }
                ?? scenes.compactMap { $0.bands[source.name] }
            let units = Set(bands.compactMap(\.unit))
            layers[index].bandUnit = units.count == 1 ? units.first : nil
            guard source.isExact, let coded = bands.first(where: { $0.isClasses == true }) else { continue }
            if let kind = coded.dateKind {
                layers[index].kind = kind
            } else {
                layers[index].isClasses = true
                if bands.allSatisfy({ $0.classes == coded.classes }) { layers[index].classes = coded.classes }
            }
        }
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
