/// The address of a finished job's outputs: `job:ID` or `job:ID/OUTPUT` (Results.md).
public struct ResultAddress: Hashable, Sendable {
    /// Follows the id if the user accepts a result with gaps.
    private static let consent = "+partial"

    /// The job's id, its first digits, or a name.
    public var job: String
    public let acceptsGaps: Bool
    /// The name of an output or the path of a file. It is empty for the whole result.
    public let member: String

    /// Returns nil for any other address.
    public init?(_ address: String) {
        let location = Location(address)
        guard location.fileSystem == .job else { return nil }
        let name = location.name
        let first = name.prefix { $0 != "/" }
        acceptsGaps = first.hasSuffix(Self.consent)
        job = first.dropLast(acceptsGaps ? Self.consent.count : 0).lowercased()
        member = name[first.endIndex...].split(separator: "/").joined(separator: "/")
    }

    /// The address of the whole result, which is read like an output folder.
    public var folder: String { Location(.job, job + (acceptsGaps ? Self.consent : "")).path }

    /// The address as users write it.
    public var text: String { member.isEmpty ? folder : "\(folder)/\(member)" }

    /// Whether `job` has the form of an id, of its first digits or of a name.
    public var isValid: Bool {
        (4...32).contains(job.utf8.count) && job.allSatisfy { $0.isASCII && $0.isHexDigit }
            || ResultName.isValid(job)
    }

    /// Returns why the result of an ended job cannot be read, or nil if it can.
    ///
    /// - Parameter state: the job's state in the HTTP API.
    public func refusal(state: String, reason: String) -> String? {
        guard state != "complete", state != "partial" || !acceptsGaps else { return nil }
        let cause = reason.isEmpty ? "" : " (\(reason.prefix(300)))"
        return state == "partial"
            ? "the input \(folder) has gaps\(cause); complete it with arbutus resume \(job), or accept the "
                + "gaps by writing \(folder)\(Self.consent)"
            : "the input \(folder) \(state == "failed" ? "has" : "was") \(state)\(cause); complete it with "
                + "arbutus resume \(job), then try again"
    }
}
