import ArgumentParser
import Formats
import Foundation
import Requests

/// `arbutus evaluate-model` runs an ONNX model on given inputs. The Python module's `save_model` uses this
/// hidden command to compare the exported file with the original estimator.
struct EvaluateModelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "evaluate-model", abstract: "Evaluates a model for the Python module.",
        shouldDisplay: false)

    private struct Answer: Encodable {
        let classes: [OutputClass]?
        /// The values of each result, with nil for nodata.
        let results: [[Float?]]
    }

    @Argument(help: "ONNX file.")
    var model: String

    @Argument(help: "File of float32 values: all samples of the first feature, then those of the next.")
    var samples: String

    @Flag(help: "Write JSON, which is also the default.")
    var json = false

    mutating func run() throws {
        let (model, signature) = try ModelStore.evaluator(at: model)
        let values = try Data(contentsOf: URL(filePath: samples)).withUnsafeBytes {
            Array($0.bindMemory(to: Float.self))
        }
        let count = values.count / signature.arguments
        let results = UnsafeMutablePointer<Float>.allocate(capacity: count * signature.results)
        defer { results.deallocate() }
        let planes = (0..<signature.results).map { (result: $0, plane: results + $0 * count) }
        values.withUnsafeBufferPointer { values in
            guard let start = values.baseAddress, count > 0 else { return }
            model.evaluate((0..<signature.arguments).map { start + $0 * count }, into: planes, count: count)
        }
        let columns = planes.map {
            UnsafeBufferPointer(start: $0.plane, count: count).map { $0.isNaN ? nil : $0 }
        }
        try Terminal.print(
            String(
                decoding: try JSONEncoder().encode(Answer(classes: signature.classes, results: columns)),
                as: UTF8.self))
    }
}
