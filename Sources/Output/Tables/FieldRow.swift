import Plans
import Requests

/// Formats the zonal statistics of one field as cells of a CSV row.
package struct FieldRow {

    private let sum: FieldSum
    private let area: Double
    /// The area of the field that no scene covers, in pixels.
    private let noScene: Double

    /// - Parameter area: the area of the field, in pixels.
    package init(_ sum: FieldSum, area: Double) {
        self.sum = sum
        self.area = area
        let rest = area - sum.record.weight - sum.record.masked - sum.record.noData
        // A smaller remainder is only the rounding error of the coverage fractions.
        noScene = rest > (area < 0.01 ? 4 * FieldOutlines.minCoverage(ofArea: area) : 1e-6 * area) ? rest : 0
    }

    /// Adds the field's pixels to `counts`, which is indexed by `Reason`.
    package func addPixels(to counts: inout [Double]) {
        counts[Int(Reason.valid.rawValue)] += sum.record.weight
        counts[Int(Reason.masked.rawValue)] += sum.record.masked
        counts[Int(Reason.nodata.rawValue)] += sum.record.noData
        counts[Int(Reason.outside.rawValue)] += noScene
    }

    /// Appends the CSV columns `valid` to `no_scene`. Statistics are empty if no pixel is valid.
    package func appendStatistics(_ format: RowFormat, to text: inout [UInt8]) {
        if let cells = sum.formattedCells { return text.append(contentsOf: cells) }
        TableCell.put(fraction(sum.record.weight), &text)
        let record = sum.record
        if record.weight > 0 {
            for statistic in format.statistics {
                switch statistic {
                case .mean: TableCell.put(record.mean, &text)
                case .std: TableCell.put((max(0, record.deviations) / record.weight).squareRoot(), &text)
                case .min: TableCell.put(Double(record.minimum), &text)
                case .max: TableCell.put(Double(record.maximum), &text)
                case .p10, .p25, .p50, .p75, .p90: break
                }
            }
            if record.minimum == record.maximum || format.quantiles.isEmpty {
                // If all values are equal, as for a point, the quantiles repeat the minimum.
                for _ in format.quantiles { TableCell.put(Double(record.minimum), &text) }
            } else {
                for value in sum.quantiles(format.quantiles) { TableCell.put(value, &text) }
            }
        } else {
            text += repeatElement(UInt8(ascii: ","), count: format.statistics.count)
        }
        TableCell.put(fraction(record.masked), &text)
        TableCell.put(fraction(record.noData), &text)
        TableCell.put(fraction(noScene), &text)
    }

    private func fraction(_ pixels: Double) -> Double { area > 0 ? min(1, pixels / area) : 0 }
}
