public import Cluster

/// Task-local values that identify the client whose HTTP request is being served.
public enum CurrentClient {
    /// The client's name, address and program, if known, such as `soil at 10.0.0.7 (web page)`.
    @TaskLocal public static var client: String?
    /// The access token that authenticated the request.
    @TaskLocal public static var token: NamedToken?

    /// A suffix for log lines that names the client.
    package static var logSuffix: String { client.map { " by \($0)" } ?? "" }
}
