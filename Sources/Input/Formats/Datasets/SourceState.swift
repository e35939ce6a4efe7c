import Basics
import CGDAL
import Files
import Glibc
public import Requests
import Threads

// Computes the version of a source file, and detects whether the file has changed since planning. The cache
// key of a task includes the versions of all files that it reads.

extension Dataset {
    /// Returns the file's identity: its path or URL, size, modification time and etag (Planning.md), and the
    /// state of the files that it depends on.
    ///
    /// - Throws: `RasterError` when the node that has it cannot be reached.
    public func sourceFile() throws -> SourceFile {
        let etag = try VirtualFile.etag(path)
        let status = try VirtualFile.checkedStatus(path)
        let modified = status.flatMap { $0.modified != 0 ? String($0.modified) : nil } ?? ""
        let versionParts = [etag, try dependencyChecksum()].compactMap { $0 }.map {
            SourceFile.versionSeparator + $0
        }
        let version = modified + versionParts.joined()
        var file = SourceFile(
            address: address, size: status?.size, version: version.isEmpty ? nil : version)
        if Location(path).fileSystem == .web { file.beginning = headChecksum }
        return file
    }

    /// A checksum of the first bytes, which GDAL has already downloaded, or nil if they are unreadable.
    private var headChecksum: String? {
        let start = Result { try VirtualFile.start(path, bytes: ServerProbe.length) }
        return if case .success(let bytes) = start { Checksum.text(bytes) } else { nil }
    }

    /// The other files that its pixels depend on: sidecar masks and headers, and all direct and indirect
    /// sources of a VRT.
    var dependencies: [String] {
        var waiting = [path]
        var known = Set([path])
        var found: [String] = []
        while let next = waiting.popLast() {
            let opened = next == path ? .success(self) : Result { try Dataset(opening: next) }
            guard case .success(let dataset) = opened else { continue }
            let names = GDALRuntime.capturing { GDALGetFileList(dataset.handle) }.value
            defer { CSLDestroy(names) }
            for name in StringList.strings(names)
            where known.insert(name).inserted && !Self.isViewerCache(name) {
                found.append(name)
                if Self.isVRT(name) { waiting.append(name) }
            }
        }
        return found
    }

    /// Whether a sidecar file only holds statistics or overviews, which viewers write at any time.
    private static func isViewerCache(_ name: String) -> Bool {
        [".aux.xml", ".ovr"].contains { name.lowercased().hasSuffix($0) }
    }

    /// Whether a file is a VRT: by its name or, on a disk, by its beginning.
    private static func isVRT(_ name: String) -> Bool {
        if name.lowercased().hasSuffix(".vrt") { return true }
        guard Location(fileOf: name).isOnDisk,
            let start = try? VirtualFile.start(name, bytes: 64)
        else { return false }
        return String(decoding: start, as: UTF8.self).contains("<VRTDataset")
    }

    /// Returns a checksum of the names, sizes and times of its dependencies and its archive, and of the
    /// working directory for a relative path. It does not depend on how a node reaches them. Returns nil if
    /// there is nothing to include.
    private func dependencyChecksum() throws -> String? {
        guard Location(fileOf: path).isOnDisk || driver == "VRT" else { return nil }
        // The version of a job's output is a checksum of all its pixels.
        guard Location(address).fileSystem != .job else { return nil }
        var states = try (dependencies + (Location(path).archive.map { [$0] } ?? [])).map { path in
            let status = try VirtualFile.checkedStatus(Location.cachedPath(of: path))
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

    /// Refuses a file that has changed since planning, because it would give another result under the same
    /// task key.
    ///
    /// - Throws: `RasterError` when size or modification time differ, or the file cannot be reached.
    func checked(as planned: SourceFile) throws -> Dataset {
        let isOnDisk = Location(fileOf: path).isOnDisk
        guard try access.use({ isOnDisk ? try isUnchanged(planned) : !planned.isReplaced(at: path) }) else {
            throw access.changedError
        }
        if TiffLayout.known(planned) == nil { TiffLayout.remember(self, as: planned) }
        return self
    }

    private func isUnchanged(_ planned: SourceFile) throws -> Bool {
        let current = try sourceFile()
        return (planned.size == nil || planned.size == current.size)
            && (planned.version == nil || planned.version == current.version)
    }
}

extension SourceFile {
    /// Separates the modification time, the etag and the checksum of the dependencies in a version.
    static let versionSeparator = "+"
    /// The prefix of the version of a Zarr array, whose chunks are checked as they are read.
    static let zarrVersionPrefix = "store"

    /// Whether a file of this size and time can be the one that was planned.
    func isUnchanged(_ status: VirtualFile.Status) -> Bool {
        guard let modified = version?.utf8.split(separator: UInt8(ascii: "+")).first else { return false }
        return status.size == size && modified.elementsEqual(String(status.modified).utf8)
    }

    /// Whether the file's size or date has changed since planning. If in doubt, it counts as unchanged.
    func hasChanged(at access: SourceAccess) -> Bool {
        guard version?.hasPrefix(Self.zarrVersionPrefix) != true else { return false }
        guard Location(fileOf: access.path).isOnDisk else {
            return isReplaced(at: access.containingFile.path)
        }
        return version != nil && (VirtualFile.status(access.path).map { !isUnchanged($0) } ?? true)
    }

    /// Drops what an earlier job has cached of another version of the file. No request is sent.
    func dropStaleCache(at path: String) {
        guard !Location(fileOf: path).isOnDisk, let known = VirtualFile.cachedStatus(path),
            differs(known) || differs(etag: VirtualFile.cachedEtag(path)),
            !MirrorCopies.shared.has(self, known)
        else { return }
        VirtualFile.forget(path)
    }

    /// Whether the server now has a different file. Size, date and etag come from the latest response. Only
    /// if they differ from the plan is the server probed, several times, because it may consist of mirrors
    /// with different etags and dates. If in doubt, the file counts as unchanged.
    ///
    /// - Parameter path: the GDAL path of the file.
    func isReplaced(at path: String) -> Bool {
        guard let known = VirtualFile.status(path),
            differs(known) || differs(etag: VirtualFile.cachedEtag(path)),
            !MirrorCopies.shared.has(self, known)
        else {
            return false
        }
        var (dates, etags) = (Set<Int>(), Set<String?>())
        for _ in 0..<6 where Location(path).fileSystem == .web {
            guard let probe = ServerProbe(at: path) else { return false }
            if let modified = probe.modified { dates.insert(modified) }
            etags.insert(probe.headers["etag"])
            let hasMirrors = dates.count > 1 || etags.count > 1 && !differs(known)
            let hasSameContent =
                probe.size == size && (beginning == nil || [nil, beginning].contains(probe.beginning))
            guard matches(probe) || hasMirrors && hasSameContent else { continue }
            MirrorCopies.shared.add(self, known)
            return false
        }
        // Drop the cached data of the old file, so that the next job reads the new one.
        VirtualFile.forget(path)
        return true
    }

    /// Whether a response describes the planned file, or an identical copy on a mirror.
    private func matches(_ probe: ServerProbe) -> Bool {
        if let etag = probe.headers["etag"], version?.contains(Self.versionSeparator + etag) == true {
            return true
        }
        guard probe.hasDateBasedEtag || !differs(etag: probe.headers["etag"]) else { return false }
        // Servers give generated content the current time as its date.
        if let date = probe.headers["last-modified"], date == probe.headers["date"] { return true }
        guard probe.size == nil || probe.size == size else { return false }
        if let modified = probe.modified, modified == plannedDate { return true }
        return probe.hasDateBasedEtag && beginning != nil && probe.beginning == beginning
    }

    /// The modification time of the planned file, or nil if its server reported none.
    private var plannedDate: Int? {
        version.flatMap { Int(Substring($0.utf8.prefix { $0 != UInt8(ascii: "+") })) }
    }

    /// Whether the plan has an etag, and this is another. Proxies add or remove the prefix of a weak one.
    private func differs(etag: String?) -> Bool {
        guard let etag, let version, version.contains(Self.versionSeparator) else { return false }
        let strong = etag.hasPrefix("W/") ? String(etag.dropFirst(2)) : etag
        return !["", "W/"].contains { version.contains(Self.versionSeparator + $0 + strong) }
    }

    /// Whether size or date contradict the plan.
    private func differs(_ status: VirtualFile.Status) -> Bool {
        if let size, size > 0, status.size > 0, size != status.size { return true }
        guard status.modified != 0, let plannedDate else { return false }
        return plannedDate != status.modified
    }
}

/// Remembers the sizes and dates under which mirrors were found to serve planned files unchanged.
private final class MirrorCopies: Sendable {
    static let shared = MirrorCopies()
    /// The limit exceeds the files of any job. A dropped entry only costs another probe.
    private let known = SharedCache<Copy, Bool>(limit: 100_000)

    private struct Copy: Hashable {
        let file: SourceFile
        let status: VirtualFile.Status
    }

    func has(_ file: SourceFile, _ status: VirtualFile.Status) -> Bool {
        known[Copy(file: file, status: status)] != nil
    }

    func add(_ file: SourceFile, _ status: VirtualFile.Status) {
        known[Copy(file: file, status: status)] = true
    }
}
