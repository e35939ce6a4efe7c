import CKernels
import Requests

/// Converts the stored samples of a band to the floats that rendering works with.
extension Band {
    /// Turns rows of stored samples into float32, with NaN where the band has no data.
    ///
    /// - Returns: how many samples became nodata only because they equal an assumed, undeclared fill value.
    func convert(
        _ source: UnsafeRawPointer, strideBytes: Int, into target: UnsafeMutablePointer<Float>, stride: Int,
        columns: Int, rows: Int
    ) -> Int {
        let code = wrapsBelowZero ? ARB_W16 : sample.code
        let fill = assumedFill
        var fillCount = 0
        for row in 0..<rows {
            let (from, to) = (source + row * strideBytes, target + row * stride)
            arb_to_float(
                from, code, to, columns, nodata.value == nil ? 0 : 1, nodata.value ?? 0,
                nodata.includesZero ? 0 : 1)
            _ = nodata.gaps?.blank(from, code, to, columns)
            fillCount += fill?.blank(from, code, to, columns) ?? 0
            if radiometry.isSquared == true { for column in 0..<columns { to[column] *= abs(to[column]) } }
        }
        return fillCount
    }
}

extension NodataSet {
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
    /// The constant for this type in the C kernels.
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
