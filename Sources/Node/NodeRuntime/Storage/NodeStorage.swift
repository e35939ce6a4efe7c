import Blobs
import Cluster
import Files
import Foundation
import Journals
import Logging
import NodeDisk
import NodeState
import Synchronization
import Threads
import Transport
import Wire

/// The opened persistent state of a node: its key, journal, blob store and outputs.
final class NodeStorage: Sendable {
    let folder: DataFolder
    let identity: NodeIdentity
    let keyFile: NodeKeyFile
    let journal: NodeJournal
    let store: BlobStore
    let outputs: OutputStore
    /// The outputs found on disk for each job. Starting the node consumes this value.
    let owned = Mutex<[JobID: Set<ContentHash>]>([:])
    let fingerprint: String
    /// A table with the cluster key from the key file.
    let keys: KeyTable
    /// The membership state that was saved before this start.
    let persisted: Persisted

    /// - Throws: an error if the folder is in use or cannot be written, or the key file is damaged.
    init(_ setup: NodeSetup) throws {
        let logger = setup.logger
        folder = try DataFolder(setup.data, clock: setup.clock, isTemporary: setup.isTemporary) {
            logger.notice("\($0)")
        }
        keyFile = NodeKeyFile(path: folder.path("node.key"), machine: NodeKeyFile.machineName())
        let (identity, origin) = try keyFile.load()
        logger.info("\(origin)", metadata: ["id": "\(identity.id)"])
        self.identity = identity
        let opened = try Self.journal(
            folder.path("journal.sqlite"), isOldNode: origin == .kept, clock: setup.clock, logger)
        if folder.wasOpen, let file = opened.exposed.first, try opened.value("keys") != nil {
            logger.warning(
                """
                other users of this machine could read the cluster key in \(file); this node has restricted \
                the file's permissions. If you do not trust them, change the key; see arbutus key
                """)
        }
        journal = NodeJournal(journal: opened, clock: setup.clock, logger: logger)
        store = try BlobStore(folder: setup.blobs ?? folder.path("store"), limit: setup.storeLimit)
        Downloads.cache(in: store.folder)
        outputs = try Self.outputs(setup, node: identity.id, opened)
        // A data folder with a new key may be a clone, whose mosaics are not in the folder of the original.
        if origin != .kept, setup.namedOutputs == nil { outputs.forgetFolderID() }
        let found = try OrphanedOutputs(
            outputs: outputs, journal: opened, localID: identity.id, clock: setup.clock, logger: logger,
            content: setup.found
        ).restore()
        fingerprint = try setup.fingerprint()
        keys = KeyTable(first: SealingKeys.name(of: setup.secret), secret: setup.secret)
        persisted = try journal.persisted(firstKey: keys)
        owned.withLock { $0 = found }
    }

    /// Opens the output folder. Throws if it is on a network share that is not mounted.
    private static func outputs(
        _ setup: NodeSetup, node: NodeID, _ journal: Journal
    ) throws -> OutputStore {
        func open() throws -> OutputStore {
            var store = try OutputStore(folder: setup.outputs, node: "\(node)")
            store.verifiesReads = setup.found == nil
            return store
        }
        guard let named = setup.namedOutputs else { return try open() }
        let isKnown = try journal.value("outputs").map { String(decoding: $0, as: UTF8.self) } == named.path
        if let absence = named.unavailableReason(mark: isKnown ? "manifests" : nil) {
            throw RuntimeError("cannot use outputs.store: \(absence)")
        }
        if access("\(named.path)/manifests", F_OK) != 0 { setup.logger.notice("\(named.emptyNotice)") }
        let outputs = try open()
        if !isKnown { try journal.setValue("outputs", Array(named.path.utf8)) }
        return outputs
    }

    /// Opens the journal, and says in the log what is wrong with it.
    ///
    /// - Parameter isOldNode: the node's key is not new.
    static func journal(_ path: String, isOldNode: Bool, clock: NodeClock, _ logger: Logger) throws -> Journal
    {
        // The file's existence is tested, because a failed first start (a port in use) leaves it empty.
        let isGone = isOldNode && !FileManager.default.fileExists(atPath: path)
        let journal = try Journal(path: path, clock: clock)
        if let recovery = journal.recovery { logger.warning("\(recovery)") }
        if isGone {
            logger.warning(
                """
                the journal of this node is missing: any state that only this node had is lost, and other \
                nodes will send it the rest
                """)
        }
        return journal
    }
}
