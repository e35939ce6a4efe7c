import Basics
import CKernels
package import Formats

/// Sorts a coarse sample of a band's pixels, and detects an undeclared fill value in it.
package struct SampledValues: Equatable {
    /// The positive values in ascending order, without nodata.
    let values: [Double]
    /// A value that appears to be nodata although the file does not declare it.
    package let fill: Double?

    /// - Parameter nodata: the nodata value that the file declares.
    package init(_ sample: BandSample, nodata: Double?, isInteger: Bool) {
        let (found, others, hasDeclaredNodata) = Self.split(sample.values, nodata: nodata ?? .nan)
        var positive = found
        var scratch = found
        arb_sort_positive(&positive, &scratch, found.count)
        let areDigitalNumbers = isInteger || positive.quantile(0.5) ?? 0 > ReflectanceDistribution.maxPercent
        let impossible = others.filter {
            Self.isHighFill($0) || $0 < Self.minDigitalNumber || $0 == -999
                || !areDigitalNumbers && $0 == $0.rounded()
        }
        let counts = Dictionary(grouping: impossible) { $0 }.mapValues(\.count)
        // If the declared nodata occurs, no other fill is assumed. The integer 65535 is always nodata.
        fill =
            hasDeclaredNodata
            ? nil : counts.filter { $0.key != 65_535 }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        values = positive
    }

    /// Separates plausible reflectances from negative and extreme values, and reports if `nodata` occurs.
    private static func split(_ values: [Double], nodata: Double)
        -> (positive: [Double], others: [Double], hasNodata: Bool)
    {
        var others = [Double]()
        var hasNodata = false
        let positive = [Double](unsafeUninitializedCapacity: values.count) { buffer, kept in
            values.withUnsafeBufferPointer { values in
                guard let source = values.baseAddress, let target = buffer.baseAddress else { return }
                countUp(to: values.count) { index in
                    let value = source[index]
                    if value == nodata {
                        hasNodata = true
                    } else if value > 0, !isHighFill(value) {
                        target[kept] = value
                        kept += 1
                    } else if value != 0, value.isFinite {
                        others.append(value)
                    }
                }
            }
        }
        return (positive, others, hasNodata)
    }

    /// The lowest plausible reflectance, −0.2, scaled by 10,000.
    private static let minDigitalNumber = -2000.0

    /// Returns whether a value is the maximum of a 16-bit type, or far beyond it.
    private static func isHighFill(_ number: Double) -> Bool {
        number == 32_767 || number == 65_535 || number >= 1e6
    }
}

extension [Double] {
    /// Returns a quantile of sorted values, or nil if there are none.
    package func quantile(_ fraction: Double) -> Double? {
        isEmpty ? nil : self[Swift.min(count - 1, Int(Double(count) * fraction))]
    }
}
