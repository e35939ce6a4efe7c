import Foundation
import Mosaic
import Raster

/// The values that the colours of an expression span when its request names none: most of what a coarse
/// sample of the scenes shows.
///
/// It is decided once, in the plan: whoever renders a task finds it there, so that a cluster gives the bytes
/// of one machine.
enum SampledRange {
    /// Scenes that are looked at, from the first in plan order.
    private static let scenes = 4
    /// Pixels a side.
    private static let side = 128
    /// The share of the values left out at either end.
    private static let tail = 0.02

    /// The ranges of some of a plan's indices, by name: from their kind where that and the dates tell, else
    /// from a sample.
    ///
    /// - Throws: `RasterError` when the plan's clip cannot be read.
    static func ranges(
        of indices: [SpectralIndex], in plan: MosaicPlan, _ sources: any SourceOpener
    ) throws -> [String: ValueRange] {
        var (ranges, rest) = ([String: ValueRange](), plan)
        rest.indices = []
        for index in indices {
            if index.kind == .count {
                ranges[index.name] = ValueRange(low: 0, high: Double(max(1, plan.maxDates)))
            } else if index.kind == .year {
                let years = plan.scenes.map { Double(DateNumbers(secondsSince1970: $0.acquired).year) }
                let first = years.min() ?? 0
                ranges[index.name] = ValueRange(low: first, high: max(first + 1, years.max() ?? 0))
            } else if index.formula.isOfBands {
                ranges[index.name] = range(
                    of: index.formula, in: plan.scenes, clamp: plan.rules.clamp, sources)
            } else {
                rest.indices.append(index)
            }
        }
        // A table has no colours.
        guard !rest.indices.isEmpty, plan.fields == nil else { return ranges }
        for (index, values) in zip(rest.indices, try OutputSample.values(of: rest, from: sources)) {
            let isCentred = index.kind?.isSigned == true
            ranges[index.name] = range(of: isCentred ? values + values.map { -$0 } : values)
        }
        return ranges
    }

    /// −1 to 1 for a normalised difference, and where no scene has a value.
    static func range(
        of formula: IndexFormula, in scenes: [Scene], clamp: ClampRule, _ sources: any SourceOpener
    ) -> ValueRange {
        guard case .program(let program) = formula else { return range(of: []) }
        let scenes = scenes.lazy.filter { scene in program.bands.allSatisfy { scene.bands[$0] != nil } }
        return range(
            of: Array(scenes.prefix(Self.scenes)).flatMap { Self.values(of: program, $0, clamp, sources) })
    }

    private static func range(of sample: [Double]) -> ValueRange {
        let (values, usual) = (sample.sorted(), ValueRange(low: -1, high: 1))
        guard let lowest = values.first, let highest = values.last else { return usual }
        let skipped = Int(Double(values.count) * tail)
        let (low, high) = (values[skipped], values[values.count - 1 - skipped])
        return rounded(low, high) ?? rounded(lowest, highest) ?? rounded(low - 1, high + 1) ?? usual
    }

    private static func values(
        of program: IndexProgram, _ scene: Scene, _ clamp: ClampRule, _ sources: any SourceOpener
    ) -> [Double] {
        var planes: [(sample: BandSample, band: Band)] = []
        for name in program.bands {
            guard let band = scene.bands[name] else { return [] }
            do {
                let sample = try sources.sampled(band.file).sample(
                    band: band.number, side: side, isWhole: false)
                planes.append((sample, band))
            } catch {
                // The tasks meet this again and say why; the colours come from the other scenes.
                return []
            }
        }
        guard let first = planes.first?.sample else { return [] }
        return (0..<first.columns * first.rows).compactMap { pixel in
            let (column, row) = (pixel % first.columns, pixel / first.columns)
            var reflectance: [Float] = []
            for (sample, band) in planes {
                // Bands of one scene differ in size by a sample at most.
                let (x, y) = (min(column, sample.columns - 1), min(row, sample.rows - 1))
                guard let value = band.reflectance(of: sample.values[y * sample.columns + x], clamp) else {
                    return nil
                }
                reflectance.append(value)
            }
            let value = program.value(reflectance)
            return value.isFinite ? Double(value) : nil
        }
    }

    /// The range outward to two digits of its width; nil when it is too narrow to spread colours over.
    static func rounded(_ low: Double, _ high: Double) -> ValueRange? {
        guard (Float(high) - Float(low)).isNormal, high > low else { return nil }
        let digits = 1 - Int(log10(high - low).rounded(.down))
        let step = pow(10, Double(-digits))
        let ends = [(low / step).rounded(.down), (high / step).rounded(.up)].map { whole in
            // As decimal text has it: 0.3 and not 0.30000000000000004.
            Double(String(format: "%.\(max(0, digits))f", whole * step)) ?? whole * step
        }
        let range = ValueRange(low: ends[0], high: ends[1])
        return range.low < range.high && (Float(range.high) - Float(range.low)).isNormal ? range : nil
    }
}

extension IndexFormula {
    /// Whether the bands of one scene alone give its values.
    fileprivate var isOfBands: Bool {
        switch self {
        case .program(let program):
            !program.usesDates && program.layers.isEmpty
                && program.operations.allSatisfy { $0.modelName == nil }
        case .overTime, .reflectance: false
        case .normalisedDifference: true
        }
    }
}

extension Band {
    /// nil for a sample that is no data.
    fileprivate func reflectance(of number: Double, _ clamp: ClampRule) -> Float? {
        reflectance(of: number).map { max(radiometry.least(clamp), Float($0)) }
    }
}
