/// Classifies why a source file could not be read. Callers use it, and never the message text, to decide
/// whether to retry, to wait or to leave a gap in the mosaic.
public enum ReadFailure: Codable, Hashable, Sendable {
    /// There is no such file.
    case absent
    /// The server denies access. Status 200 means that it does not support range requests.
    case refused(status: Int)
    /// The file has changed since the job was planned.
    case changed
    /// The file is corrupt.
    case damaged
    /// The file's disk, node or server cannot be reached, or is busy.
    case unreachable

    /// Classifies an HTTP status of 400 or above.
    package init(status: Int) {
        switch status {
        case 404, 410: self = .absent
        case 408, 425, 429, 500...: self = .unreachable
        default: self = .refused(status: status)
        }
    }

    /// Whether the failure may be temporary, so that waiting is worthwhile.
    public var isTransient: Bool { self == .unreachable }

    /// Whether access was denied, so that a newly signed URL may help.
    package var isRefusal: Bool { if case .refused = self { true } else { false } }
}
