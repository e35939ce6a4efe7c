import Basics
import Formats
import Foundation
package import Plans
import Render
package import Requests

/// Chooses the value range of an output's colour ramp when the request gives none, from the percentiles of a
/// coarse sample of the scenes.
///
/// The range is stored in the plan, so that a cluster produces the same bytes as one machine.
package enum SampledRange {
    /// The number of scenes to sample, starting with the first in the plan.
    private static let scenes = 4
    /// The width and height of a sample in pixels.
    private static let side = 128
    /// The fraction of the values that is ignored at each end.
    private static let tail = 0.02

    /// Returns the ranges of the given outputs by name. Ranges of counts and years follow from the scene
    /// dates, and all others are sampled.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    static func ranges(
        of layers: [OutputLayer], in plan: MosaicPlan, _ sources: any SourceOpener
    ) throws -> [String: ValueRange] {
        var ranges = [String: ValueRange]()
        var rest = plan
        rest.layers = []
        // The stored values of a summed band say little about its sums.
        let hasSums = plan.scenes.contains { $0.bands.values.contains { $0.method == .sum } }
        for layer in layers {
            if let range = rangeOfDates(of: layer, in: plan) {
                ranges[layer.name] = range
            } else if layer.formula.usesOnlyBands, !hasSums, layer.kind?.isSigned != true {
                ranges[layer.name] = range(
                    of: layer.formula, in: plan.scenes, clamp: plan.rules.clamp, sources)
            } else {
                rest.layers.append(layer)
            }
        }
        // A table has no colours.
        guard !rest.layers.isEmpty, !plan.makesTables else { return ranges }
        for (layer, values) in zip(rest.layers, try OutputSample.values(of: rest, from: sources)) {
            ranges[layer.name] = range(of: layer, in: plan, values: values)
        }
        return ranges
    }

    /// Returns the range of an output, given a sample of its valid values.
    package static func range(of layer: OutputLayer, in plan: MosaicPlan, values: [Double]) -> ValueRange {
        rangeOfDates(of: layer, in: plan)
            ?? range(of: layer.kind?.isSigned == true ? values + values.map { -$0 } : values)
    }

    /// Returns the range of a count or a year, and nil for other outputs.
    private static func rangeOfDates(of layer: OutputLayer, in plan: MosaicPlan) -> ValueRange? {
        // The counts and years of an earlier job do not follow from the dates of this one.
        let bands = plan.auxiliaryBands + plan.scenes.prefix(1).flatMap(\.outline.bands.values)
        if bands.contains(where: { $0.kind == layer.kind }) { return nil }
        if layer.kind == .count { return ValueRange(low: 0, high: Double(max(1, plan.maxDates))) }
        guard layer.kind == .year else { return nil }
        let years = plan.scenes.map { Double(DateNumbers(secondsSince1970: $0.acquired).year) }
        let first = years.min() ?? 0
        return ValueRange(low: first, high: max(first + 1, years.max() ?? 0))
    }

    /// Samples a formula's range. Returns −1 to 1 for a normalised difference or an empty sample.
    static func range(
        of formula: IndexFormula, in scenes: [Scene], clamp: ClampRule, _ sources: any SourceOpener
    ) -> ValueRange {
        guard case .program(let program) = formula else { return range(of: []) }
        let scenes = scenes.lazy.filter { scene in program.bands.allSatisfy { scene.bands[$0] != nil } }
        return range(
            of: Array(scenes.prefix(Self.scenes)).flatMap { Self.values(of: program, $0, clamp, sources) })
    }

    private static func range(of sample: [Double]) -> ValueRange {
        let values = sample.ascending
        let fallback = ValueRange(low: -1, high: 1)
        guard let lowest = values.first, let highest = values.last else { return fallback }
        let skipped = Int(Double(values.count) * tail)
        return range(from: values[skipped], to: values[values.count - 1 - skipped], within: lowest, highest)
            ?? fallback
    }

    /// Returns the range of a function's output from the values of its probe.
    static func range(of output: FunctionProbe.Output) -> ValueRange {
        guard let ends = output.quantiles, ends.count == 4 else { return range(of: [Double]()) }
        return range(from: ends[1], to: ends[2], within: ends[0], ends[3]) ?? range(of: [Double]())
    }

    /// Returns a range for two percentiles, or for the extremes if the percentiles are equal.
    private static func range(from low: Double, to high: Double, within lowest: Double, _ highest: Double)
        -> ValueRange?
    {
        rounded(low, high) ?? rounded(lowest, highest) ?? rounded(low - 1, high + 1)
    }

    private static func values(
        of program: IndexProgram, _ scene: Scene, _ clamp: ClampRule, _ sources: any SourceOpener
    ) -> [Double] {
        var planes: [(sample: BandSample, convert: (Double) -> Double?, lowest: Float)] = []
        for name in program.bands {
            guard let band = scene.bands[name] else { return [] }
            do {
                let sample = try sources.sampled(band.file).sample(
                    band: band.number, side: side, isWhole: false)
                planes.append((sample, band.toReflectance, band.radiometry.lowerBound(clamp)))
            } catch {
                // The tasks will report this error. The range comes from the other scenes.
                return []
            }
        }
        guard let first = planes.first?.sample else { return [] }
        return (0..<first.columns * first.rows).compactMap { pixel in
            let (column, row) = (pixel % first.columns, pixel / first.columns)
            var reflectance: [Float] = []
            for (sample, convert, lowest) in planes {
                // Bands of one scene differ in size by a sample at most.
                let (x, y) = (min(column, sample.columns - 1), min(row, sample.rows - 1))
                guard let value = convert(sample.values[y * sample.columns + x]) else { return nil }
                reflectance.append(max(lowest, Float(value)))
            }
            let value = program.value(reflectance)
            return value.isFinite ? Double(value) : nil
        }
    }

    /// Rounds a range outward to two digits of its width. Returns nil if it is too narrow for a colour ramp.
    static func rounded(_ low: Double, _ high: Double) -> ValueRange? {
        guard (Float(high) - Float(low)).isNormal, high > low else { return nil }
        let digits = 1 - Int(log10(high - low).rounded(.down))
        let step = pow(10, Double(-digits))
        let ends = [(low / step).rounded(.down), (high / step).rounded(.up)].map { whole in
            // Formatting as a decimal gives 0.3 rather than 0.30000000000000004.
            Double(String(format: "%.\(max(0, digits))f", whole * step)) ?? whole * step
        }
        let range = ValueRange(low: ends[0], high: ends[1])
        return range.low < range.high && (Float(range.high) - Float(range.low)).isNormal ? range : nil
    }
}

extension IndexFormula {
    /// Whether the formula needs only the bands of a single scene.
    fileprivate var usesOnlyBands: Bool {
        switch self {
        case .program(let program):
            !program.usesDates && program.layers.isEmpty
                && program.operations.allSatisfy { $0.modelName == nil }
        case .overTime, .reflectance: false
        case .normalisedDifference: true
        }
    }
}
