import CGDAL
import Glibc
public import Mosaic
import Synchronization

// A task's key speaks of the files that decide its pixels. Here a file's version is made, and compared with
// that of the plan.

extension Dataset {
    /// The file's identity: its address, size, modification time and etag (Reading.md); with the state
    /// of its parts, where it has any.
    ///
    /// - Throws: `RasterError` when the node that has it cannot be reached.
    public func sourceFile() throws -> SourceFile {
        let etag = try VirtualFile.etag(path)
        let status = try VirtualFile.found(path)
        let modified = status.flatMap { $0.modified != 0 ? String($0.modified) : nil } ?? ""
        let marks = [etag, try stateOfParts()].compactMap { $0 }.map { SourceFile.mark + $0 }
        let version = modified + marks.joined()
        var file = SourceFile(
            address: address, size: status?.size, version: version.isEmpty ? nil : version)
        if path.hasPrefix("/vsicurl/") { file.beginning = beginning }
        return file
    }

    /// The file's first bytes, which GDAL has read; nil when they cannot be had.
    private var beginning: String? {
        let start = Result { try VirtualFile.start(path, bytes: ServerProbe.length) }
        return if case .success(let bytes) = start { Checksum.text(bytes) } else { nil }
    }

    /// The other files that decide its pixels: masks and headers beside it, the files that a VRT names, and
    /// those that VRTs among them name.
    var parts: [String] {
        var (waiting, known) = ([path], Set([path]))
        var found: [String] = []
        while let next = waiting.popLast() {
            let opened = next == path ? .success(self) : Result { try Dataset(opening: next) }
            guard case .success(let dataset) = opened else { continue }
            let names = GDALRuntime.capturing { GDALGetFileList(dataset.handle) }.value
            defer { CSLDestroy(names) }
            for name in StringList.strings(names) where known.insert(name).inserted && !Self.isAside(name) {
                found.append(name)
                if Self.isVirtual(name) { waiting.append(name) }
            }
        }
        return found
    }

    /// Whether a file beside a raster says nothing of its pixels: other programs write statistics and
    /// overviews there when they show it.
    private static func isAside(_ name: String) -> Bool {
        [".aux.xml", ".ovr"].contains { name.lowercased().hasSuffix($0) }
    }

    /// Whether a file is a VRT: by its name or, on a disk, by its beginning.
    private static func isVirtual(_ name: String) -> Bool {
        if name.lowercased().hasSuffix(".vrt") { return true }
        guard PeerAddress.isOnDisk(name),
            let start = try? VirtualFile.start(name, bytes: 64)
        else { return false }
        return String(decoding: start, as: UTF8.self).contains("<VRTDataset")
    }

    /// Changes with the names, sizes and times of its parts, of the zip in which it lies, and with the folder
    /// from which a relative path begins; not with the way by which a node reaches them. nil where there is
    /// none of these.
    private func stateOfParts() throws -> String? {
        guard PeerAddress.isOnDisk(path) || driver == "VRT" else { return nil }
        var states = try (parts + (PeerAddress.archive(path).map { [$0] } ?? [])).map { path in
            let status = try VirtualFile.found(path)
            let name = path.split(separator: "/").last ?? ""
            return "\(name) \(status?.size ?? -1) \(status?.modified ?? 0);"
        }
        if !(SubdatasetName(address)?.file ?? address).hasPrefix("/"), let folder = getcwd(nil, 0) {
            states.append(String(cString: folder))
            free(folder)
        }
        guard !states.isEmpty else { return nil }
        return Checksum.text(states.sorted().joined().utf8)
    }

    /// Refuses a file that is not the planned one any more: a task's key speaks of size and time, and other
    /// bytes under it would be another result.
    ///
    /// - Throws: `RasterError` when size or modification time differ, or the file cannot be reached.
    func checked(as planned: SourceFile) throws -> Dataset {
        let isOnDisk = PeerAddress.isOnDisk(path)
        guard try access.use({ isOnDisk ? try isStill(planned) : !planned.isReplaced(at: path) }) else {
            throw access.change
        }
        if TiffLayout.known(planned) == nil { TiffLayout.remember(self, as: planned) }
        return self
    }

    private func isStill(_ planned: SourceFile) throws -> Bool {
        let now = try sourceFile()
        return (planned.size == nil || planned.size == now.size)
            && (planned.version == nil || planned.version == now.version)
    }
}

extension SourceFile {
    /// Part of a version, after the modification time, before the etag and before the state of the parts.
    static let mark = "+"

    /// Whether this machine has the planned file at its address, with all its parts.
    public var isHere: Bool {
        if version?.hasPrefix(Self.ofStore) == true {
            return (try? Cube.at(SourceAccess(address), planned: self)) != nil
        }
        guard let here = VirtualFile.status(address), isStill(here) else { return false }
        guard version?.containsBytes(of: "+") == true else { return true }
        let found = Result { try Dataset(opening: address).sourceFile() }
        return if case .success(let file) = found { file.version == version } else { false }
    }

    /// Whether a file of this size and time can be the one that was planned.
    func isStill(_ status: VirtualFile.Status) -> Bool {
        guard let own = version?.utf8.split(separator: UInt8(ascii: "+")).first else { return false }
        return status.size == size && own.elementsEqual(String(status.modified).utf8)
    }

    /// Whether the file at an access has another size or date by now. In doubt it is the same.
    func hasChanged(at access: SourceAccess) -> Bool {
        guard version?.hasPrefix(Self.ofStore) != true else { return false }
        guard PeerAddress.isOnDisk(access.path) else { return isReplaced(at: access.ofFile.path) }
        return version != nil && (VirtualFile.status(access.path).map { !isStill($0) } ?? true)
    }

    /// Forgets what an earlier job read at a path when that was another file. No server is asked.
    func forgetFormer(at path: String) {
        guard !PeerAddress.isOnDisk(path), let known = VirtualFile.remembered(path), isOther(known),
            !Twins.shared.has(self, known)
        else { return }
        VirtualFile.forget(path)
    }

    /// Whether its server gives another file by now. Size and date are known from the latest answer, also
    /// from one that brought pixels: the server is asked only when they are not the planned ones, and a few
    /// times, since it may be several machines with tags and dates of their own. In doubt the file is the
    /// same.
    ///
    /// - Parameter path: at which it is read.
    func isReplaced(at path: String) -> Bool {
        guard let known = VirtualFile.status(path), isOther(known), !Twins.shared.has(self, known) else {
            return false
        }
        var dates: Set<Int> = []
        for _ in 0..<6 where path.hasPrefix("/vsicurl/") {
            guard let look = ServerProbe(at: path) else { return false }
            if let modified = look.modified { dates.insert(modified) }
            let isLike = look.size == size && (beginning == nil || [nil, beginning].contains(look.beginning))
            guard isTwin(look) || dates.count > 1 && isLike else { continue }
            Twins.shared.add(self, known)
            return false
        }
        // The next job is to read the new file, and not what is known of the old one.
        VirtualFile.forget(path)
        return true
    }

    /// Whether an answer is of the planned file, or of the same bytes on another machine.
    private func isTwin(_ look: ServerProbe) -> Bool {
        if let etag = look.headers["etag"], version?.contains(Self.mark + etag) == true { return true }
        // Programs date what they make while they send it by the clock.
        if let date = look.headers["last-modified"], date == look.headers["date"] { return true }
        guard look.size == nil || look.size == size else { return false }
        if let modified = look.modified, modified == plannedDate { return true }
        return look.hasPlainTag && beginning != nil && look.beginning == beginning
    }

    /// When the planned file was made; nil when its server does not tell.
    private var plannedDate: Int? {
        version?.split(separator: Self.mark, omittingEmptySubsequences: false).first.flatMap { Int($0) }
    }

    /// Whether size or date contradict the plan. The etag does not count: machines that give the same file
    /// under one name may each have their own.
    private func isOther(_ status: VirtualFile.Status) -> Bool {
        if let size, size > 0, status.size > 0, size != status.size { return true }
        guard status.modified != 0, let plannedDate else { return false }
        return plannedDate != status.modified
    }
}

/// Sizes and dates under which planned files were found to be the same on another machine of their server.
private final class Twins: Sendable {
    static let shared = Twins()
    private let known = Mutex<Set<Twin>>([])

    private struct Twin: Hashable {
        let file: SourceFile
        let status: VirtualFile.Status
    }

    /// More than a job has files; who forgets asks again.
    private static let most = 100_000

    func has(_ file: SourceFile, _ status: VirtualFile.Status) -> Bool {
        known.withLock { $0.contains(Twin(file: file, status: status)) }
    }

    func add(_ file: SourceFile, _ status: VirtualFile.Status) {
        known.withLock { known in
            if known.count >= Self.most { known.removeAll() }
            known.insert(Twin(file: file, status: status))
        }
    }
}
