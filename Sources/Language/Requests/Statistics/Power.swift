/// Computes powers and logarithms with bit-identical results on every processor. System libraries use
/// different algorithms where fused multiply-add is available.
public enum Power {
    /// Integer exponents up to this limit are computed by multiplication.
    private static let maxFactors: Float = 64

    /// `base` to the power of `exponent`; NaN where that is no real number, as for the root of a negative
    /// one.
    public static func raise(_ base: Float, to exponent: Float) -> Float {
        if exponent == 2 { return base * base }
        if exponent == 0.5 { return base.squareRoot() }
        guard base.isFinite, exponent.isFinite else { return .nan }
        let isWhole = exponent == exponent.rounded(.towardZero)
        if isWhole, exponent.magnitude <= maxFactors { return product(base, Int(exponent)) }
        guard base != 0 else { return exponent > 0 ? 0 : .infinity }
        guard base > 0 || isWhole else { return .nan }
        let size = Float(raisePositive(Double(base.magnitude), Double(exponent)))
        let isOdd = isWhole && exponent.remainder(dividingBy: 2) != 0
        return base < 0 && isOdd ? -size : size
    }

    private static func product(_ base: Float, _ exponent: Int) -> Float {
        var result = 1.0
        var factor = Double(base)
        var rest = exponent.magnitude
        while rest > 0 {
            if rest & 1 == 1 { result *= factor }
            factor *= factor
            rest >>= 1
        }
        return Float(exponent < 0 ? 1 / result : result)
    }

    /// 2 to the power of `exponent` · log₂ `base`, by the series of both functions: in double precision their
    /// error lies far below a unit in the last place of float32.
    private static func raisePositive(_ base: Double, _ exponent: Double) -> Double {
        exp2(exponent * log2(base))
    }

    /// The natural logarithm; NaN unless `value` is positive and finite.
    public static func log(_ value: Double) -> Double {
        value > 0 && value.isFinite ? log2(value) * ln2 : .nan
    }

    /// e to the power of `value`, within the range of float32.
    public static func exp(_ value: Double) -> Double { value.isFinite ? exp2(value / ln2) : .nan }

    private static func log2(_ base: Double) -> Double {
        var mantissa = base.significand
        var whole = Double(base.exponent)
        if mantissa > 1.5 {
            mantissa /= 2
            whole += 1
        }
        // ln m = 2 · artanh((m − 1) / (m + 1))
        let part = (mantissa - 1) / (mantissa + 1)
        let square = part * part
        let reciprocals = Self.reciprocals
        var series = 0.0
        for odd in stride(from: 27, through: 1, by: -2) { series = series * square + reciprocals[odd] }
        return whole + 2 * part * series / ln2
    }

    private static func exp2(_ power: Double) -> Double {
        guard power < 130 else { return .infinity }
        guard power > -160 else { return 0 }
        let steps = power.rounded(.toNearestOrEven)
        let rest = (power - steps) * ln2
        var value = 1.0
        for number in stride(from: 16, through: 1, by: -1) {
            value = 1 + value * (rest * reciprocals[number])
        }
        return Double(sign: .plus, exponent: Int(steps), significand: value)
    }

    /// 1 / n.
    private static let reciprocals = (0...27).map { 1 / Double($0) }
    private static let ln2 = 0.693_147_180_559_945_3
}
