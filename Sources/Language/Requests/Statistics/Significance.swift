import CKernels

/// Defines the significance tests: the Mann-Kendall trend test and Welch's t-test.
extension Statistic {
    static let kendall = Statistic(
        name: "kendall", title: "p of Mann and Kendall's test", usesDates: true, unit: .probability,
        minValues: 4,
        cost: { dates, _ in dates * dates / 8 + 500 },
        kernel: { call in
            guard let out = call.results[0] else { return }
            arb_kendall(call.values, call.dates, out, call.pixels)
            for pixel in 0..<call.pixels where !out[pixel].isNaN {
                out[pixel] = Float(Significance.normal(Double(out[pixel])))
            }
        })

    static let welch = Statistic(
        name: "welch", title: "p of Welch's test", arguments: 2, unit: .probability, minValues: 2,
        cost: { dates, _ in 16 * dates + 2000 },
        kernel: { call in
            for pixel in 0..<call.pixels {
                let (a, b) = (
                    arb_moments_of(call.values, call.dates, pixel),
                    arb_moments_of(call.others, call.dates, pixel)
                )
                call.results[0]?[pixel] = Float(Significance.welch(a, b))
            }
        })
}

/// Two-sided p-values with the same bits on every processor. Equations are those of NIST's Digital Library of
/// Mathematical Functions.
enum Significance {
    /// Returns the p-value of a non-negative standard normal score, by a series below 4 (7.6.2) and by
    /// a continued fraction above (7.9.1). The constant is √(2 / π).
    static func normal(_ score: Double) -> Double {
        let density = 0.797_884_560_802_865_4 * Power.exp(-score * score / 2)
        guard score < 4 else {
            return density / (1...24).reversed().reduce(score) { score + Double($1) / $0 }
        }
        var sum = 0.0
        var term = score
        var odd = 1.0
        while term > 1e-15 * sum {
            odd += 2
            sum += term
            term = term * score * score / odd
        }
        return 1 - density * sum
    }

    static func welch(_ a: arb_moments, _ b: arb_moments) -> Double {
        guard a.count > 1, b.count > 1 else { return .nan }
        let u = a.variance / a.count
        let v = b.variance / b.count
        let meanDifference = a.mean - b.mean
        guard u + v > 0 else { return meanDifference == 0 ? .nan : 0 }
        let spread: Double = u * u / (a.count - 1) + v * v / (b.count - 1)
        let degreesOfFreedom = (u + v) * (u + v) / spread
        let tSquared = meanDifference * meanDifference / (u + v)
        return tSquared > 1
            ? beta(degreesOfFreedom / (degreesOfFreedom + tSquared), degreesOfFreedom / 2, 0.5)
            : 1 - beta(tSquared / (degreesOfFreedom + tSquared), 0.5, degreesOfFreedom / 2)
    }

    /// The regularised incomplete beta function, by its continued fraction (8.17.22).
    private static func beta(_ x: Double, _ a: Double, _ b: Double) -> Double {
        guard x > 0 else { return 0 }
        var fraction = 1.0
        var upper = 1.0
        var lower = 0.0
        for step in 1...2000 {
            let m = Double(step / 2)
            let n = a + Double(step)
            let top: Double = step % 2 == 0 ? m * (b - m) : -(a + m) * (a + b + m)
            let term = top * x / ((n - 1) * n)
            (upper, lower) = (1 + term / upper, 1 / (1 + term * lower))
            fraction *= upper * lower
            if abs(upper * lower - 1) < 1e-13 { break }
        }
        let logNormalisation: Double = logGamma(a + b) - logGamma(a) - logGamma(b)
        return Power.exp(logNormalisation + a * Power.log(x) + b * Power.log(1 - x)) / (a * fraction)
    }

    /// Computes the log-gamma function by Stirling's series (5.11.1).
    private static func logGamma(_ value: Double) -> Double {
        var x = value
        var product = 1.0
        while x < 12 { (x, product) = (x + 1, product * x) }
        let r = 1 / (x * x)
        let series: Double = (1 - r / 30 + r * r / 105) / (12 * x)
        return (x - 0.5) * Power.log(x) - x + 0.918_938_533_204_672_7 + series - Power.log(product)
    }
}
