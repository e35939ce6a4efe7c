/// The result of verifying one task by recomputing it and comparing the digests.
public struct VerifiedTask: Codable, Equatable, Sendable {
    public let task: Int
    /// The node that first computed the task; nil if unknown.
    public let maker: String?
    /// The node that recomputed the task; nil if none could.
    public let checker: String?
    /// Whether the digests are equal; nil if the task could not be recomputed.
    public let isEqual: Bool?
    /// Why the task could not be recomputed.
    public let reason: String?

    package init(
        task: Int, maker: String? = nil, checker: String? = nil, isEqual: Bool? = nil, reason: String? = nil
    ) {
        self.task = task
        self.maker = maker
        self.checker = checker
        self.isEqual = isEqual
        self.reason = reason
    }
}
