/// The health of one of a node's folders (Replicas.md, Disks). The order of the cases is part of the wire
/// format.
public enum DiskState: String, CaseIterable, Sendable {
    case ok
    /// Writes find no space. The stored files are safe.
    case full
    /// The disk reports errors, or is read-only.
    case failing
    /// The disk does not answer.
    case hung
    /// The folder is gone, as when its share is unmounted.
    case missing

    /// Whether the data in the folder can be relied on.
    public var keepsData: Bool { self == .ok || self == .full }
}

/// The folders in which a node stores data. Each may be on a disk of its own.
public enum DiskFolder: String, CaseIterable, Sendable {
    /// The results of tasks.
    case cache
    /// The output files of jobs.
    case mosaics
    /// The records of jobs, the keys and the peers.
    case journal
}

/// What a node announces about its folders.
public struct DiskStates: Hashable, Sendable {
    public var cache = DiskState.ok
    public var mosaics = DiskState.ok
    public var journal = DiskState.ok
    /// Identifies the folder of mosaics. Nodes that share the folder have the same id.
    public var folderID: UInt64

    public init(folderID: UInt64) { self.folderID = folderID }

    /// The state of one folder.
    public subscript(folder: DiskFolder) -> DiskState {
        get {
            switch folder {
            case .cache: cache
            case .mosaics: mosaics
            case .journal: journal
            }
        }
        set {
            switch folder {
            case .cache: cache = newValue
            case .mosaics: mosaics = newValue
            case .journal: journal = newValue
            }
        }
    }

    /// The folders that are not ok.
    public var faulty: [DiskFolder] { DiskFolder.allCases.filter { self[$0] != .ok } }
}

extension Peer {
    /// The state of a folder, which counts as ok if the node announces none.
    public func state(of folder: DiskFolder) -> DiskState { disks?[folder] ?? .ok }

    /// Whether no folder of the node is failing, hung or missing.
    var keepsData: Bool { DiskFolder.allCases.allSatisfy { state(of: $0).keepsData } }

    /// Identifies the node's folder of mosaics. A node that announces no id is taken to have its own folder.
    var folderID: UInt64 { disks?.folderID ?? id.short }
}
