// Infers what the values of a request's outputs mean (Description.md, Meaning).

extension RequestedOutputs {
    /// Returns the outputs with the kinds, units and classes that follow from those of the bands and layers.
    package func describing(_ outputs: [OutputLayer], bands: @escaping (String) -> BandMeaning)
        -> [OutputLayer]
    {
        var found: [String: ValueMeaning] = [:]
        for named in all where named.planes.count == 1 {
            for rule in request.select.rules {
                found[name(of: named, by: rule)] = meaning(of: named, by: rule, bands: bands)
            }
        }
        return outputs.map { output in
            guard let meaning = found[output.name], output.classes == nil else { return output }
            var layer = output
            let content = meaning.content
            // The mean of a band of days or counts has fractions, which an integer type must keep.
            let isWhole = meaning.kind?.isDate == true || meaning.kind == .count
            if let kind = meaning.kind, kind != output.kind, !isWhole || !content.isMean {
                layer.kind = kind
                if request.colormap == nil { layer.ownColormap = kind.colormap }
            }
            let hasRamp = layer.kind != nil || request.range != nil || request.colormap != nil
            let hasLegend = content.kind == .classes && !(content.isInferred && hasRamp)
            layer.meaning = BandMeaning(
                kind: content.kind, unit: content.unit, classes: hasLegend ? content.members : nil,
                isInferred: content.isInferred)
            return layer
        }
    }

    /// - Parameter bands: what each band and layer means, once the scenes are known.
    func meaning(of named: ParsedOutput, by rule: SelectionRule, bands: ((String) -> BandMeaning)? = nil)
        -> ValueMeaning
    {
        guard named.planes.count == 1 else {
            let areReflectances =
                named.channels == nil
                || named.planes.allSatisfy {
                    self.meaning(of: ParsedOutput(name: "", title: "", text: "", planes: [$0]), by: rule)
                        .colormap
                        == .grey
                }
            return areReflectances
                ? ValueMeaning(range: ValueRange(low: 0, high: 1), colormap: .grey) : ValueMeaning()
        }
        let terms = named.planes[0].terms
        let hasSteps = request.timeRules.steps != nil
        var meaning = ValueMeaning(
            of: named.isExpression && !isOverTime(named) ? terms : terms.withDifferences,
            models: request.formulaNames.models, select: rule, layer: bands
        ) {
            input in
            if let bands {
                var known = self.meaning(of: input, bands: bands)
                if request.fill != nil { known.content = known.content.reduced(by: .mean) }
                return hasSteps ? known.reduced(by: rule) : known
            }
            // Arithmetic on the bands of one scene can give anything.
            if named.isExpression, !named.hasStatistic, case .reflectance = input { return ValueMeaning() }
            return hasSteps ? self.meaning(of: input).reduced(by: rule) : self.meaning(of: input)
        }
        if !named.hasStatistic, meaning.kind == .difference, meaning.range == nil { meaning = ValueMeaning() }
        return named.hasStatistic || hasSteps && request.step == nil ? meaning : meaning.reduced(by: rule)
    }

    func meaning(of input: IndexFormula) -> ValueMeaning {
        if let inferred = meanings[input] { return inferred }
        if case .reflectance(let bands) = input {
            guard BandName.common.contains(bands[0]) else { return ValueMeaning() }
            // Most land is below these reflectances; snow and clouds are brighter.
            let high = BandName.visible.contains(bands[0]) ? 0.3 : 0.5
            return ValueMeaning(range: ValueRange(low: 0, high: high), colormap: .grey)
        }
        let known = BuiltInIndex.of(input)
        return ValueMeaning(
            range: ValueRange(low: -1, high: 1), colormap: known?.specificColormap ?? known?.basicColormap)
    }

    private func meaning(of input: IndexFormula, bands: @escaping (String) -> BandMeaning) -> ValueMeaning {
        var known = ValueMeaning()
        if case .reflectance(let names) = input {
            known = ValueMeaning(bands(names[0]))
        } else if meanings[input] != nil {
            known = ValueMeaning(of: input.termsOfBands, models: request.formulaNames.models, layer: bands) {
                meaning(of: $0, bands: bands)
            }
            if known.kind == .difference, known.range == nil { known.kind = nil }
        }
        var result = meaning(of: input)
        (result.kind, result.content) = (known.kind ?? result.kind, known.content)
        return result
    }
}
