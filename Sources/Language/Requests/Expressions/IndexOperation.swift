import CKernels

/// One instruction of a band-math formula (`IndexProgram`): takes its operands from the top of a stack and
/// leaves its result there.
public enum IndexOperation: Codable, Hashable, Sendable {
    /// Puts the reflectance of a band on the stack; an index into `IndexProgram.bands`.
    case band(Int)
    /// Pushes the normalised difference (a − b) / (a + b) of two bands, or NaN unless a + b is positive.
    case difference(Int, Int)
    /// Pushes the value of one of the job's static raster layers.
    case layer(String)
    /// Push the observation's day of the year (from 1) or its year.
    case day, year
    /// Push the observation's month or its day of the job's season.
    case month, seasonDay
    /// Pushes 1 where the scene covers the pixel, masked or not. A program with it has no other operation.
    case cover
    /// Calls a trained model. A classifier's result 0 is the class, and the others are class probabilities.
    case model(String, arguments: Int, result: Int)
    case constant(Float)
    /// Pushes the value of the area statistic with this text. The graph of a task has a constant instead.
    case area(String)
    case add, subtract, multiply
    /// NaN where the divisor is 0.
    case divide
    case negate
    /// Exponentiation by `Power.raise`.
    case power
    /// NaN where either operand is NaN.
    case minimum, maximum
    case absolute, squareRoot, log, log10, exp
    /// Bit N of an integer, counted from 0.
    case bit
    /// Comparisons and logic give 1 or 0, or NaN if an operand is nodata. Any nonzero value is true.
    case less, lessOrEqual, greater, greaterOrEqual, equal, notEqual, and, or, not
    /// `X where C`.
    case keep
    /// `where(C, A, B)`.
    case choose

    /// The number of values that the operation pops from the stack. It always pushes one.
    public var operands: Int {
        switch self {
        case .band, .difference, .layer, .day, .year, .month, .seasonDay, .cover, .constant, .area: 0
        case .model(_, let arguments, _): arguments
        case .negate, .absolute, .squareRoot, .log, .log10, .exp, .not: 1
        case .choose: 3
        default: 2
        }
    }

    /// Whether it pushes a part of the observation's date.
    public var isDate: Bool { self == .day || self == .year || self == .month || self == .seasonDay }

    /// The name of the model that it calls.
    public var modelName: String? { if case .model(let name, _, _) = self { name } else { nil } }

    /// Applies an operation that has operands to `count` pixels. The result overwrites the first operand.
    public func apply(
        to first: UnsafeMutablePointer<Float>, _ second: UnsafePointer<Float>?,
        _ third: UnsafePointer<Float>?, count: Int
    ) {
        if let kernel { return arb_operate(kernel, first, second, third, count) }
        for pixel in 0..<count { first[pixel] = scalarValue(first[pixel], second?[pixel] ?? 0) }
    }

    private var kernel: arb_operation? {
        switch self {
        case .add: ARB_ADD
        case .subtract: ARB_SUBTRACT
        case .multiply: ARB_MULTIPLY
        case .divide: ARB_DIVIDE
        case .negate: ARB_NEGATE
        case .minimum: ARB_MINIMUM
        case .maximum: ARB_MAXIMUM
        case .absolute: ARB_ABSOLUTE
        case .squareRoot: ARB_SQUARE_ROOT
        case .less: ARB_LESS
        case .lessOrEqual: ARB_LESS_OR_EQUAL
        case .greater: ARB_GREATER
        case .greaterOrEqual: ARB_GREATER_OR_EQUAL
        case .equal: ARB_EQUAL
        case .notEqual: ARB_NOT_EQUAL
        case .and: ARB_AND
        case .or: ARB_OR
        case .not: ARB_NOT
        case .keep: ARB_KEEP
        case .choose: ARB_CHOOSE
        default: nil
        }
    }

    private func scalarValue(_ a: Float, _ b: Float) -> Float {
        switch self {
        case .power: return Power.raise(a, to: b)
        case .log: return Float(Power.log(Double(a)))
        case .log10: return Float(Power.log(Double(a)) / 2.302_585_092_994_046)
        case .exp: return Float(Power.exp(Double(a)))
        case .bit:
            guard let number = Int64(exactly: a), let shift = UInt8(exactly: b) else { return .nan }
            return Float(number >> shift & 1)
        default: preconditionFailure("\(self) has no operands")
        }
    }

    /// Evaluates one pixel without the kernels, as the reference that they are tested against.
    public func value(of operands: [Float]) -> Float {
        let (a, b) = (operands[0], operands.count > 1 ? operands[1] : 0)
        func truth(_ holds: Bool) -> Float { a.isFinite && b.isFinite ? (holds ? 1 : 0) : .nan }
        return switch self {
        case .add: a + b
        case .subtract: a - b
        case .multiply: a * b
        case .divide: b == 0 ? .nan : a / b
        case .negate: -a
        case .minimum: a.isNaN || a < b ? a : b
        case .maximum: a.isNaN || a > b ? a : b
        case .absolute: a.magnitude
        case .squareRoot: a.squareRoot()
        case .less: truth(a < b)
        case .lessOrEqual: truth(a <= b)
        case .greater: truth(a > b)
        case .greaterOrEqual: truth(a >= b)
        case .equal: truth(a == b)
        case .notEqual: truth(a != b)
        case .and: truth(a != 0 && b != 0)
        case .or: truth(a != 0 || b != 0)
        case .not: truth(a == 0)
        case .keep: b.isFinite && b != 0 ? a : .nan
        case .choose: a.isFinite ? (a != 0 ? b : operands[2]) : .nan
        default: scalarValue(a, b)
        }
    }
}
