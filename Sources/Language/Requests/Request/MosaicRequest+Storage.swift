import Basics

// Chooses the scale and offset of outputs that are stored as integers.

extension MosaicRequest {
    /// Returns the outputs with the storage that `type` asks for.
    ///
    /// - Throws: `RequestError` if `type` applies to no output, or one needs a scale.
    public func assigningStorage(to outputs: [OutputLayer]) throws -> [OutputLayer] {
        guard let type, type.sample.isInteger else { return outputs }
        guard !makesTables, !outputs.allSatisfy(\.isTrueColour) else {
            throw RequestError("`type` applies neither to tables nor to colour images; leave it out")
        }
        let sources = try BandUses(self).sources
        return try outputs.map { output in
            var stored = output
            let source = output.result == nil ? sources[output.name] : nil
            stored.storage = output.isTrueColour ? nil : try type.storage(of: output, from: source)
            return stored
        }
    }
}

extension OutputType {
    fileprivate func storage(of output: OutputLayer, from source: BandUses.Source?) throws -> IntegerStorage {
        if output.isDiscrete || output.kind == .condition || output.kind == .count {
            return IntegerStorage(sample: sample, scale: 1, offset: 0)
        }
        let name = source.flatMap { $0.isWithin ? $0.name : nil } ?? ""
        var isIndex = output.isOwnIndex == true || OutputLayer.builtInNames.contains(name)
        if output.result == nil {
            isIndex = isIndex || OutputLayer.builtInNames.contains(output.name)
            if case .normalisedDifference = output.formula { isIndex = true }
        }
        let isFraction =
            isIndex || BandName.common.contains(name) || output.kind == .frequency
            || output.kind == .probability
        guard let scale = scale ?? (isFraction && sample != .uint8 ? 0.0001 : nil) else {
            // The example leaves room for values beyond the colour range.
            let largest = 2 * max(abs(output.range.low), abs(output.range.high))
            let example = ["0.0001", "0.001", "0.01", "0.1", "1", "10", "100"].first {
                (Double($0) ?? 1) * sample.range.high >= largest
            }
            throw RequestError(
                "\(output.name) needs a scale to be stored as \(sample.rawValue); give the step between "
                    + "two stored values, such as `type=\(sample.rawValue):\(example ?? "1000")`")
        }
        // The offset is a whole number of steps, so that 0 can be stored exactly.
        return IntegerStorage(
            sample: sample, scale: scale,
            offset: isIndex && sample != .int16 ? -(1 / scale).rounded() * scale : 0)
    }
}
