/// A column that a table gets on request (ZonalStatistics.md, Areas).
public enum AreaColumn: String, Codable, CaseIterable, Sendable { case area, total, sum, pixels, mode }

/// What a table measures beyond its usual columns.
public struct AreaRules: Codable, Hashable, Sendable {
    /// A field has at most so many rows in a period.
    public static let maxClasses = 256

    public let columns: [AreaColumn]
    /// The output or layer whose whole values get a row each.
    public var by: String?

    /// nil for a request that asks for neither.
    public init?(of request: MosaicRequest) {
        guard request.by != nil || request.columns != nil else { return nil }
        let asked = (request.columns ?? []).compactMap(AreaColumn.init(word:))
        (by, columns) = (request.by, request.by == nil || asked.contains(.area) ? asked : [.area] + asked)
    }
}

extension MosaicRequest {
    /// Whether it makes tables in place of mosaics.
    public var makesTables: Bool { fields != nil || AreaRules(of: self) != nil }

    /// The option that asks for them.
    var tableKey: String { fields != nil ? "fields" : by != nil ? "by" : "columns" }

    /// - Throws: `RequestError` where `by` or `columns` do not fit the rest.
    func checkAreas() throws {
        guard AreaRules(of: self) != nil else { return }
        guard pixels != true else {
            throw RequestError(
                "`\(by == nil ? "columns" : "by")` sums up pixels, and `pixels` lists them; "
                    + "leave out one of them"
            )
        }
        guard let by else { return }
        let names = try SpectralIndex.resolve(self).map(\.name) + (layers?.keys.sorted() ?? [])
        guard names.contains(by) else {
            throw RequestError(
                "`by` \(RequestError.quoted(by)) is no output or layer of the job; "
                    + "use \(ModelSignature.some(names))"
            )
        }
        guard !SpectralIndex.builtInNames.contains(by) || select == .count else {
            throw RequestError(
                "`by` needs whole numbers, and \(by) has fractions; "
                    + "make classes with `expressions='high = \(by) > 0.5'`"
            )
        }
    }
}
