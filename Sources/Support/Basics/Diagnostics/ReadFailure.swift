import CGDAL

/// Why a source could not be read. Whether to ask again, to wait for it or to leave a hole follows from the
/// case, and never from the words of a message.
public enum ReadFailure: Codable, Hashable, Sendable {
    /// There is no such file.
    case absent
    /// The server does not give it to us. With the status 200 it gives whole files only, and no parts.
    case refused(status: Int)
    /// It is not the file that was planned any more.
    case changed
    /// Its bytes are no good.
    case damaged
    /// Its disk, node or server cannot be reached, or is busy.
    case unreachable

    /// What the status of an HTTP answer says, from 400 on.
    init(status: Int) {
        switch status {
        case 404, 410: self = .absent
        case 408, 425, 429, 500...: self = .unreachable
        default: self = .refused(status: status)
        }
    }

    /// Whether it is worth waiting for the source: an hour later it may be there.
    public var passes: Bool { self == .unreachable }

    /// Whether it is worth asking again at once. A broken connection may look like damage.
    var isWorthAnotherTry: Bool { self == .unreachable || self == .damaged }

    /// Whether another signature may help.
    var isRefusal: Bool { if case .refused = self { true } else { false } }
}

// GDAL speaks of errors by a number and in words. Both are read here, where they come in, and nowhere else.

extension ReadFailure {
    /// What an error of GDAL says of the file that it was reading; nil where it does not tell.
    init?(number: CPLErrorNum, words: String) {
        if let own = Self.carried(by: number) {
            self = own
        } else if let code = words.firstMatch(of: /(?:[Rr]esponse|[Ee]rror)[ _]code ?[:=] ?([0-9]{3})/),
            let status = Int(code.1), status >= 400
        {
            self = ReadFailure(status: status)
        } else {
            switch number {
            case CPLErrorNum(CPLE_AWSBucketNotFound), CPLErrorNum(CPLE_AWSObjectNotFound): self = .absent
            case CPLErrorNum(CPLE_AWSAccessDenied), CPLErrorNum(CPLE_AWSInvalidCredentials),
                CPLErrorNum(CPLE_AWSSignatureDoesNotMatch):
                self = .refused(status: 403)
            default:
                if words.contains("Range downloading not supported") {
                    self = .refused(status: 200)
                } else if words.saysUnknownFormat {
                    self = .damaged
                } else {
                    return nil
                }
            }
        }
    }

    /// The same for the warnings with which GDAL goes on without a file, or a part of it; nil for others.
    init?(warning words: String) {
        if words.hasPrefix("HTTP response code on "),
            let status = words.split(separator: " ").last.flatMap({ Int($0) })
        {
            self = status < 400 ? .unreachable : ReadFailure(status: status)
        } else if words.contains("IO error during reading") {
            self = .damaged
        } else {
            return nil
        }
    }

    /// Errors of peers' and servers' files go through GDAL, which keeps their number.
    private static let carriers: [(number: Int32, failure: ReadFailure)] = [
        (7001, .absent), (7003, .changed), (7004, .damaged),
        (7005, .unreachable),
    ]

    /// The number with which GDAL carries this failure from a `PluginFile` to the reader.
    var carrier: CPLErrorNum {
        if case .refused(let status) = self { return CPLErrorNum(8000 + status) }
        return CPLErrorNum(Self.carriers.first { $0.failure == self }!.number)
    }

    /// The failure of a `PluginFile` that GDAL has carried; nil for GDAL's own errors.
    static func carried(by number: CPLErrorNum) -> ReadFailure? {
        (8000..<9000).contains(number)
            ? .refused(status: Int(number) - 8000) : carriers.first { $0.number == number }?.failure
    }
}
