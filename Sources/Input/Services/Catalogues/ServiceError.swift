import HTTP

/// Reports a failed request to a catalogue service. The message names the service, the cause and the remedy.
public struct ServiceError: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String
    /// Whether the same request may succeed later.
    public let isTransient: Bool

    /// Creates an error with its complete message.
    public init(_ description: String, isTransient: Bool = false) {
        self.description = description
        self.isTransient = isTransient
    }

    /// Wraps a network failure in which no response arrived.
    init(_ error: HTTPError, from name: String) {
        self.init(
            "cannot reach \(name): \(error.reason); \(error.remedy ?? "check its address")",
            isTransient: error.isTransient)
    }
}
