import CKernels
import Mosaic

/// The outputs of a plan's formulas over time for one block, made of the series of their inputs.
///
/// `@unchecked` stands for its rule: threads compute different pixels, and `finish` comes after all of them.
final class FormulaPlanes: @unchecked Sendable {
    private let graph: TimeGraph
    private let outputs: [FinishedPlane]
    /// With provenance: the observations of each output.
    private let counts: [UnsafeMutablePointer<Float>]
    private let layers: [String: UnsafeMutablePointer<Float>]
    private let count: Int
    private let pool: BufferPool
    /// Why the layers could not be read.
    private(set) var failure: RasterError?

    init(_ graph: TimeGraph, in block: PixelWindow, _ context: RenderContext, pool: BufferPool) {
        let (count, provenance) = (block.count, context.plan.rules.provenance)
        (self.graph, self.count, self.pool) = (graph, count, pool)
        outputs = context.plan.indices.map {
            FinishedPlane(
                depth: $0.isTrueColour ? 3 : 1, unreadable: count, provenance: provenance, from: pool)
        }
        counts = provenance ? outputs.map { _ in pool.plane(count: count) } : []
        for plane in counts { plane.initialize(repeating: 0, count: count) }
        layers = Dictionary(uniqueKeysWithValues: graph.layers.map { ($0, pool.plane(count: count)) })
        guard !layers.isEmpty else { return }
        do {
            try context.withObserver { observer in
                for (name, values) in try observer.layers.values(in: block) {
                    layers[name]?.update(from: values, count: count)
                }
            }
        } catch {
            failure = RasterError(error)
        }
    }

    /// Computes some pixels of the sweep at hand, once all scenes were added.
    func compute(_ pixels: Range<Int>, of inputs: [CompositePlane], by evaluator: TimeEvaluator) {
        guard failure == nil else { return }
        let first = pixels.lowerBound
        evaluator.compute(
            pixels.count, inputs: inputs.map { $0.stack?.series(from: first) ?? [] },
            layers: layers.mapValues { UnsafePointer($0 + first) },
            into: outputs.enumerated().map { number, output in
                (0..<output.depth).map { output.values + $0 * count + first }
                    + (counts.isEmpty ? [] : [counts[number] + first])
            })
    }

    /// Gives the outputs their reasons, and the memory of the inputs back.
    func finish(_ inputs: [FinishedPlane]) -> [FinishedPlane] {
        defer {
            for input in inputs { input.giveBack() }
            for plane in counts + layers.values { pool.give(plane, count: count) }
        }
        guard failure == nil else { return outputs }
        for (number, output) in outputs.enumerated() {
            output.reasons.update(repeating: Reason.outside.rawValue, count: count)
            for input in graph.outputs[number].inputs {
                arb_join_reasons(inputs[input].reasons, output.reasons, count)
            }
            arb_settle_reasons(output.values, output.depth, output.reasons, count)
            guard let scenes = output.scenes else { continue }
            for pixel in 0..<count where output.reasons[pixel] == Reason.valid.rawValue {
                scenes[pixel] = UInt16(clamping: Int(counts[number][pixel]))
            }
        }
        return outputs
    }
}
