public import Cluster
import Foundation
import ObjectStorage
import Raster
import Transport

/// Something that would keep a node from starting, or trouble it: a sentence with the remedy.
public struct PreflightFinding: Equatable, Sendable {
    /// The node would not start.
    public let isFatal: Bool
    public let text: String

    /// - Parameter isFatal: the node would not start.
    public init(_ text: String, isFatal: Bool = false) { (self.text, self.isFatal) = (text, isFatal) }
}

extension ClusterNode.Setup {
    /// Looks at folders, keys and addresses as a start would, and makes, changes and starts nothing.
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
                    "a node is running with the data folder \(data), so its addresses were not tried"))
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
        if let refusal = Self.refusal(data) {
            found.append(PreflightFinding("node.data: cannot write to \(data): \(refusal)", isFatal: true))
        }
        if !isTemporary, let code = FolderLock.refusal(at: Self.nearest(data)) {
            found.append(PreflightFinding(DataFolder.lackOfLocks(data, code), isFatal: true))
        }
        let key = NodeKeyFile(path: data + "/node.key", machine: NodeKeyFile.machineName())
        do {
            guard let origin = try key.look() else { return found }
            if origin != .kept {
                found.append(
                    PreflightFinding(
                        "\(key.path) was created on another machine; this node will get a new key and be a "
                            + "new one"
                    ))
            }
            if access(data + "/journal.sqlite", F_OK) != 0 {
                found.append(
                    PreflightFinding(
                        "node.data: \(data) has a node key and no journal.sqlite; restore it from a "
                            + "backup. Without it, the node lists the mosaics on its disk and learns the "
                            + "rest from other nodes"
                    ))
            }
        } catch { found.append(PreflightFinding("\(error)", isFatal: true)) }
        return found
    }

    private func outputFindings() -> [PreflightFinding] {
        var found: [PreflightFinding] = []
        if let named = namedOutputs {
            if let absence = named.absence(mark: nil) {
                found.append(PreflightFinding("outputs.store: \(absence)", isFatal: true))
            } else if let refusal = Self.refusal(named.path) {
                found.append(
                    PreflightFinding(
                        "outputs.store: cannot write to \(named.path): \(refusal)", isFatal: true))
            } else if access("\(named.path)/manifests", F_OK) != 0 {
                found.append(PreflightFinding(named.newness))
            }
        }
        if let folder = store?.address.folder,
            let notice = MountedStore(NamedFolder(folder), isMarked: false).notice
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
                    "\(key): the name in \(address) has no address; correct it, or add it to DNS"))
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
    private static func nearest(_ folder: String) -> String {
        var place = NamedFolder(folder).path
        while access(place, F_OK) != 0, errno == ENOENT, place != "/" {
            place = NamedFolder(URL(filePath: place).deletingLastPathComponent().path).path
        }
        return place
    }

    /// Why a folder cannot be written, or made where it does not exist; nil: it can.
    private static func refusal(_ folder: String) -> String? {
        let place = nearest(folder)
        guard access(place, W_OK | X_OK) != 0 else { return nil }
        return
            "\(String(cString: strerror(errno))) (\(place)); let this user write there, or choose another "
            + "folder"
    }
}

/// The lock of a data folder, seen from outside.
enum FolderLock {
    /// Why the file system of a folder gives no locks; nil: it does, or that cannot be told.
    static func refusal(at folder: String) -> Int32? {
        let file = open(folder, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0 && [ENOSYS, ENOLCK, EOPNOTSUPP].contains(errno)
            ? errno : nil
    }

    /// Whether a process holds it.
    static func isHeld(_ path: String) -> Bool {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }
}
