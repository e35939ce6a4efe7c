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

    /// −1 to 1 for a normalised difference, and where no scene has a value.
    static func range(
        of formula: IndexFormula, in scenes: [Scene], clamp: ClampRule, _ sources: any SourceOpener
    ) -> ValueRange {
        let usual = ValueRange(low: -1, high: 1)
        guard case .program(let program) = formula else { return usual }
        let values = scenes.prefix(Self.scenes).flatMap { Self.values(of: program, $0, clamp, sources) }
            .sorted()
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
                let sample = try sources.open(band.file).sample(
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

extension Band {
    /// nil for a sample that is no data.
    fileprivate func reflectance(of number: Double, _ clamp: ClampRule) -> Float? {
        reflectance(of: number).map { clamp == .zero ? max(0, Float($0)) : Float($0) }
    }
}
