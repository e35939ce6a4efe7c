public import Cluster
public import Requests

/// The interface through which the web server, the data share and the commands submit and inspect jobs. Any
/// node can serve every job of its cluster.
public protocol JobService: Sendable {
    /// The `host:port` of this node's HTTP API, or nil if it is not available.
    var webAddress: String? { get }

    /// The URL of the HTTP API for browsers, or nil if they cannot reach it.
    var webURL: String? { get }

    /// Submits a job.
    ///
    /// - Parameters:
    ///   - id: chosen by the client, so that a retry on any node is idempotent, or nil for a new id.
    ///   - scenes: which files the request may name.
    /// - Returns: the job's id and the number of replicas of its record.
    func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes
    ) async throws(SubmitError) -> (id: JobID, copies: Int)

    /// Every job that the cluster knows, by id.
    func jobs() async -> [JobView]

    /// One job, or nil if this node has not heard of it (yet).
    func job(_ id: JobID) async -> JobView?

    /// Waits until a job ends and returns it, even if this node does not know the job yet.
    ///
    /// - Throws: `CancellationError`.
    func end(of id: JobID) async throws -> JobView

    /// Fetches the events of a job that follow the event `id` from its coordinator.
    ///
    /// - Returns: nil if the coordinator has no events, because the job ended before that node started.
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents?

    /// Lists the outputs of a finished job, whichever nodes store them.
    ///
    /// - Throws: `RuntimeError` when there are none yet, or no replica node can be reached.
    func outputs(of job: JobView) async throws -> [JobOutput]

    /// A small output of a finished job, such as its STAC item, or nil if it has none of that name.
    ///
    /// - Throws: an error when no node that holds the outputs can be reached.
    func smallOutput(_ name: String, of job: JobView) async throws -> [UInt8]?
}

extension JobService {
    /// The default URL uses plain HTTP.
    public var webURL: String? { webAddress.map { "http://\($0)" } }
}

/// The scene files that a request may name.
public enum ReadableScenes: Sendable {
    /// Operators may name any file that the nodes can read.
    case all
    /// Other users may name only files that the nodes share with each other.
    case shared
}

/// The reason why a submission failed.
public enum SubmitError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The request is invalid, or names a forbidden file.
    case wrong(String)
    /// The job id is already used by a different request.
    case idTaken(String)
    /// The job may exist. Submitting the same request and id to any node settles that.
    case unconfirmed(String)
    /// The same request may be taken later, or by another node.
    case notNow(String)

    /// The error message: what failed, why, and how to fix it.
    public var description: String {
        switch self {
        case .wrong(let reason), .idTaken(let reason), .unconfirmed(let reason), .notNow(let reason): reason
        }
    }
}

/// A finished output.
public struct JobOutput: Sendable {
    public let name: String
    public let bytes: Int
    /// BLAKE2b-256 in hexadecimal.
    public let digest: String
    /// The local path, or nil if only other nodes have the file.
    public let path: String?
    /// The live nodes that store it.
    public var replicas: [NodeID] = []

    package init(name: String, bytes: Int, digest: String, path: String?, replicas: [NodeID] = []) {
        self.name = name
        self.bytes = bytes
        self.digest = digest
        self.path = path
        self.replicas = replicas
    }
}
