import CKernels
import Mosaic
import Raster

/// What a coarse look at a band found.
struct BandNumbers: Equatable {
    /// The positive numbers in ascending order, without those that stand for no data.
    let values: [Double]
    /// A number that stands for no data although the file does not say so; nil where there is none.
    let fill: Double?

    /// - Parameter nodata: the file's own value for no data.
    init(_ sample: BandSample, nodata: Double?, isInteger: Bool) {
        let (found, others, isNamed) = Self.split(sample.values, nodata: nodata ?? .nan)
        var (positive, scratch) = (found, found)
        arb_sort_positive(&positive, &scratch, found.count)
        let isCounted = isInteger || positive.quantile(0.5) ?? 0 > SceneNumbers.maxPercent
        let impossible = others.filter {
            Self.isTop($0) || $0 < Self.least || $0 == -999 || !isCounted && $0 == $0.rounded()
        }
        let counts = Dictionary(grouping: impossible) { $0 }.mapValues(\.count)
        // What the file names and has says it all; 65535 of whole numbers is no data anyway.
        fill =
            isNamed
            ? nil : counts.filter { $0.key != 65_535 }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        values = positive
    }

    /// The numbers that may be reflectance, the negative and the highest ones, and whether `nodata` occurs.
    private static func split(_ values: [Double], nodata: Double)
        -> (positive: [Double], others: [Double], hasNodata: Bool)
    {
        var (others, hasNodata) = ([Double](), false)
        let positive = [Double](unsafeUninitializedCapacity: values.count) { room, kept in
            values.withUnsafeBufferPointer { values in
                guard let source = values.baseAddress, let target = room.baseAddress else { return }
                countUp(to: values.count) { place in
                    let value = source[place]
                    if value == nodata {
                        hasNodata = true
                    } else if value > 0, !isTop(value) {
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

    /// No reflectance is lower, counted in ten-thousandths: it is −0.2.
    private static let least = -2000.0

    /// The highest numbers of the usual types, and numbers that none of them counts.
    private static func isTop(_ number: Double) -> Bool {
        number == 32_767 || number == 65_535 || number >= 1e6
    }
}

extension [Double] {
    /// The value below which a share of sorted values lies; nil without any.
    func quantile(_ share: Double) -> Double? {
        isEmpty ? nil : self[Swift.min(count - 1, Int(Double(count) * share))]
    }
}
