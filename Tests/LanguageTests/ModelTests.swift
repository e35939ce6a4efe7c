import CKernels
import Fuzzing
import Requests
import TestSupport
import Testing

@testable import Models

/// Tests reading and evaluating ONNX models, which are encoded here by hand as Protocol Buffers.
/// `test_models.py` tests the models of real converters.
struct ModelTests {
    typealias Bytes = [UInt8]

    static func varint(_ number: Int) -> Bytes {
        let rest = Int(UInt(bitPattern: number) >> 7)
        return rest == 0 ? [UInt8(number)] : [UInt8(number & 127 | 128)] + varint(rest)
    }
    static func field(_ number: Int, _ parts: Bytes...) -> Bytes {
        varint(number << 3 | 2) + varint(parts.joined().count) + parts.joined()
    }
    static func text(_ number: Int, _ texts: String...) -> Bytes {
        texts.flatMap { field(number, Array($0.utf8)) }
    }
    static func ints(_ name: String, _ all: [Int]) -> Bytes {
        field(5, text(1, name), field(8, all.flatMap(varint)))
    }
    static func floats(_ name: String, _ all: [Float]) -> Bytes {
        field(5, text(1, name), field(7, all.withUnsafeBytes(Array.init)))
    }

    /// Encodes a decision tree with one split on the first of two features: class 7 if true, 9 if false.
    static func tree(
        _ mode: String = "LEQ", yes: Int = 1, feature: Int = 0, name: String = "TreeEnsembleClassifier"
    ) -> Bytes {
        field(
            1, text(1, "Y"), text(2, "label", "shares"), text(4, name),
            ints("classlabels_int64s", [7, 8, 9]),
            ints("nodes_treeids", [0, 0, 0]), ints("nodes_nodeids", [0, 1, 2]),
            ints("nodes_featureids", [feature, 0, 0]),
            ints("nodes_truenodeids", [yes, 0, 0]), ints("nodes_falsenodeids", [2, 0, 0]),
            floats("nodes_values", [0, 0, 0]),
            field(5, text(1, "nodes_modes"), text(9, "BRANCH_" + mode, "LEAF", "LEAF")),
            ints("class_treeids", [0, 0, 0]), ints("class_nodeids", [1, 1, 2]), ints("class_ids", [0, 1, 2]),
            floats("class_weights", [0.5, 0.5, 1]))
    }

    static func file(_ node: Bytes) -> Bytes {
        let unit = field(
            5, [8, 2, 8, 2, 16, 1], text(8, "W"),
            field(9, ([1, 0, 0, 1] as [Float]).withUnsafeBytes(Array.init)))
        let product = field(1, text(1, "X", "W"), text(2, "Y"), text(4, "MatMul"))
        let input = field(
            11, text(1, "X"), field(2, field(1, [8, 1], field(2, field(1), field(1, [8, 2])))))
        return field(7, unit, product, node, input, field(12, text(1, "label")), field(12, text(1, "shares")))
            + field(8)
    }

    static func results(_ bytes: Bytes, of values: [Float]) throws -> [Float] {
        let model = try bytes.withUnsafeBytes(Model.init)
        var buffer = values
        buffer.withUnsafeMutableBufferPointer {
            let plane = $0.baseAddress!
            model.evaluate(
                Array(repeating: UnsafePointer(plane), count: model.signature.arguments), into: [(0, plane)],
                count: values.count)
        }
        return buffer
    }

    @Test(arguments: ["LEQ 7779", "LT 7999", "GTE 9777", "GT 9997", "EQ 9779", "NEQ 7997"])
    func aNodeComparesAsItSaysAndATieGoesToTheFirstClass(row: String) throws {
        let (mode, least) = (String(row.dropLast(5)), Float.leastNonzeroMagnitude)
        let found = try Self.results(
            Self.file(Self.tree(mode)), of: [-least, -0.0, 0, least, .nan, .infinity])
        expectEqual(found.map { $0.isNaN ? "-" : "\(Int($0))" }.joined(), row.suffix(4) + "--")
    }

    @Test func aWrongFileGetsAnError() {
        let files = [
            "cycle": Self.file(Self.tree(yes: 0)), "node 3": Self.file(Self.tree(yes: 3)),
            "node -1": Self.file(Self.tree(yes: -1)),
            "feature": Self.file(Self.tree(feature: 2)), "Conv": Self.file(Self.tree(name: "Conv")),
            "pickle": [0x80, 4, 0x95], "not ONNX": [],
        ]
        for (word, bytes) in files {
            let error = #expect(throws: ModelError.self) { try Self.results(bytes, of: [1]) }
            expectEqual(error?.description.contains(word), true, "\(word)")
        }
        let whole = Self.file(Self.tree())
        for length in whole.indices {
            #expect(throws: ModelError.self) { try Self.results(Array(whole[..<length]), of: [1]) }
        }
    }

    @Test func aDamagedFileIsRefusedOrGivesItsClasses() throws {
        let files = ["LEQ", "EQ"].map { Self.file(Self.tree($0)) }
        try Fuzzer.rounds(5000) { fuzzer in
            var bytes = fuzzer.pick(files)
            // Most other changes break the framing, and reach no operator.
            for _ in 0...fuzzer.below(2) {
                bytes[fuzzer.below(bytes.count)] = fuzzer.pick([0, 1, 2, 3, 127, 255])
            }
            if fuzzer.below(4) == 0 { bytes = fuzzer.damaged(bytes) }
            guard let classes = (try? bytes.withUnsafeBytes(Model.init))?.signature.classes else { return }
            let found = try Self.results(bytes, of: [-1, 0, 1e30])
            #expect(
                found.allSatisfy { $0.isNaN || classes.map(\.value).contains(Int($0)) }, "seed \(fuzzer.seed)"
            )
        }
    }

    @Test func vectorInstructionsChangeNoBit() throws {
        let forest = try Self.tree().withUnsafeBytes {
            try Forest(
                OnnxNode(OnnxMessage(bytes: $0).messages(1)[0]), leaves: "class", features: 2, targets: 3)
        }
        Fuzzer.rounds(20) { fuzzer in
            let numbers = (0..<96).map { _ in Double.random(in: -3...3, using: &fuzzer) }
            let (weights, trees) = (numbers.map(Float.init), Array(repeating: forest.trees[0], count: 9))
            let found = [true, false].map { isBase in
                var (keys, sums, dense) = ([UInt32](repeating: 0, count: 32), numbers, numbers)
                numbers.withUnsafeBufferPointer { all in
                    let rows = [all.baseAddress, all.baseAddress! + 16]
                    (isBase ? arb_tree_keys_base : arb_tree_keys)(rows, 2, &keys, 16)
                    (isBase ? arb_weigh_rows_base : arb_weigh_rows)(rows, numbers, 2, &dense, 16)
                }
                (isBase ? arb_forest_base : arb_forest)(
                    trees, 9, forest.slots, weights, keys, 2, &sums, 6, 16)
                return sums + dense
            }
            expectTrue(found[0] == found[1] && found[0][0..<96] != numbers[...])
        }
    }
}
