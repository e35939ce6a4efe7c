import CKernels
import Requests

/// A compiled machine-learning model: a list of steps over rows, each with one float64 per pixel. Each step
/// writes new rows, and a tensor is a list of row indices.
struct ModelProgram: Sendable {
    /// A step gets all rows in one contiguous buffer, with `count` pixels each.
    typealias Step = @Sendable (_ rows: UnsafeMutablePointer<Double>, _ count: Int) -> Void

    static let maxRows = 1 << 16

    private(set) var steps: [Step] = []
    private(set) var rows = 0
    /// The approximate number of arithmetic operations per pixel.
    private(set) var cost = 0
    private(set) var bytes = 0
    /// For each row that trees test, its number among their features and the range of their thresholds.
    private(set) var splits: [Int: (feature: Int, thresholds: ClosedRange<Double>?)] = [:]

    mutating func reserve(_ count: Int) throws -> [Int] {
        guard (1...Self.maxRows).contains(count), rows + count <= Self.maxRows, cost <= ModelSignature.maxCost
        else {
            throw ModelError("it is too large to compute for each pixel; train a smaller one")
        }
        rows += count
        cost += count
        return Array(rows - count..<rows)
    }

    mutating func constant(_ numbers: [Double]) throws -> [Int] {
        let out = try reserve(numbers.count)
        steps.append { rows, count in
            for (row, number) in zip(out, numbers) {
                (rows + row * count).update(repeating: number, count: count)
            }
        }
        return out
    }

    /// Combines two tensors element by element. A tensor with a single row is broadcast.
    @inline(__always)
    mutating func combine(_ a: [Int], _ b: [Int], _ operation: @escaping @Sendable (Double, Double) -> Double)
        throws -> [Int]
    {
        guard a.count == b.count || min(a.count, b.count) == 1 else {
            throw ModelError.damaged("it combines \(a.count) values with \(b.count)")
        }
        let out = try reserve(max(a.count, b.count))
        steps.append { rows, count in
            for (index, row) in out.enumerated() {
                let x = rows + a[index % a.count] * count
                let y = rows + b[index % b.count] * count
                let result = rows + row * count
                for pixel in 0..<count { result[pixel] = operation(x[pixel], y[pixel]) }
            }
        }
        return out
    }

    /// Combines a tensor with constants. An empty list, from an absent attribute, changes nothing.
    mutating func combine(
        _ a: [Int], numbers: [Double], _ operation: @escaping @Sendable (Double, Double) -> Double
    ) throws -> [Int] {
        numbers.isEmpty ? a : try combine(a, constant(numbers), operation)
    }

    @inline(__always)
    mutating func map(_ a: [Int], _ operation: @escaping @Sendable (Double) -> Double) throws -> [Int] {
        try combine(a, a) { x, _ in operation(x) }
    }

    /// Multiplies by a matrix. `weights` has one weight per input row for each result in turn.
    mutating func dense(_ a: [Int], _ weights: [Double]) throws -> [Int] {
        guard !weights.isEmpty, weights.count % a.count == 0, weights.allSatisfy(\.isFinite) else {
            throw ModelError.damaged("its weights do not match \(a.count) input values")
        }
        cost += weights.count
        bytes = bytes + 8 * weights.count
        let out = try reserve(weights.count / a.count)
        steps.append { rows, count in
            let given = a.map { UnsafePointer<Double>?(UnsafePointer(rows + $0 * count)) }
            for (index, row) in out.enumerated() {
                weights[(index * a.count)...].withUnsafeBufferPointer {
                    arb_weigh_rows(given, $0.baseAddress, a.count, rows + row * count, count)
                }
            }
        }
        return out
    }

    mutating func sum(_ a: [Int]) throws -> [Int] { try dense(a, a.map { _ in 1 }) }

    /// Computes the maximum and its index. The first one wins a tie.
    mutating func highest(_ a: [Int]) throws -> (value: [Int], index: [Int]) {
        cost += a.count
        let out = try reserve(2)
        steps.append { rows, count in
            for pixel in 0..<count {
                var best = -Double.infinity
                var chosen = Double.nan
                for (index, row) in a.enumerated() where rows[row * count + pixel] > best {
                    best = rows[row * count + pixel]
                    chosen = Double(index)
                }
                rows[out[0] * count + pixel] = best
                rows[out[1] * count + pixel] = chosen
            }
        }
        return ([out[0]], [out[1]])
    }

    mutating func logistic(_ a: [Int]) throws -> [Int] { try map(a) { 1 / (1 + Power.exp(-$0)) } }

    mutating func softmax(_ a: [Int]) throws -> [Int] {
        let powers = try combine(a, highest(a).value) { Power.exp($0 - $1) }
        return try combine(powers, sum(powers)) { $0 / $1 }
    }

    mutating func trees(_ a: [Int], _ forest: Forest) throws -> [Int] {
        for case (let feature, let range?) in forest.thresholds.enumerated() {
            for end in [range.lowerBound, range.upperBound] {
                splits[a[feature], default: (feature, nil)].thresholds.include(end)
            }
        }
        cost += forest.trees.reduce(0) { $0 + 4 * $1.depth + $1.width }
        bytes += 8 * forest.slots.count + 4 * forest.weights.count
        let out = try reserve(forest.targets)
        steps.append { rows, count in
            forest.sum(a.map { UnsafePointer(rows + $0 * count) }, into: rows + out[0] * count, count: count)
        }
        return out
    }
}
