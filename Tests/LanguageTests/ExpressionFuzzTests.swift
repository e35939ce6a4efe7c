import Fuzzing
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Fuzzes the expression parser. Random formulas must evaluate like the syntax trees they were generated
/// from, and corrupted ones must be parsed or refused without a crash.
struct ExpressionFuzzTests {
    private static let bands: [String: Float] = ["red": 0.125, "nir": 0.4, "green": 0]

    /// A formula with no more parentheses than it needs.
    private struct Term {
        let text: String
        let value: Float
        /// The precedence: 0 for a sum, 1 for a product, 2 for a negation, 3 if parentheses are never needed.
        var precedence = 3

        func text(within least: Int) -> String { precedence < least ? "(\(text))" : text }
    }

    private static func term(_ depth: Int, _ fuzzer: inout Fuzzer) -> Term {
        guard depth > 0 else {
            if fuzzer.below(3) > 0 {
                let name = fuzzer.pick(bands.keys.sorted())
                return Term(text: name, value: bands[name]!)
            }
            let text = fuzzer.pick(["0", "2", "0.5", "7.25", "1e-3"])
            return Term(text: text, value: Float(text)!)
        }
        let (a, b) = (term(depth - 1, &fuzzer), term(fuzzer.below(depth), &fuzzer))
        let gap = fuzzer.pick(["", " "])
        func joined(_ sign: String, _ value: Float, _ precedence: Int) -> Term {
            let text = a.text(within: precedence) + gap + sign + gap + b.text(within: precedence + 1)
            return Term(text: text, value: value, precedence: precedence)
        }
        let hasGap = a.value.isNaN || b.value.isNaN
        switch fuzzer.below(9) {
        case 0: return joined("+", a.value + b.value, 0)
        case 1: return joined("-", a.value - b.value, 0)
        case 2: return joined("*", a.value * b.value, 1)
        case 3: return joined("/", b.value == 0 ? .nan : a.value / b.value, 1)
        case 4: return Term(text: "-" + a.text(within: 2), value: -a.value, precedence: 2)
        case 5:
            return Term(text: "min(\(a.text),\(gap)\(b.text))", value: hasGap ? .nan : min(a.value, b.value))
        case 6:
            return Term(text: "max(\(a.text),\(gap)\(b.text))", value: hasGap ? .nan : max(a.value, b.value))
        case 7: return Term(text: "abs(\(a.text))", value: abs(a.value))
        default: return Term(text: "sqrt(\(a.text))", value: a.value.squareRoot())
        }
    }

    @Test func aFormulaMeansWhatItsTreeMeans() throws {
        try Fuzzer.rounds(1000) { fuzzer in
            let term = Self.term(fuzzer.below(6), &fuzzer)
            let formula = try Requests.Expression.parse("nir + (\(term.text))")
            guard case .program(let program) = formula else { throw RequestError(term.text) }
            let (found, wanted) = (program.value(program.bands.map { Self.bands[$0]! }), 0.4 + term.value)
            expectTrue(found == wanted || found.isNaN && wanted.isNaN, "seed \(fuzzer.seed): \(term.text)")
        }
    }

    @Test func aDamagedFormulaIsReadOrRefused() {
        var (read, refused) = (0, 0)
        Fuzzer.rounds(2000) { fuzzer in
            let words = ["^", "**", "²", "B8A", "min(", ".", "e", "−"]
            let text = fuzzer.damaged(Self.term(fuzzer.below(5), &fuzzer).text, words: words)
            do {
                if case .program(let program) = try Expression.parse(text) {
                    // The kernels rely on the declared stack depth, and on exactly one value remaining.
                    var (depth, deepest) = (0, 0)
                    for step in program.operations {
                        #expect(depth >= step.operands, "seed \(fuzzer.seed): \(text)")
                        depth += 1 - step.operands
                        deepest = max(deepest, depth)
                    }
                    expectTrue(depth == 1 && deepest <= program.stackDepth, "seed \(fuzzer.seed): \(text)")
                    _ = program.value(program.bands.map { _ in 0.3 })
                }
                read += 1
            } catch {
                #expect(error is RequestError, "seed \(fuzzer.seed): \(text)")
                refused += 1
            }
        }
        expectTrue(read > 0 && refused > 0)
    }
}
