public import Cluster
public import Threads

/// Task-local values that identify the client whose HTTP request is being served.
public enum CurrentClient {
    /// The client's name, address and program, if known, such as `soil at 10.0.0.7 (web page)`.
    @TaskLocal public static var client: String?
    /// The access token that authenticated the request.
    @TaskLocal public static var token: NamedToken?
    /// Is set when the client closes its connection.
    @TaskLocal public static var connection: StopSignal?
    /// The id by which the client can ask what its request waits for.
    @TaskLocal public static var requestID: String?
    /// Whether the client says that another node has vanished while it served this request.
    @TaskLocal public static var followsDeath = false

    /// Returns the client as the owner of an inquiry. Without tokens, addresses tell users apart.
    package static func owner(_ kind: InquiryTurns.Kind = .request, session: String? = nil)
        -> InquiryQueue.Owner
    {
        .init(kind, user: token?.name ?? client ?? "", session: session, stop: connection, label: requestID)
    }

    /// A suffix for log lines that names the client.
    package static var logSuffix: String { client.map { " by \($0)" } ?? "" }
}
