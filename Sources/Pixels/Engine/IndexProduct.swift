import Mosaic
import Raster

/// An index's files and what they hold.
struct IndexProduct: Sendable {
    /// Named as its files are.
    let index: SpectralIndex
    /// The index's own name, whatever the period.
    let band: String
    /// Of a job that makes several mosaics.
    let period: MosaicPeriod?
    /// Those that it is made of.
    let scenes: [Scene]
    let counts: ReasonCounts
    let statistics: PixelStatistics
    /// nil: no pixel of the period has a value, and there are no files.
    let cog: WrittenFile?
    let png: WrittenFile?
    /// Of a job that makes tables; then there are no others.
    var table: WrittenFile?

    var files: [WrittenFile] { [cog, png, table].compactMap { $0 } }

    /// Why there are no files, as a sentence; nil when there are.
    var emptiness: String? {
        guard files.isEmpty else { return nil }
        let reasons = [Reason.masked, .nodata, .undefined, .readFailed, .outside].filter { counts[$0] > 0 }
        let shares = reasons.map { reason in
            let share = 100 * Double(counts[reason]) / Double(max(1, counts.total))
            return "\(share < 1 ? "under 1" : "\(Int(share))") % \(Self.words[reason, default: "\(reason)"])"
        }
        return "no \(index.name) file written, because it has no valid pixel "
            + "(\(shares.joined(separator: ", ")))"
    }

    private static let words: [Reason: String] = [
        .nodata: "no data", .outside: "outside its scenes", .readFailed: "could not be read",
    ]
}

extension JobSummary.Product {
    init(_ product: IndexProduct) {
        let statistics = product.statistics.count > 0 ? product.statistics : nil
        self.init(
            name: product.index.name, counts: product.counts,
            minimum: statistics.map { Double($0.minimum) }, maximum: statistics.map { Double($0.maximum) },
            mean: statistics?.mean, standardDeviation: statistics?.standardDeviation,
            files: product.files.map(\.name))
    }
}
