import Foundation
import ObjectStorage
import Synchronization

/// A folder that receives copies of finished mosaics, usually on a network share. A marker in the folder
/// distinguishes the mounted share from its empty mount point.
package final class MountedStore: Sendable {
    private static let markerName = ".arbutus"

    private let folder: ExternalFolder
    private let marked: Mutex<Bool>

    package init(_ folder: ExternalFolder, isMarked: Bool) {
        self.folder = folder
        marked = Mutex(isMarked)
    }

    /// Whether this node has created the marker.
    package var isMarked: Bool { marked.withLock { $0 } }

    /// A notice for the operator if the folder is missing, or new and empty.
    package var notice: String? {
        if let absence = folder.unavailableReason(mark: mark) { return "outputs.store: \(absence)" }
        return !isMarked && folder.isEmpty ? folder.emptyNotice : nil
    }

    private var mark: String? { isMarked ? Self.markerName : nil }

    /// Creates the folder, or verifies that it is the one that received earlier copies.
    ///
    /// - Throws: `StoreFailure` when its disk or share is not there.
    package func open() throws {
        if let absence = folder.unavailableReason(mark: mark) { throw StoreFailure(absence) }
        guard !isMarked else { return }
        do {
            try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: true)
            try FileManager.default.createDirectory(
                atPath: "\(folder.path)/\(Self.markerName)", withIntermediateDirectories: true)
        } catch {
            throw StoreFailure("\(error.localizedDescription); create it, or let the node's user write there")
        }
        marked.withLock { $0 = true }
    }

    /// Gives a copy the read permissions of the store. `names` is its path relative to the store.
    package func publish(_ names: [String]) {
        var path = folder.path
        for name in names {
            path += "/\(name)"
            ExternalFolder.inheritReadAccess(path, as: folder.path)
        }
        guard let files = try? FileManager.default.contentsOfDirectory(atPath: path) else { return }
        for file in files { ExternalFolder.inheritReadAccess("\(path)/\(file)", as: folder.path) }
    }
}
