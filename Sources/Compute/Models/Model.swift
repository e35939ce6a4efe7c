import CKernels
import Foundation
public import Requests

/// A trained model that is read from ONNX and evaluated per pixel (Models.md). All threads share one
/// instance.
public struct Model: ModelEvaluator {
    public private(set) var signature: ModelSignature
    let program: ModelProgram
    /// The index of the program's row that holds each result.
    private let results: [Int]

    /// - Throws: `ModelError`.
    public init(onnx bytes: UnsafeRawBufferPointer) throws {
        try Self.refuseOtherFormats(bytes)
        // Field numbers are those of onnx.proto. `ModelProto` has 7 graph, 8 opset_import and 14
        // metadata_props (1 key, 2 value). `GraphProto` has 1 node and 12 output.
        let file = OnnxMessage(bytes: bytes)
        guard let graph = try file.messages(7).last, try file.first(8) != nil else {
            throw ModelError.unreadable
        }
        let compiler = try OnnxCompiler(graph)
        let outputs = try graph.messages(12).map { compiler.values[try $0.text(1)] }
        guard compiler.arguments > 0, case let first?? = outputs.first,
            !outputs.contains(where: { $0 == nil })
        else {
            throw ModelError.damaged("it lacks an input or an output")
        }
        let classes = outputs.lazy.compactMap { $0?.classes == nil ? nil : $0 }.first
        let scores = outputs.lazy.compactMap { $0?.classes == nil ? $0?.rows : nil }.first ?? []
        program = compiler.program
        results = classes.map { $0.rows + (scores.count == $0.classes?.count ? scores : []) } ?? first.rows
        let listed = try file.messages(14).first { try $0.text(1) == "feature_names" }?.text(2)
        let names =
            listed?.split { "[],\"' \n".contains($0) }.map(String.init)
            ?? (compiler.inputs.count > 1 && compiler.inputs.count == compiler.arguments
                ? compiler.inputs : nil)
        guard names?.count ?? compiler.arguments == compiler.arguments else {
            throw ModelError(
                "it takes \(compiler.arguments) inputs, but feature_names has \(names?.count ?? 0) names; "
                    + "correct that list"
            )
        }
        signature = ModelSignature(
            arguments: compiler.arguments, names: names, results: results.count, classes: classes?.classes,
            cost: program.cost, bytes: program.bytes)
        if let text = try file.messages(14).first(where: { try $0.text(1) == "arbutus_training" })?.text(2) {
            guard let recipe = try? JSONDecoder().decode(TrainingRecipe.self, from: Data(text.utf8)) else {
                throw ModelError(
                    "its metadata entry arbutus_training is invalid; save the model again with save_model")
            }
            signature.recipe = recipe
        }
        if classes != nil, !givesProbabilities { signature.results = 1 }
    }

    /// Estimates the memory that `init` needs beside the file. The weights of networks become doubles and are
    /// copied, while trees take about as much as in the file.
    public static func compilingBytes(onnx bytes: UnsafeRawBufferPointer) -> Int {
        let nodes = (try? OnnxMessage(bytes: bytes).messages(7).last?.messages(1)) ?? []
        let trees = nodes.filter { (try? $0.text(4).hasPrefix("TreeEnsemble")) == true }.reduce(0) {
            $0 + $1.bytes.count
        }
        return trees * 7 / 4 + (bytes.count - trees) * 6
    }

    /// Whether the scores add up to 1. Converters also label margins and distances as probabilities.
    private var givesProbabilities: Bool {
        withUnsafeTemporaryAllocation(of: Float.self, capacity: results.count) { values in
            guard let base = values.baseAddress else { return false }
            base.initialize(to: 1)
            evaluate(
                Array(repeating: UnsafePointer(base), count: signature.arguments),
                into: results.indices.map { ($0, base + $0) }, count: 1)
            return values.dropFirst().allSatisfy { $0 > -1e-3 }
                && abs(values.dropFirst().reduce(0, +) - 1) < 1e-3
        }
    }

    private static func refuseOtherFormats(_ bytes: UnsafeRawBufferPointer) throws {
        let formats: [(starts: [[UInt8]], name: String)] = [
            ([[0x80], Array("ccopy".utf8)], "a pickle, which can run any code"),
            (
                [[0x78], [0x1F, 0x8B], [0xFD, 0x37], Array("PK".utf8), Array("BZh".utf8)],
                "an archive or a compressed pickle"
            ),
            ([Array("{".utf8), Array("tree".utf8)], "in a format such as XGBoost's or LightGBM's own"),
        ]
        for (starts, name) in formats where starts.contains(where: { bytes.starts(with: $0) }) {
            throw ModelError(
                "it is \(name); export the model as ONNX, with skl2onnx or the Python module's save_model")
        }
    }

    /// Computes the wanted results for `count` pixels, whose features are the planes of `arguments`.
    public func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int
    ) {
        evaluate(arguments, into: wanted, count: count) { _, _, _ in }
    }

    /// - Parameter inspect: gets the computed rows of some pixels, their stride, and the number of pixels.
    func evaluate(
        _ arguments: [UnsafePointer<Float>], into wanted: [(result: Int, plane: UnsafeMutablePointer<Float>)],
        count: Int, inspect: (UnsafePointer<Double>, Int, Int) -> Void
    ) {
        precondition(arguments.count == signature.arguments, "\(arguments.count) arguments")
        // Multiplying by 0 gives NaN for a pixel in which any feature is NaN or infinite, and else 0.
        var nanMarks = [Float](repeating: 0, count: count)
        nanMarks.withUnsafeMutableBufferPointer { nanMarks in
            for plane in arguments { for pixel in 0..<count { nanMarks[pixel] += plane[pixel] * 0 } }
        }
        for (_, plane) in wanted {
            for pixel in 0..<count where nanMarks[pixel].isNaN { plane[pixel] = .nan }
        }
        let validPixels = (0..<count).filter { nanMarks[$0] == 0 }
        let lanes = Int(ARB_MODEL_LANES)
        let batchSize = lanes * max(1, min(validPixels.count + lanes, 1024, (1 << 18) / program.rows) / lanes)
        let rows = UnsafeMutablePointer<Double>.allocate(capacity: program.rows * batchSize)
        defer { rows.deallocate() }
        for start in stride(from: 0, to: validPixels.count, by: batchSize) {
            let pixels = Array(validPixels[start...].prefix(batchSize))
            let size = (pixels.count + lanes - 1) / lanes * lanes
            for (row, plane) in arguments.enumerated() {
                for slot in 0..<size {
                    rows[row * size + slot] = slot < pixels.count ? Double(plane[pixels[slot]]) : 0
                }
            }
            for step in program.steps { step(rows, size) }
            inspect(rows, size, pixels.count)
            for (result, plane) in wanted {
                for (slot, pixel) in pixels.enumerated() {
                    let value = Float(rows[results[result] * size + slot])
                    plane[pixel] = value.isFinite ? value : .nan
                }
            }
        }
    }
}
