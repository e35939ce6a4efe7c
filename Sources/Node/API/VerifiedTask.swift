/// What came of one task of a verification.
public struct VerifiedTask: Codable, Equatable, Sendable {
    public let task: Int
    /// Who made it; nil when nobody remembers.
    public let maker: String?
    /// Who made it again; nil when nobody could.
    public let checker: String?
    /// Whether the digests are equal; nil when it could not be made again.
    public let isEqual: Bool?
    /// Why it could not.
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
