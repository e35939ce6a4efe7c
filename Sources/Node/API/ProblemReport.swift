/// An error as RFC 9457 problem details.
public struct ProblemReport: Codable, Equatable, Sendable {
    public var title: String?
    public var status: Int?
    /// What failed, which one, what to do.
    public var detail: String

    package init(title: String? = nil, status: Int? = nil, detail: String) {
        self.title = title
        self.status = status
        self.detail = detail
    }
}
