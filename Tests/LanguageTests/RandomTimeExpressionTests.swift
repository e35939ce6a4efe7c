import Foundation
import Fuzzing
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests the evaluator of temporal expressions against plain array arithmetic, using random expressions and
/// random time series with gaps.
struct RandomTimeExpressionTests {
    /// The time series of one pixel: the acquisition times, and the red and nir values at each.
    private struct Pixel {
        var times: [Double]
        var bands: [String: [Float]]
    }

    /// A generated formula and its reference implementation, which returns one value per date or a single
    /// one.
    private struct RandomFormula {
        let text: String
        let values: (Pixel) -> [Float]
    }

    private static let year = 365.25 * 86_400
    private static let start = 1_514_764_800.0

    private static func percentile(_ values: [Float], _ percent: Int) -> Float {
        guard !values.isEmpty else { return .nan }
        let (sorted, place) = (values.sorted(), (values.count - 1) * percent)
        let (low, high) = (
            Double(sorted[place / 100]), Double(sorted[min(place / 100 + 1, values.count - 1)])
        )
        return Float(low + (high - low) * Double(place % 100) / 100)
    }

    private static func statistic(_ name: String, _ series: [Float], _ times: [Double]) -> Float {
        let known = zip(times, series).filter { !$1.isNaN }.sorted { $0.0 < $1.0 }
        let (t, y, n) = (known.map { $0.0 / year }, known.map { Double($0.1) }, Double(known.count))
        let (meanT, meanY) = (t.reduce(0, +) / n, y.reduce(0, +) / n)
        guard name != "count" else { return Float(n) }
        guard let first = y.first, let last = y.last else { return .nan }
        switch name {
        case "mean": return Float(meanY)
        case "sum": return Float(y.reduce(0, +))
        case "min": return Float(y.min()!)
        case "max": return Float(y.max()!)
        case "earliest": return Float(first)
        case "latest": return Float(last)
        case "std":
            return n < 2
                ? .nan : Float((y.map { ($0 - meanY) * ($0 - meanY) }.reduce(0, +) / (n - 1)).squareRoot())
        case "slope":
            let above = zip(t, y).map { ($0 - meanT) * ($1 - meanY) }.reduce(0, +)
            return n < 3 ? .nan : Float(above / t.map { ($0 - meanT) * ($0 - meanT) }.reduce(0, +))
        case "sen":
            let slopes = y.indices.flatMap { (b: Int) -> [Float] in
                (0..<b).map { (a: Int) -> Float in
                    let (rise, run) = (y[b] - y[a], t[b] - t[a])
                    return Float(rise) * Float(1 / run)
                }
            }
            return n < 3 ? .nan : percentile(slopes, 50)
        default: return percentile(known.map(\.1), Int(name.dropFirst()) ?? 50)
        }
    }

    private static func combined(_ text: String, _ step: IndexOperation, _ parts: [RandomFormula])
        -> RandomFormula
    {
        RandomFormula(text: text) { pixel in
            let given = parts.map { $0.values(pixel) }
            return (0..<given.map(\.count).max()!).map { date in
                let value = step.value(of: given.map { $0[$0.count == 1 ? 0 : date] })
                return value.isFinite ? value : .nan
            }
        }
    }

    private static func draw(isSeries: Bool, depth: Int, _ generator: inout Fuzzer) -> RandomFormula {
        func other(_ isSeries: Bool) -> RandomFormula {
            draw(isSeries: isSeries, depth: depth - 1, &generator)
        }
        let kind = depth <= 0 ? 0 : Int.random(in: 0..<6, using: &generator)
        if kind == 0, isSeries {
            let band = ["red", "nir"].randomElement(using: &generator)!
            return RandomFormula(text: band) { $0.bands[band]! }
        }
        if kind <= 2, !isSeries {
            let names = "mean median min max sum std count earliest latest p1 p37 p90 slope sen".split(
                separator: " ")
            let (name, inner) = (String(names.randomElement(using: &generator)!), other(true))
            let dates = [nil, nil, "2018", "2018-06/2019-02"].randomElement(using: &generator)!.map {
                try! DateRange($0)
            }
            return RandomFormula(text: "\(name)((\(inner.text))\(dates.map { "[\($0.text)]" } ?? ""))") {
                pixel in
                let chosen = zip(inner.values(pixel), pixel.times).map {
                    dates?.contains($1) == false ? .nan : $0
                }
                return [statistic(name, chosen, pixel.times)]
            }
        }
        let number = Float(Int.random(in: 0...8, using: &generator)) / 8
        let first = other(isSeries)
        let second =
            Bool.random(using: &generator)
            ? RandomFormula(text: "\(number)") { _ in [number] } : other(isSeries && kind % 2 == 0)
        if kind == 5 {
            let third = other(isSeries)
            return combined(
                "where(\(first.text), \(second.text), \(third.text))", .choose, [first, second, third])
        }
        let marks: [(String, IndexOperation)] = [
            ("+", .add), ("-", .subtract), ("*", .multiply), ("/", .divide), ("<", .less),
            (">=", .greaterOrEqual),
            ("!=", .notEqual), ("and", .and), ("or", .or), ("where", .keep),
        ]
        let (mark, step) = marks.randomElement(using: &generator)!
        return combined("(\(first.text)) \(mark) (\(second.text))", step, [first, second])
    }

    private static func evaluate(_ text: String, _ pixels: [Pixel]) throws -> [Float] {
        var request = MosaicRequest()
        request.expressions = [NamedExpression(name: "x", formula: text)]
        return try TinyPlan.evaluate(request, times: pixels[0].times) { band, date in
            pixels.map { $0.bands[band]![date] }
        }
    }

    @Test func theEvaluatorAgreesWithPlainArithmetic() throws {
        let seed = Fuzzer.seed(otherwise: 57)
        var generator = Fuzzer(seed: seed)
        var known = 0
        for _ in 0..<150 {
            let days = Array(0..<730).shuffled(using: &generator).prefix(
                .random(in: 2...24, using: &generator))
            let pixels = (0..<19).map { _ in
                let gaps = Double.random(in: 0...1, using: &generator)
                func series() -> [Float] {
                    days.map { _ in
                        Double.random(in: 0...1, using: &generator) < gaps * gaps
                            ? .nan : Float(Int.random(in: -8...64, using: &generator)) / 64
                    }
                }
                return Pixel(
                    times: days.map { Self.start + 86_400 * Double($0) },
                    bands: ["red": series(), "nir": series()])
            }
            let drawn = Self.draw(isSeries: false, depth: 3, &generator)
            for (pixel, found) in zip(pixels, try Self.evaluate(drawn.text, pixels)) {
                let wanted = drawn.values(pixel)[0]
                known += wanted.isNaN ? 0 : 1
                let isEqual = wanted.isNaN ? found.isNaN : abs(found - wanted) <= 1e-5 * max(1, abs(wanted))
                try #require(isEqual, "ARBUTUS_FUZZ_SEED=\(seed): \(drawn.text) is \(found), not \(wanted)")
            }
        }
        #expect(known > 1000)
    }

    @Test func percentilesOfLongSeriesAreThoseOfSortedLists() throws {
        var generator = Fuzzer(seed: 3)
        for count in [31, 32, 33, 73, 257, 1000] {
            let values = (0..<count).map { _ in Float.random(in: -1...1, using: &generator) }
            let pixel = Pixel(
                times: values.indices.map { Self.start + 86_400 * Double($0) }, bands: ["red": values])
            for percent in [1, 10, 50, 77, 99] {
                try expectEqual(
                    Self.evaluate("p\(percent)(red)", [pixel]), [Self.percentile(values, percent)])
            }
        }
    }
}
