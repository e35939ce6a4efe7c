import Plans
import Requests

/// Formats the zonal statistics of one field as cells of a CSV row.
package struct FieldRow {

    /// The most bytes that `writeStatistics` needs.
    package static let maxBytes = (FieldStatistic.allCases.count + 4) * TableCell.maxBytes

    private let record: FieldRecord
    private let area: Double
    /// The area of the field that no scene covers, in pixels.
    private let noScene: Double

    /// - Parameter area: the area of the field, in pixels.
    package init(_ record: FieldRecord, area: Double) {
        self.record = record
        self.area = area
        let rest = area - record.weight - record.masked - record.noData
        // A smaller remainder is only the rounding error of the coverage fractions.
        noScene = rest > (area < 0.01 ? 4 * FieldOutlines.minCoverage(ofArea: area) : 1e-6 * area) ? rest : 0
    }

    /// Adds the field's pixels to `counts`, which is indexed by `Reason`.
    package func addPixels(to counts: inout [Double]) {
        counts[Int(Reason.valid.rawValue)] += record.weight
        counts[Int(Reason.masked.rawValue)] += record.masked
        counts[Int(Reason.nodata.rawValue)] += record.noData
        counts[Int(Reason.outside.rawValue)] += noScene
    }

    /// Writes the CSV columns `valid` to `no_scene`, and returns their length. Statistics are empty if no
    /// pixel
    /// is valid.
    package func writeStatistics(
        _ format: RowFormat, quantiles: [Double], to text: UnsafeMutablePointer<UInt8>
    ) -> Int {
        var length = 0
        func put(_ number: Double) { length += TableCell.write(number, to: text + length) }
        put(fraction(record.weight))
        for statistic in format.statistics {
            switch statistic {
            case _ where record.weight <= 0: put(.nan)
            case .mean: put(record.mean)
            case .std: put((max(0, record.deviations) / record.weight).squareRoot())
            case .min: put(Double(record.minimum))
            case .max: put(Double(record.maximum))
            case .p10, .p25, .p50, .p75, .p90: break
            }
        }
        for value in quantiles { put(value) }
        put(fraction(record.masked))
        put(fraction(record.noData))
        put(fraction(noScene))
        return length
    }

    private func fraction(_ pixels: Double) -> Double { area > 0 ? min(1, pixels / area) : 0 }
}
