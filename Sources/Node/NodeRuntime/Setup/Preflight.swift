public import Cluster
import Foundation
import NodeDisk
import ObjectStorage
import Transport

/// A problem found by checking a node's configuration before it starts, with the remedy.
public struct PreflightFinding: Equatable, Sendable {
    /// Whether the problem prevents the node from starting.
    public let isFatal: Bool
    public let text: String

    /// Creates a finding with the given message.
    public init(_ text: String, isFatal: Bool = false) {
        self.text = text
        self.isFatal = isFatal
    }
}

extension NodeSetup {
    /// Checks folders, keys and addresses as a start would, but without side effects.
    ///
    /// - Parameter web: where the HTTP API is to listen.
    public func preflight(web: Address) -> [PreflightFinding] {
        var found: [PreflightFinding] = []
        if case .failure(let error) = Result(catching: { try check() }) {
            found.append(PreflightFinding("\(error)", isFatal: true))
        }
        found += dataFindings() + outputFindings()
        for root in sceneRoots {
            if case .failure(let error) = Result(catching: { try SceneRoots(sceneRoots).status(root) }) {
                found.append(PreflightFinding("work.scene_roots: \(error)"))
            }
        }
        let isRunning = FolderLock.isHeld(data + "/lock")
        if isRunning {
            found.append(
                PreflightFinding(
                    "a node is running with the data folder \(data), so it was not checked whether its ports "
                        + "are free"))
        } else {
            for (key, address, kinds) in [
                ("cluster.listen", listen, [SOCK_STREAM, SOCK_DGRAM]), ("web.listen", web, [SOCK_STREAM]),
            ] {
                guard let reason = kinds.lazy.compactMap({ Port(address).occupied($0) }).first else {
                    continue
                }
                found.append(
                    PreflightFinding(
                        "\(key): cannot listen on \(address): \(reason); stop the program that uses this "
                            + "address, or choose another one", isFatal: true))
            }
        }
        return found + addressFindings(isRunning: isRunning)
    }

    private func dataFindings() -> [PreflightFinding] {
        var found: [PreflightFinding] = []
        if let refusal = Self.writeProblem(data) {
            found.append(PreflightFinding("node.data: cannot write to \(data): \(refusal)", isFatal: true))
        }
        if !isTemporary, let code = FolderLock.refusal(at: Self.nearestExisting(data)) {
            found.append(PreflightFinding(DataFolder.lackOfLocks(data, code), isFatal: true))
        }
        let key = NodeKeyFile(path: data + "/node.key", machine: NodeKeyFile.machineName())
        do {
            guard let origin = try key.existingOrigin() else { return found }
            if origin != .kept {
                found.append(
                    PreflightFinding(
                        "\(key.path) was created on another machine; this node will get a new key and join "
                            + "as a new node"
                    ))
            }
            if access(data + "/journal.sqlite", F_OK) != 0 {
                found.append(
                    PreflightFinding(
                        "node.data: \(data) has a node key but no journal.sqlite; restore the journal from "
                            + "a backup. Otherwise, the node lists the mosaics on its disk and learns the "
                            + "rest from other nodes"
                    ))
            }
        } catch { found.append(PreflightFinding("\(error)", isFatal: true)) }
        return found
    }

    private func outputFindings() -> [PreflightFinding] {
        var found: [PreflightFinding] = []
        if let named = namedOutputs {
            if let absence = named.unavailableReason(mark: nil) {
                found.append(PreflightFinding("outputs.store: \(absence)", isFatal: true))
            } else if let refusal = Self.writeProblem(named.path) {
                found.append(
                    PreflightFinding(
                        "outputs.store: cannot write to \(named.path): \(refusal)", isFatal: true))
            } else if access("\(named.path)/manifests", F_OK) != 0 {
                found.append(PreflightFinding(named.emptyNotice))
            }
        }
        if let folder = store?.address.folder,
            let notice = MountedStore(ExternalFolder(folder), isMarked: false).notice
        {
            found.append(PreflightFinding(notice))
        }
        return found
    }

    private func addressFindings(isRunning: Bool) -> [PreflightFinding] {
        var found: [PreflightFinding] = []
        for (key, address) in seeds.map({ ("cluster.seeds", $0) })
            + (advertise.map { [("cluster.advertise", $0)] } ?? [])
        where !Port(address).isKnown {
            found.append(
                PreflightFinding(
                    "\(key): the host name in \(address) cannot be resolved; correct it, or add it to DNS"))
        }
        if let advertise, !isRunning, Port(advertise).answers(within: 2) {
            found.append(
                PreflightFinding(
                    "cluster.advertise: another program answers at \(advertise), probably another node; "
                        + "give the address of this machine"))
        }
        return found
    }

    /// The folder, or the nearest one above it that exists.
    private static func nearestExisting(_ folder: String) -> String {
        var path = ExternalFolder(folder).path
        while access(path, F_OK) != 0, errno == ENOENT, path != "/" {
            path = ExternalFolder(URL(filePath: path).deletingLastPathComponent().path).path
        }
        return path
    }

    /// Returns why a folder cannot be written or created, or nil if it can.
    private static func writeProblem(_ folder: String) -> String? {
        let path = nearestExisting(folder)
        guard access(path, W_OK | X_OK) != 0 else { return nil }
        return
            "\(String(cString: strerror(errno))) (\(path)); let this user write there, or choose another "
            + "folder"
    }
}

/// Probes the lock of a data folder without keeping it.
enum FolderLock {
    /// Returns the `errno` value if a folder's file system is known not to support locks.
    static func refusal(at folder: String) -> Int32? {
        let file = open(folder, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0 && [ENOSYS, ENOLCK, EOPNOTSUPP].contains(errno)
            ? errno : nil
    }

    static func isHeld(_ path: String) -> Bool {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }
}
