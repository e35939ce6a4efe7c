extension MosaicRequest {
    /// Where its expressions may mean something else than their writer expects.
    ///
    /// - Throws: `RequestError` for a formula that cannot be read.
    public func expressionWarnings() throws -> [JobWarning] {
        let outputs = try RequestedOutputs(self)
        let own = outputs.all.filter(\.isExpression)
        var readers = own.map { (name: "expression \($0.name)", parsed: $0.planes[0]) }
        if let condition {
            readers.append(("`where`", try ExpressionParser.parse(condition, in: outputs.scope)))
        }
        let shadows = Set(readers.flatMap(\.parsed.shadowed)).sorted().map { name in
            let reader = readers.first { $0.parsed.shadowed.contains(name) }?.name ?? ""
            return "in \(reader), \(name) means the band, not the expression of that name; to use the "
                + "expression, rename it, such as my_\(name)"
        }
        var doubts = try Set(readers.flatMap(\.parsed.doubts)).sorted() + trainingDifferences(outputs)
        if select == .medoid, Set(outputs.medoidBands).count > 1,
            let date = own.first(where: { $0.inputs.isEmpty && !$0.hasStatistic })
        {
            doubts.append(
                "\(date.name) belongs to the medoid of "
                    + "\(outputs.medoidBands[0].joined(separator: ", ")); outputs "
                    + "of other bands pick their own scenes, which `provenance` records")
        }
        if let condition, let parsed = readers.last?.parsed, parsed.terms.count == 1,
            parsed.definitions.isEmpty, layers?[condition] == nil
        {
            doubts.append(
                "`where=\(condition)` compares nothing, and hides only the value 0; "
                    + "put a condition in quotes: `where='\(condition) > 0.5'`")
        }
        return (shadows + doubts + [mixedDates(in: own)].compactMap(\.self)).map { JobWarning(.time, $0) }
    }

    private func mixedDates(in expressions: [RequestedOutputs.Named]) -> String? {
        let mixed = expressions.filter { $0.planes[0].terms.joinsSeries }
        let isOneDate =
            select.guide != nil || [.first, .bySpectrum].contains(select.pick)
            || [.earliest, .latest, .geomedian].contains(select.statistic) || timeRules.steps == .date
        guard let first = mixed.first, timeRules.steps != nil, fill != nil || !isOneDate else { return nil }
        let cause = isOneDate ? "`fill` fills" : "`select=\(select)` reduces"
        let others =
            mixed.count > 1 ? " (likewise \(mixed.dropFirst().map(\.name).joined(separator: ", ")))" : ""
        let isCopyable =
            !first.hasStatistic && first.planes[0].definitions.isEmpty && BandWords.isName(first.name)
        let way = isCopyable ? "\(first.name) = \(first.text)" : "NAME = FORMULA"
        return
            "expression \(first.name)\(others) combines values of different dates, because \(cause) "
            + "each band and index on its own first; to compute the formula for each scene, define it as "
            + "an index: `indices='\(way)'`"
    }
}
