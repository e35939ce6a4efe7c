public import Cluster
public import Mosaic

/// What people and programs want of jobs: the web server, the data share and the commands ask a node through
/// this. Any node answers for every job of its cluster.
public protocol JobService: Sendable {
    /// Where this node's HTTP API is: `host:port`; nil while there is none.
    var webAddress: String? { get }

    /// Where browsers reach it, as a URL; nil while they cannot.
    var webURL: String? { get }

    /// Hands in a job.
    ///
    /// - Parameters:
    ///   - id: chosen by the client, so that a retry is the same job, on whichever node; nil: a new one.
    ///   - scenes: which files the request may name.
    /// - Returns: the job's id and on how many disks its record is.
    func submit(
        _ request: MosaicRequest, id: JobID?, reading scenes: ReadableScenes
    ) async throws(SubmitError) -> (id: JobID, copies: Int)

    /// Every job that the cluster knows, by id.
    func jobs() async -> [JobView]

    /// One job; nil when this node has not heard of it (yet).
    func job(_ id: JobID) async -> JobView?

    /// The job as soon as it has ended. Waits for one that this node has not heard of yet, too.
    ///
    /// - Throws: `CancellationError`.
    func end(of id: JobID) async throws -> JobView

    /// What happened to a job after an event, from its coordinator.
    ///
    /// - Returns: nil when the coordinator knows no events of the job: it ended before its node started.
    /// - Throws: `BulkFailure` when the coordinator cannot be reached.
    func events(of job: JobView, after id: LiveEventID) async throws -> LiveEvents?

    /// The outputs of a finished job, wherever they are.
    ///
    /// - Throws: `RuntimeError` when there are none yet, or no holder can be reached.
    func outputs(of job: JobView) async throws -> [JobOutput]

    /// A small output of a finished job, such as its STAC item; nil when it has none of that name.
    ///
    /// - Throws: a sentence when no node that holds the outputs can be reached.
    func smallOutput(_ name: String, of job: JobView) async throws -> [UInt8]?
}

extension JobService {
    /// By plain HTTP.
    public var webURL: String? { webAddress.map { "http://\($0)" } }
}

/// Which scene files a request may name.
public enum ReadableScenes: Sendable {
    /// Whatever the nodes can read: for those who operate them.
    case all
    /// Those that nodes share with each other: for everybody else.
    case shared
}

/// Why a job is not taken.
public enum SubmitError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The request makes no sense, or names what it may not.
    case wrong(String)
    /// The id stands for another request.
    case idTaken(String)
    /// The job may exist: the same request under its id tells, at whichever node.
    case unconfirmed(String)
    /// The same request may be taken later, or by another node.
    case notNow(String)

    /// A sentence: what failed, why, what to do.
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
    /// On this node's disk; nil: other nodes have it.
    public let path: String?
    /// The live nodes that store it.
    public var holders: [NodeID] = []
}
