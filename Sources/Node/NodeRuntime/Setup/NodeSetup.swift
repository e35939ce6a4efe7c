import Basics
import Blobs
public import Catalogues
public import Cluster
public import Engine
import Foundation
public import Functions
public import Logging
import NodeDisk
import NodeState
public import NodeWork
public import Platform
public import Scenes
public import Threads
import Transport
import Wire

/// The configuration of a node.
public struct NodeSetup: Sendable {
    /// The display name, of at most 64 bytes. Peers learn it, but it affects no decision.
    public var name: String
    /// The folder for the journal, the node's key and the blob store.
    public var data: String
    public var listen: Address
    /// The address announced to peers, or nil to use the address that they observe.
    public var advertise: Address?
    /// The URL of this node's web pages, or nil to derive it from the listening address.
    public var webAdvertise: String?
    public var seeds: [Address]
    /// The cluster's secret, 16 to 64 bytes.
    public var secret: [UInt8]
    /// Whether nodes of other users of this machine are refused, root's excepted.
    public var isOwnUserOnly = false
    /// Whether the node may vanish at any time, and leaves for good at shutdown (Members.md, Guests).
    public var isGuest = false
    /// The data folder was made for this process alone.
    public var isTemporary = false
    /// The plan of the existing result that `ClusterNode.viewing` displays.
    var found: JobContent?
    /// The delegate of a node that runs a single job for a command, or nil for a regular node.
    public var delegate: (any SingleJobDelegate)?
    public var limits: MachineLimits
    /// The folder of finished mosaics.
    public var outputs: String
    /// The object storage to which mosaics are also copied, if any.
    public var store: StoreSettings?
    /// The folder of the blob store; nil: in the data folder.
    public var blobs: String?
    /// The size limit of the blob store in bytes, or nil for the default.
    public var storeLimit: Int?
    /// Seconds after which finished jobs are deleted in the whole cluster; nil: never.
    public var keepJobs: Double?
    /// Folders from which other nodes may read scene files.
    public var sceneRoots: [String] = []
    /// Looks for the scenes of jobs that have a search, with this node's services and credentials.
    public var search: SceneSearching?
    /// Signs the files of such scenes with this node's credentials.
    public var signer: (any FileSigner)?
    /// Lists catalogue services and their scenes for users to choose from.
    public var catalogues: (any SceneCatalogues)?
    /// Limits the concurrent requests of all nodes to each of these archives, as `PermitSource` names them.
    public var clusterConnections: [String: Int] = [:]
    /// The interpreter for users' functions, or nil if the node runs none.
    public var python: PythonSetup?
    /// Also receives what these functions print.
    public var functionOutput: (@Sendable (String) -> Void)?
    public var logger: Logger
    /// The source of all time in the node. Tests pass one that they can advance.
    public var clock = NodeClock.system
    /// Creates the node's extension, if it has one.
    package var makeExtension: (@Sendable (ExtensionContext) throws -> any NodeExtension)?
    /// The command that renders a task in a process of its own, with the program's path first.
    public var childCommand = TaskIsolation.defaultCommand
    /// Returns whether to look for a scene file on the local disk. Tests that share a disk set it.
    var sees: @Sendable (String) -> Bool = { _ in true }
    /// Whether mosaics are verified in the background. Tests that damage them on purpose turn this off.
    package var scrubs = true
    /// Returns the free bytes on a folder's disk. Tests replace it to simulate a small disk.
    var free: @Sendable (String) -> Int = DiskSpace.free
    /// Returns the engine fingerprint. Tests replace it to simulate different engines.
    var fingerprint: @Sendable () throws -> String = { try EngineFingerprint().text }

    /// Only tests state another number than that of the program.
    var protocolNumber = Release.currentProtocol

    public init(
        name: String = "", data: String, listen: Address, seeds: [Address], secret: [UInt8],
        limits: MachineLimits, outputs: String, logger: Logger
    ) {
        self.data = data
        self.listen = listen
        self.seeds = seeds
        self.secret = secret
        self.name = name
        self.limits = limits
        self.outputs = outputs
        self.logger = logger
    }

    /// - Throws: `RuntimeError` if the cluster key or an address has an invalid length.
    func check() throws {
        guard SealingKeys.secretSizes.contains(secret.count) else {
            throw RuntimeError(
                "the cluster key has \(secret.count) bytes; to create a valid key, run arbutus key new")
        }
        guard name.utf8.count <= WireRecord.nameByteLimit else {
            throw RuntimeError("a node's name may have at most \(WireRecord.nameByteLimit) bytes: \(name)")
        }
        if let point = MountTable.now().missing(above: ExternalFolder(data).path) {
            throw RuntimeError(
                "cannot use the data folder \(data): \(point) is not mounted, though /etc/fstab lists it; "
                    + "run: mount \(point)")
        }
        for address in [advertise ?? listen, listen] + seeds
        where address.text.utf8.count > 255 {
            throw RuntimeError(
                "the address \(address.text.prefix(40))… has \(address.text.utf8.count) bytes, "
                    + "and the limit is 255; use a shorter name or an IP address")
        }
    }

    /// Returns the address that the node announces if it listens on `port`, or nil if peers have to observe
    /// it.
    func announcedAddress(port: Int) -> Address? {
        advertise.map { $0.port == 0 ? $0.with(port: port) : $0 } ?? listen.specific(port: port)
    }

    /// The folder of mosaics, where the operator named one outside the data folder.
    var namedOutputs: ExternalFolder? {
        let (named, dataFolder) = (ExternalFolder(outputs), ExternalFolder(data))
        return named.path.hasPrefix(dataFolder.path + "/") ? nil : named
    }
}
