/// The JSON body of an HTTP error response (problem details, RFC 9457).
public struct ProblemReport: Codable, Equatable, Sendable {
    public var title: String?
    public var status: Int?
    /// The error message: what failed, why, and how to fix it.
    public var detail: String

    package init(title: String? = nil, status: Int? = nil, detail: String) {
        self.title = title
        self.status = status
        self.detail = detail
    }
}
