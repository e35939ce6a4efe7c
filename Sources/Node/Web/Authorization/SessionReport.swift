import Cluster

/// Tells the web UI who is signed in.
struct SessionReport: Encodable {
    /// The token of the request that is being served, which may be that of `web.token_file`.
    @TaskLocal static var user: NamedToken?

    /// Is nil if nobody is signed in.
    let name: String?
    let role: String
    let isPrivate: Bool
}
