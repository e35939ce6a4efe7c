import CKernels
import Mosaic

extension Band {
    /// Turns rows of stored samples into float32, with NaN where the band has no data.
    ///
    /// - Returns: how many of them are no data only because they are the usual fill.
    func convert(
        _ source: UnsafeRawPointer, strideBytes: Int, into target: UnsafeMutablePointer<Float>, stride: Int,
        columns: Int, rows: Int
    ) -> Int {
        let (code, fill) = (
            wrapsBelowZero ? ARB_W16 : sample.code, assumesFill == true ? sample.usualFill : nil
        )
        var met = 0
        for row in 0..<rows {
            let (from, to) = (source + row * strideBytes, target + row * stride)
            arb_to_float(
                from, code, to, columns, nodata == nil ? 0 : 1, nodata ?? 0,
                zero == nil || zero == .dark ? 0 : 1)
            _ = gaps?.blank(from, code, to, columns)
            met += fill?.blank(from, code, to, columns) ?? 0
        }
        return met
    }
}

extension SampleGaps {
    fileprivate func blank(
        _ source: UnsafeRawPointer, _ code: arb_sample, _ target: UnsafeMutablePointer<Float>, _ count: Int
    ) -> Int {
        values.withUnsafeBufferPointer { values in
            let gaps = arb_gaps(
                values: values.baseAddress, count: values.count, low: valid?.low ?? -.infinity,
                high: valid?.high ?? .infinity)
            return arb_blank_gaps(source, code, target, count, gaps)
        }
    }
}

extension SampleType {
    /// The type as the kernels count it.
    var code: arb_sample {
        switch self {
        case .uint8: ARB_U8
        case .int8: ARB_I8
        case .uint16: ARB_U16
        case .int16: ARB_I16
        case .uint32: ARB_U32
        case .int32: ARB_I32
        case .uint64: ARB_U64
        case .int64: ARB_I64
        case .float32: ARB_F32
        case .float64: ARB_F64
        }
    }
}
