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
    var counts: ReasonCounts
    var statistics: PixelStatistics
    /// nil: no pixel of the period has a value, and there are no files.
    let cog: WrittenFile?
    let png: WrittenFile?
    /// Of a job that makes tables; then there are no others.
    var table: WrittenFile?

    var files: [WrittenFile] { [cog, png, table].compactMap { $0 } }

    /// Why there are no files, as a sentence; nil when there are.
    var emptiness: String? {
        guard files.isEmpty else { return nil }
        return "no \(index.name) file written, because it has no valid pixel (\(Self.shares(counts)))"
    }

    /// For each output that has no value in any period: why, and which options decide that.
    static func emptyOutputs(_ products: [IndexProduct], of plan: MosaicPlan) -> [String] {
        Dictionary(grouping: products, by: \.band).sorted { $0.key < $1.key }.compactMap { name, own in
            let counts = own.reduce(into: ReasonCounts()) { $0 += $1.counts }
            guard counts[.valid] == 0, counts.total > 0 else { return nil }
            let main = [Reason.undefined, .masked, .nodata, .readFailed].first { counts[$0] > 0 }
            let cause =
                switch main {
                case .undefined:
                    "its formula has no result, as where a condition never holds or dates are too few"
                case .masked where plan.rules.condition != nil: "`where` and `mask` hide all observations"
                case .masked: "the mask hides all observations; add dates, or change `mask`"
                case .nodata: "its bands have no data there; `nodata` and `valid` say which numbers are data"
                case .readFailed: "its files cannot be read"
                case .outside, .valid, nil: "no scene covers the area"
                }
            return "\(name) has no value in any pixel (\(shares(counts))): \(cause)"
        }
    }

    private static func shares(_ counts: ReasonCounts) -> String {
        [Reason.masked, .nodata, .undefined, .readFailed, .outside].filter { counts[$0] > 0 }.map { reason in
            let share = 100 * Double(counts[reason]) / Double(max(1, counts.total))
            return "\(share < 1 ? "under 1" : "\(Int(share))") % \(words[reason, default: "\(reason)"])"
        }.joined(separator: ", ")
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
