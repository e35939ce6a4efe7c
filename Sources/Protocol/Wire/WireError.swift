/// An error in decoding a message from another node or from disk.
///
/// All cases but `unknown` are the sender's fault. Unknown content may come from a newer version, so the
/// message is ignored and the link stays open (LinksAndKeys.md, Versions).
public enum WireError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The bytes are not valid Protocol Buffers for this message, or are nested too deeply.
    case malformed(String)
    /// A required field is missing.
    case missing(String)
    /// A case or a value that this version does not know.
    case unknown(String)
    /// The named field is invalid for the given reason.
    case refused(String, String)

    /// The error message for the log.
    public var description: String {
        switch self {
        case .malformed(let message): "bytes that are not a \(message) of the protocol"
        case .missing(let field): "a message without its \(field)"
        case .unknown(let field): "a \(field) that this version does not know; a newer node may send it"
        case .refused(let field, let why): "a message with an invalid \(field): \(why)"
        }
    }
}
