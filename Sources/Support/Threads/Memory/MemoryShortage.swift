/// The error that is thrown when a memory reservation is refused.
public struct MemoryShortage: Error, Codable, Equatable, Sendable, CustomStringConvertible {
    /// Whether trying again can help.
    public enum Kind: Codable, Sendable {
        /// The work would not fit into an otherwise empty process.
        case tooLarge
        /// The work does not fit beside long-lived data, such as the plans of other jobs.
        case crowded
        /// Other work is using the memory for now.
        case contended
    }

    public let kind: Kind
    /// Names the work, such as "loading model crop".
    public let purpose: String
    /// A limit with which the work would get past this step.
    public var needed: Int
    public var limit: Int

    public var description: String {
        "\(purpose) needs about \(needed / 1_000_000 + 1) MB of memory"
            + (kind == .tooLarge ? "" : " including memory already in use")
            + ", and the limit is \(limit / 1_000_000) MB; "
            + (kind == .contended ? "try again later" : "raise `memory`")
    }
}
