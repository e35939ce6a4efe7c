import CKernels
import Requests

/// Computes an index from planes of digital numbers, pixel by pixel (Engine.md, Reproducible arithmetic).
enum IndexKernel {
    /// The inputs of a formula other than bands.
    struct Environment {
        var auxiliaryLayers: [String: UnsafePointer<Float>] = [:]
        var date = DateNumbers(secondsSince1970: nil)
        var models: ModelEvaluators = [:]
    }

    private typealias Input = (plane: UnsafeMutablePointer<Float>, scaling: Radiometry)

    /// Fills `out` and `reason` for `count` pixels: valid, nodata where an input is NaN, or undefined.
    ///
    /// - Parameters:
    ///   - planes: DN of each band, NaN without data, by common name.
    ///   - radiometry: of each band.
    static func compute(
        _ formula: IndexFormula, planes: [String: UnsafeMutablePointer<Float>],
        radiometry: [String: Radiometry], setting: Environment = Environment(),
        clamp: ClampRule, count: Int, out: UnsafeMutablePointer<Float>, reason: UnsafeMutablePointer<UInt8>
    ) {
        func plane(_ band: String) -> Input {
            guard let plane = planes[band], let scaling = radiometry[band] else {
                preconditionFailure("band \(band) was not read: \(planes.keys.sorted())")
            }
            return (plane, scaling)
        }
        switch formula {
        case .normalisedDifference(let a, let b):
            difference(plane(a), plane(b), from: 0, clamp, count: count, out: out, reason: reason)
        case .reflectance(let bands):
            precondition(bands.count == 1, "a plane of \(bands)")
            let (samples, scaling) = plane(bands[0])
            reflectance(of: samples, scaling, clamp: clamp, count: count, out: out, reason: reason)
        case .program(let program):
            let inputs = program.bands.map(plane)
            run(program, inputs: inputs, setting, clamp: clamp, count: count, out: out, reason: reason)
        case .overTime: preconditionFailure("a formula over time for one scene")
        }
    }

    private static func difference(
        _ a: Input, _ b: Input, from start: Int, _ clamp: ClampRule, count: Int,
        out: UnsafeMutablePointer<Float>, reason: UnsafeMutablePointer<UInt8>
    ) {
        guard a.scaling.keepsSign != true, b.scaling.keepsSign != true else {
            return signedDifference(a, b, from: start, clamp, count: count, out: out, reason: reason)
        }
        // The scale cancels; only bands of different scale are brought to reflectance first.
        let hasSameScale = a.scaling.scale == b.scaling.scale
        arb_normalised_difference(
            a.plane + start, b.plane + start, out, reason, count, Float(a.scaling.offset),
            Float(b.scaling.offset),
            hasSameScale ? 1 : Float(a.scaling.scale), hasSameScale ? 1 : Float(b.scaling.scale),
            clamp == .zero ? 1 : 0)
    }

    /// Computes the normalised difference of values other than reflectances, whose sum may be negative.
    private static func signedDifference(
        _ a: Input, _ b: Input, from start: Int, _ clamp: ClampRule, count: Int,
        out: UnsafeMutablePointer<Float>, reason: UnsafeMutablePointer<UInt8>
    ) {
        func value(_ input: Input, _ pixel: Int) -> Float {
            let value =
                (input.plane[start + pixel] + Float(input.scaling.offset)) * Float(input.scaling.scale)
            return value < input.scaling.lowerBound(clamp) ? 0 : value
        }
        for pixel in 0..<count {
            let (x, y) = (value(a, pixel), value(b, pixel))
            let result = (x - y) / (x + y)
            out[pixel] = result.isFinite ? result : .nan
            reason[pixel] =
                (x.isNaN || y.isNaN ? Reason.nodata : result.isFinite ? .valid : .undefined).rawValue
        }
    }

    /// (DN + offset) · scale in float32, as a program reads a band.
    private static func reflectance(
        of samples: UnsafePointer<Float>, _ scaling: Radiometry, clamp: ClampRule, count: Int,
        out: UnsafeMutablePointer<Float>, reason: UnsafeMutablePointer<UInt8>
    ) {
        arb_reflectance(
            samples, Float(scaling.offset), Float(scaling.scale), scaling.lowerBound(clamp), out, count)
        reason.update(repeating: Reason.valid.rawValue, count: count)
        arb_nodata(out, reason, count)
    }

    /// Evaluates a formula on chunks of pixels that fit in the L1 cache.
    private static func run(
        _ program: IndexProgram, inputs: [Input], _ setting: Environment, clamp: ClampRule, count: Int,
        out: UnsafeMutablePointer<Float>, reason: UnsafeMutablePointer<UInt8>
    ) {
        let chunk = 512
        let bands = inputs.map { UnsafePointer<Float>?($0.plane) }
        let stack = UnsafeMutablePointer<Float>.allocate(capacity: chunk * (program.stackDepth + 2))
        defer { stack.deallocate() }
        let hasBranches = program.operations.contains(.choose)
        for start in stride(from: 0, to: count, by: chunk) {
            let size = min(chunk, count - start)
            let reasons = reason + start
            var top = 0
            for operation in program.operations {
                top += 1 - operation.operands
                let slot = stack + (top - 1) * chunk
                switch operation {
                case .band(let index):
                    let (plane, scaling) = inputs[index]
                    arb_reflectance(
                        plane + start, Float(scaling.offset), Float(scaling.scale), scaling.lowerBound(clamp),
                        slot, size)
                case .difference(let a, let b):
                    difference(
                        inputs[a], inputs[b], from: start, clamp, count: size, out: slot, reason: reasons)
                    arb_blank(slot, reasons, slot, size)
                case .layer(let name):
                    var row = arb_row(values: setting.auxiliaryLayers[name], present: nil, empty: .nan)
                    arb_gather_rows(&row, 1, start, size, slot, size)
                case .day, .year, .month, .seasonDay:
                    slot.update(repeating: setting.date[operation], count: size)
                case .model(let name, let count, let result):
                    setting.models[name]?.evaluate(
                        (0..<count).map { UnsafePointer(slot + $0 * chunk) }, into: [(result, slot)],
                        count: size)
                case .constant(let number): slot.update(repeating: number, count: size)
                default: operation.apply(to: slot, slot + chunk, slot + 2 * chunk, count: size)
                }
            }
            arb_formula_values(stack, bands, bands.count, start, out + start, reasons, size)
            guard hasBranches else { continue }
            // A nodata band in the branch that a condition does not take must not invalidate the pixel.
            for pixel in 0..<size where reasons[pixel] == Reason.nodata.rawValue && stack[pixel].isFinite {
                guard inputs.contains(where: { !$0.plane[start + pixel].isNaN }) else { continue }
                out[start + pixel] = stack[pixel]
                reasons[pixel] = Reason.valid.rawValue
            }
        }
    }
}
