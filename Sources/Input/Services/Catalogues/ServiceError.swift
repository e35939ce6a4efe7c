import HTTP

/// A service that does not give what it is asked for, as a sentence: which one, why, what to do.
public struct ServiceError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String
    /// Whether the same request may succeed later.
    public let mayPass: Bool

    /// An error with its sentence.
    public init(_ description: String, mayPass: Bool = false) {
        (self.description, self.mayPass) = (description, mayPass)
    }

    /// No answer came.
    init(_ error: HTTPError, from name: String) {
        self.init(
            "cannot reach \(name): \(error.reason); \(error.remedy ?? "check its address")",
            mayPass: error.mayPass)
    }
}
