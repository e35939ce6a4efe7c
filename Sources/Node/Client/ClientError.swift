/// Why a node could not be asked, or what it answered; as sentences.
public enum ClientError: Error, Equatable, Sendable, CustomStringConvertible {
    /// What was given is not the address of a node.
    case badAddress(String)
    /// No node of the list answered; a sentence for each.
    case noNode([String])
    /// A node refused, in problem details (RFC 9457).
    case refused(status: Int, detail: String)
    /// A node answered something that this program does not understand; which node, and what is wrong.
    case notUnderstood(String, reason: String)
    /// A file could not be fetched or written; the whole sentence.
    case file(String)

    /// One node refuses, and another may not: it lacks something, is set up otherwise, or something failed
    /// there.
    var isOfOneNode: Bool {
        switch self {
        case .refused, .notUnderstood: true
        case .badAddress, .noNode, .file: false
        }
    }

    /// The node knows no such thing.
    public var isNotFound: Bool { if case .refused(404, _) = self { true } else { false } }

    /// The node does not understand what was asked.
    var isBadRequest: Bool { if case .refused(400, _) = self { true } else { false } }

    /// The same refusal with what each of several nodes said.
    func joined(with reasons: [String]) -> ClientError {
        guard case .refused(let status, _) = self, reasons.count > 1 else { return self }
        return .refused(status: status, detail: reasons.joined(separator: "; "))
    }

    public var description: String {
        switch self {
        case .badAddress(let text):
            "invalid node address '\(text)'; use http://vm1:8480"
        case .noNode(let reasons):
            "no node answers: \(reasons.joined(separator: "; ")). Start one, or choose others with --node"
        case .refused(401, let detail):
            "\(detail); use --token-file with the file of the nodes' token"
        case .refused(_, let detail): detail
        case .notUnderstood(let node, let reason):
            "cannot read the answer of \(node): \(reason); check that it is an arbutus node of this version"
        case .file(let sentence): sentence
        }
    }
}
