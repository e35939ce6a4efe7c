import Plans
import Requests
import Writers

/// The written files and the pixel statistics of one output of a job, such as the NDVI of one month.
struct WrittenOutput: Sendable {
    /// The output, whose name is the base name of its files.
    let layer: OutputLayer
    /// The output's name without the period.
    let band: String
    /// The period, if the job makes a time series.
    let period: MosaicPeriod?
    /// The scenes from which the output was computed.
    let scenes: [Scene]
    var counts: ReasonCounts
    var statistics: PixelStatistics
    /// The COG, or nil if none was written, as for a period without a valid pixel.
    let cog: WrittenFile?
    let png: WrittenFile?
    /// The CSV file of a zonal statistics job, which writes no rasters.
    var table: WrittenFile?
    /// The pixels that the integer type cannot hold. They count as undefined.
    var outOfRange = 0

    var files: [WrittenFile] { [cog, png, table].compactMap { $0 } }

    /// A warning that explains why no file was written, or nil if there are files.
    var emptyWarning: String? {
        guard files.isEmpty else { return nil }
        return "no \(layer.name) file written, because it has no valid pixel (\(Self.percentages(counts)))"
    }

    /// Returns a warning for each output with values that its integer type cannot hold.
    static func overflows(_ outputs: [WrittenOutput]) -> [String] {
        Dictionary(grouping: outputs, by: \.band).sorted { $0.key < $1.key }.compactMap { name, group in
            let count = group.reduce(0) { $0 + $1.outOfRange }
            guard let storage = group[0].layer.storage, count > 0 else { return nil }
            return "\(name) has \(count) value\(count == 1 ? "" : "s") outside the range of "
                + "\(storage.sample.rawValue) (\(storage.values.sentence)), stored as nodata; "
                + (storage.sample == .int16 ? "" : "negative values need int16, ")
                + "large values need a larger scale, and `type=float32` holds all"
        }
    }

    /// Returns a warning for each output that is empty in all periods, with the cause and relevant options.
    static func emptyOutputs(_ outputs: [WrittenOutput], of plan: MosaicPlan) -> [String] {
        Dictionary(grouping: outputs, by: \.band).sorted { $0.key < $1.key }.compactMap { name, group in
            let counts = group.reduce(into: ReasonCounts()) { $0 += $1.counts }
            guard counts[.valid] == 0, counts.total > 0, group.allSatisfy({ $0.outOfRange == 0 }) else {
                return nil
            }
            let mainReason = [Reason.undefined, .masked, .nodata, .readFailed].first { counts[$0] > 0 }
            let cause =
                switch mainReason {
                case .undefined where plan.hasFunction: "the function gives only NaN"
                case .undefined:
                    "its formula has no result, for example because a condition never holds or there are "
                        + "too few dates"
                case .masked where plan.rules.condition != nil: "`where` and `mask` exclude all observations"
                case .masked: "all observations are masked; add dates, or change `mask`"
                case .nodata:
                    "its bands are nodata in this area; `nodata` and `valid` define the valid values"
                case .readFailed: "its files cannot be read"
                case .outside, .valid, nil: "no scene covers the area"
                }
            return "\(name) has no valid pixel (\(percentages(counts))): \(cause)"
        }
    }

    private static func percentages(_ counts: ReasonCounts) -> String {
        [Reason.masked, .nodata, .undefined, .readFailed, .outside].filter { counts[$0] > 0 }.map { reason in
            let percent = 100 * Double(counts[reason]) / Double(max(1, counts.total))
            return
                "\(percent < 1 ? "under 1" : "\(Int(percent))") % \(labels[reason, default: "\(reason)"])"
        }.joined(separator: ", ")
    }

    private static let labels: [Reason: String] = [
        .nodata: "nodata", .outside: "outside its scenes", .readFailed: "could not be read",
    ]
}

extension JobSummary.Output {
    init(_ output: WrittenOutput) {
        let statistics = output.statistics.count > 0 ? output.statistics : nil
        self.init(
            name: output.layer.name, counts: output.counts,
            minimum: statistics.map { Double($0.minimum) }, maximum: statistics.map { Double($0.maximum) },
            mean: statistics?.mean, standardDeviation: statistics?.standardDeviation,
            files: output.files.map(\.name), outOfRange: output.outOfRange > 0 ? output.outOfRange : nil)
    }
}
