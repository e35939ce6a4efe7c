import Basics
import CGDAL

// GDAL reports an error as a number and a message. This extension is the only code that interprets them.

extension ReadFailure {
    /// Classifies a GDAL error, or returns nil if it reveals no cause.
    init?(number: CPLErrorNum, message: String) {
        if let failure = Self.encoded(by: number) {
            self = failure
        } else if let code = message.firstMatch(of: /(?:[Rr]esponse|[Ee]rror)[ _]code ?[:=] ?([0-9]{3})/),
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
                if message.contains("Range downloading not supported") {
                    self = .refused(status: 200)
                } else if message.saysUnknownFormat {
                    self = .damaged
                } else {
                    return nil
                }
            }
        }
    }

    /// The GDAL error numbers that carry a failure of a peer's or server's file through GDAL unchanged.
    private static let errorNumbers: [(number: Int32, failure: ReadFailure)] = [
        (7001, .absent), (7003, .changed), (7004, .damaged),
        (7005, .unreachable),
    ]

    /// The GDAL error number that passes this failure from a `PluginFile` to the reader.
    var errorNumber: CPLErrorNum {
        if case .refused(let status) = self { return CPLErrorNum(8000 + status) }
        return CPLErrorNum(Self.errorNumbers.first { $0.failure == self }!.number)
    }

    /// Returns the failure that a `PluginFile` encoded in an error number, or nil for GDAL's own errors.
    static func encoded(by number: CPLErrorNum) -> ReadFailure? {
        (8000..<9000).contains(number)
            ? .refused(status: Int(number) - 8000) : errorNumbers.first { $0.number == number }?.failure
    }
}
