import Cluster

/// Tells the web UI who is signed in.
struct SessionReport: Encodable {
    /// The token of the request that is being served, which may be that of `web.token_file`.
    @TaskLocal static var user: NamedToken?

    /// The name of the user's token; nil if nobody is signed in.
    let name: String?
    let role: String
    let isPrivate: Bool
    /// The job that `arbutus view` shows from a folder; nil on a regular node.
    let viewedJob: String?
}
