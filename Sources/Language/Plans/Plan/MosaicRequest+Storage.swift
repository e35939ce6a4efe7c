public import Basics
public import Requests

// Chooses the scale and offset of outputs that are stored as integers, and checks them against the values.

extension MosaicRequest {
    /// Returns whether `type` might not hold the values of an output, so that the planner should sample them.
    public func checksStorage(of output: OutputLayer) -> Bool {
        guard let type, type.sample.isInteger, !output.isTrueColour, output.kind != .condition else {
            return false
        }
        if case .normalisedDifference = output.formula { return type.scale ?? 0.0001 != 0.0001 }
        return true
    }

    /// Returns the outputs with the storage that `type` asks for, and warnings where it does not suit.
    ///
    /// - Parameter samples: some values of the outputs, by name.
    /// - Throws: `RequestError` if `type` applies to no output, or one needs a scale or would be all zeros.
    public func assigningStorage(to outputs: [OutputLayer], samples: [String: [Double]]) throws -> (
        outputs: [OutputLayer], warnings: [JobWarning]
    ) {
        guard let type, type.sample.isInteger else { return (outputs, []) }
        guard !makesTables, !outputs.allSatisfy(\.isTrueColour) else {
            throw RequestError("`type` applies neither to tables nor to colour images; leave it out")
        }
        let sources = try BandUses(self).sources
        var (stored, warnings) = (outputs, [JobWarning]())
        for (index, output) in outputs.enumerated() where !output.isTrueColour {
            let choice = StorageChoice(
                output, of: type, from: output.result == nil ? sources[output.name] : nil,
                values: samples[output.name] ?? [])
            let storage = try choice.storage()
            stored[index].storage = storage
            if let text = try choice.warning(about: storage) { warnings.append(JobWarning(.scene, text)) }
        }
        return (stored, warnings)
    }
}

/// Fits the option `type` to one output.
private struct StorageChoice {
    private let output: OutputLayer
    private let type: OutputType
    /// A sample of the output's values, which may be empty.
    private let values: [Double]
    private let isIndex: Bool
    private let isFraction: Bool

    init(_ output: OutputLayer, of type: OutputType, from source: BandUses.Source?, values: [Double]) {
        self.output = output
        self.type = type
        self.values = values
        let name = source.flatMap { $0.isWithin ? $0.name : nil } ?? ""
        var isIndex = output.isOwnIndex == true || OutputLayer.builtInNames.contains(name)
        if output.result == nil {
            isIndex = isIndex || OutputLayer.builtInNames.contains(output.name)
            if case .normalisedDifference = output.formula { isIndex = true }
        }
        self.isIndex = isIndex
        isFraction =
            isIndex || BandName.common.contains(name) || output.kind == .frequency
            || output.kind == .probability
    }

    private var isWhole: Bool {
        // The mode of a measurement counts as classes too.
        if output.isClasses == true { return values.allSatisfy { $0 == $0.rounded() } }
        return output.isDiscrete || output.kind == .condition || output.kind == .count
    }

    func storage() throws -> IntegerStorage {
        let sample = type.sample
        if isWhole { return IntegerStorage(sample: sample, scale: 1, offset: 0) }
        guard let scale = type.scale ?? (isFraction && sample != .uint8 ? 0.0001 : nil) else {
            throw RequestError(
                "\(output.name) needs a scale to be stored as \(sample.rawValue); give the step between "
                    + "two stored values, such as `type=\(fittingType)`")
        }
        // The offset is a whole number of steps, so that 0 can be stored exactly.
        return IntegerStorage(
            sample: sample, scale: scale,
            offset: isIndex && sample != .int16 ? -(1 / scale).rounded() * scale : 0)
    }

    /// Returns a warning if the storage drops sampled values, or rounds them too coarsely.
    ///
    /// - Throws: `RequestError` if the scale is so large that it must have been meant as a multiplier.
    func warning(about storage: IntegerStorage) throws -> String? {
        guard let low = values.min(), let high = values.max(), low != 0 || high != 0 else { return nil }
        let (largest, step) = (max(-low, high), storage.scale)
        let subject = "\(output.name) has sampled values from \(low.brief) to \(high.brief)"
        let rounded = values.map { (($0 - storage.offset) / step).rounded() * step + storage.offset }
        guard step <= 1 || step < 100 * largest else {
            throw RequestError(
                "\(subject), which the scale \(step.brief) would store as 0; the scale is the step between "
                    + "two stored values, so use `type=\(fittingType)`")
        }
        let held = storage.values
        if rounded.contains(where: { $0 < held.low - step / 2 || $0 > held.high + step / 2 }) {
            return "\(subject), but its type holds only \(held.sentence), and stores others as nodata; use "
                + "`type=\(fittingType)`"
        }
        guard !isWhole else { return nil }
        let errors = zip(rounded, values).map { $0 - $1 }
        let (bias, total) = (errors.reduce(0, +), values.reduce(0) { $0 + abs($1) })
        if output.meaning.kind == .total, abs(bias) > total / 100 {
            return "\(subject), and rounding them to steps of \(step.brief) changes their total by about "
                + "\((100 * abs(bias) / total).rounded().brief) %; use `type=float32`"
        }
        let error = errors.reduce(0) { $0 + abs($1) } / Double(values.count)
        guard error > max(largest, isFraction ? 0.3 : 0) / 20 else { return nil }
        return "\(subject), most of whose detail is lost in steps of \(step.brief); use `type=\(fittingType)`"
    }

    /// A value of `type` that holds the sample, with room for values that the sample has missed.
    private var fittingType: String {
        let isFixed = output.kind != nil || values.isEmpty
        let ends = values + (isFixed ? [output.range.low, output.range.high] : [])
        let (low, high) = (ends.min() ?? 0, ends.max() ?? 0)
        guard !isWhole else {
            return max(-low, high) <= 32_767 ? "int16" : low >= 0 && high <= 65_534 ? "uint16" : "float32"
        }
        let isSigned = low < (isIndex ? -1 : 0) || output.kind?.isSigned == true
        let sample = isSigned ? SampleType.int16 : type.sample
        let largest = max(-low, high, isIndex ? 1 : 0)
        let scales = (largest < 0.01 ? -20 : -4)...30
        let scale = scales.lazy.compactMap { Double("1e\($0)") }.first {
            $0 * sample.range.high >= 2 * largest
        }
        return scale.map { "\(sample.rawValue):\($0.brief)" } ?? "float32"
    }
}
