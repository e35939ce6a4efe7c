import Foundation
import ObjectStorage
import Raster
import Synchronization

/// A folder that gets copies of finished mosaics: mostly a share, which may not be mounted. A mark in it
/// tells the share from the empty folder below it.
final class MountedStore: Sendable {
    private static let mark = ".arbutus"

    private let folder: NamedFolder
    private let marked: Mutex<Bool>

    /// - Parameter isMarked: this node has left its mark there.
    init(_ folder: NamedFolder, isMarked: Bool) {
        self.folder = folder
        marked = Mutex(isMarked)
    }

    /// This node has left its mark there.
    var isMarked: Bool { marked.withLock { $0 } }

    /// What people should know of the folder before the first copy; nil: nothing.
    var notice: String? {
        if let absence = folder.absence(mark: mark) { return "outputs.store: \(absence)" }
        return !isMarked && folder.isEmpty ? folder.newness : nil
    }

    private var mark: String? { isMarked ? Self.mark : nil }

    /// Makes the folder, or makes sure that it is the one of earlier copies.
    ///
    /// - Throws: `StoreFailure` when its disk or share is not there.
    func open() throws {
        if let absence = folder.absence(mark: mark) { throw StoreFailure(absence) }
        guard !isMarked else { return }
        do {
            try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: true)
            try FileManager.default.createDirectory(
                atPath: "\(folder.path)/\(Self.mark)", withIntermediateDirectories: true)
        } catch {
            throw StoreFailure("\(error.localizedDescription); create it, or let the node's user write there")
        }
        marked.withLock { $0 = true }
    }

    /// Lets those read a copy who may read the store.
    ///
    /// - Parameter names: of the copy's folder, from the store's.
    func publish(_ names: [String]) {
        var path = folder.path
        for name in names {
            path += "/\(name)"
            NamedFolder.share(path, as: folder.path)
        }
        guard let files = try? FileManager.default.contentsOfDirectory(atPath: path) else { return }
        for file in files { NamedFolder.share("\(path)/\(file)", as: folder.path) }
    }
}
