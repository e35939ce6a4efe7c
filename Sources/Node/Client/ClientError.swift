/// An error in a request to the cluster's HTTP API. Its description is the message for the user.
public enum ClientError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The text is not a valid node URL.
    case badAddress(String)
    /// No node responded. The list has the reason for each node.
    case noNode([String])
    /// A node returned an error status with problem details (RFC 9457).
    case refused(status: Int, detail: String)
    /// The response of the named node could not be decoded.
    case notUnderstood(String, reason: String)
    /// A file could not be downloaded or written. The value is the error message.
    case file(String)

    /// Whether another node may succeed: this one may lack the data, be configured differently, or have
    /// failed.
    var isNodeSpecific: Bool {
        switch self {
        case .refused, .notUnderstood: true
        case .badAddress, .noNode, .file: false
        }
    }

    /// Whether the node responded with 404.
    public var isNotFound: Bool { if case .refused(404, _) = self { true } else { false } }

    var isBadRequest: Bool { if case .refused(400, _) = self { true } else { false } }

    /// Returns this error with the messages of several nodes combined.
    func joined(with reasons: [String]) -> ClientError {
        guard case .refused(let status, _) = self, reasons.count > 1 else { return self }
        return .refused(status: status, detail: reasons.joined(separator: "; "))
    }

    public var description: String {
        switch self {
        case .badAddress(let text):
            "invalid node URL '\(text)'; use http://vm1:8480"
        case .noNode(let reasons):
            "no node answers: \(reasons.joined(separator: "; ")). Start one, or choose others with --node"
        case .refused(401, let detail):
            "\(detail); pass the nodes' token file with --token-file"
        case .refused(_, let detail): detail
        case .notUnderstood(let node, let reason):
            "cannot read the answer of \(node): \(reason); check that it is an arbutus node of this version"
        case .file(let sentence): sentence
        }
    }
}
