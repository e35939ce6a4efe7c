import Basics

/// Turns dates such as `P30D/now` into fixed ones. Jobs store only the fixed dates, and schedules the
/// relative ones.
extension MosaicRequest {
    /// Whether the request has to be `resolvingDates` before it is valid.
    public var hasRelativeDates: Bool { datetime?.isRelative == true || search?.datetime?.isRelative == true }

    /// Returns the request as it is meant at a time in seconds since 1970.
    ///
    /// - Throws: `RequestError` if its period has not begun by then.
    public func resolvingDates(at now: Double) throws -> MosaicRequest {
        var request = self
        request.datetime = try datetime?.resolved(at: now)
        request.search?.datetime = try search?.datetime?.resolved(at: now)
        return request
    }

    /// Returns the request with the dates of another.
    public func withDates(of other: MosaicRequest) -> MosaicRequest {
        var request = self
        request.datetime = other.datetime
        request.search?.datetime = other.search?.datetime
        return request
    }
}
