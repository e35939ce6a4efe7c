public import Basics

/// A search matches more scenes than one plan can hold. A cluster then plans the job sheet by sheet.
public struct TooManyScenes: Error, Codable, Sendable, CustomStringConvertible {
    /// The number of matching items. It is a lower bound if the catalogue does not report it.
    public let count: Int
    /// Whether the catalogue has reported the number, which then costs one request.
    public var isReported: Bool?
    /// The dates that were searched, which the request may have left to their default.
    public let dates: DateRange?

    public init(count: Int, dates: DateRange?, isReported: Bool? = nil) {
        self.isReported = isReported
        self.count = count
        self.dates = dates
    }

    /// The message without a remedy.
    public var finding: String { "the search finds \(count) or more scenes, which is too many for one plan" }

    public var description: String {
        "\(finding); choose a smaller area or fewer dates, or run the job on a cluster with arbutus submit"
    }
}
