import Basics

/// An optional column of a zonal statistics table (ZonalStatistics.md, Areas).
public enum AreaColumn: String, Codable, CaseIterable, Sendable { case area, total, sum, pixels, mode }

/// A statistic of the pixels of a field. The cases are in the order of a table's columns.
public enum FieldStatistic: String, Codable, CaseIterable, Sendable {
    case mean, std, min, max, p10, p25, p50, p75, p90

    /// The fraction of a percentile, or nil for the other statistics.
    public var quantile: Double? { Double(rawValue.dropFirst()).map { $0 / 100 } }
}

/// The optional columns of a zonal statistics table, and its grouping by class.
public struct AreaRules: Codable, Hashable, Sendable {
    /// The maximum number of rows per field (polygon) and period.
    public static let maxClasses = 256

    public let columns: [AreaColumn]
    /// The output or layer to group by. Each integer value gets a row.
    public var by: String?

    /// Returns nil if the request sets neither `by` nor `columns`.
    public init?(of request: MosaicRequest) {
        guard request.by != nil || request.columns != nil else { return nil }
        let requested = (request.columns ?? []).compactMap(AreaColumn.init(word:))
        by = request.by
        columns = request.by == nil || requested.contains(.area) ? requested : [.area] + requested
    }
}

extension MosaicRequest {
    /// Whether the job writes zonal statistics tables instead of mosaics.
    public var makesTables: Bool { fields != nil || AreaRules(of: self) != nil }

    /// The name of the option that requests tables, for error messages.
    var tableKey: String { fields != nil ? "fields" : by != nil ? "by" : "columns" }

    /// - Throws: `RequestError` where `by` or `columns` do not fit the rest.
    func checkAreas() throws {
        guard AreaRules(of: self) != nil else { return }
        guard pixels != true else {
            throw RequestError(
                "`\(by == nil ? "columns" : "by")` aggregates pixels, but `pixels` lists them individually; "
                    + "leave out one of them"
            )
        }
        // Only the probe of a function tells its outputs.
        guard let by, function == nil else { return }
        let names = try OutputLayer.resolve(self).map(\.name) + (layers?.keys.sorted() ?? [])
        guard names.contains(by) else {
            throw RequestError(
                "`by` \(RequestError.quoted(by)) is not an output or layer of the job; use "
                    + "\(ModelSignature.abbreviatedList(names))"
            )
        }
        guard !OutputLayer.builtInNames.contains(by) || select == .count else {
            throw RequestError(
                "`by` needs integers, but \(by) has fractional values; make classes with "
                    + "`expressions='high = \(by) > 0.5'` `by=high`"
            )
        }
    }
}
