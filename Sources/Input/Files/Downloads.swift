package import Basics
import Blobs
import Synchronization
import Threads

/// The process-wide cache of files that are read from servers and other nodes (Servers.md).
public enum Downloads {
    private struct State {
        var files = BoundedCache<String, Download>(limit: maxFiles)
        /// The key of each address in `files`. The two differ for a file that is read at a signed URL.
        var keys = BoundedCache<String, String>(limit: maxFiles)
        var folder: DownloadFolder?
    }

    private static let state = Mutex(State())
    /// Reopening a file that was dropped from the table costs one small request.
    private static let maxFiles = 50_000

    /// Caches later downloads in the folder `store`. Without it, only the latest pieces are kept, in memory.
    public static func cache(in store: String) { state.withLock { $0.folder = DownloadFolder(store: store) } }

    /// The bytes of files that servers have sent to this process.
    public static var bytesReceived: Int { RemoteFile.bytesReceived.load(ordering: .relaxed) }

    /// Returns the current version of a remote file, or nil if the server reports none. Errors are left for
    /// the code that opens the file to report.
    public static func version(of access: SourceAccess) -> String? {
        guard Location(access.path).isCached else { return nil }
        return access.use { try? metadata(access.path).version }
    }

    /// The cache on disk, if there is one.
    static var folder: DownloadFolder? { state.withLock { $0.folder } }

    /// Returns the download of a file that this process has opened.
    static func existing(at address: String) -> Download? {
        state.withLock { state in state.keys[address].flatMap { state.files[$0] } }
    }

    static func of(_ file: RemoteFile) -> Download {
        state.withLock { state in
            if let known = state.files[file.key] { return known }
            // Asking a peer again costs less than writing its bytes to the disk.
            let fresh = Download(of: file.address, in: file.peer == nil ? state.folder : nil)
            state.keys[fresh.address] = file.key
            state.files[file.key] = fresh
            return fresh
        }
    }

    /// Returns the metadata of a remote file, which is requested only once.
    package static func metadata(_ path: String) throws(RasterError) -> RemoteFile.FileMetadata {
        let file = RemoteFile(path)
        return try of(file).metadata(file)
    }

    /// Downloads a whole file, usually with one request. Returns nil if it is larger than `limit` bytes.
    package static func readWholeFile(_ path: String, limit: Int) throws -> [UInt8]? {
        let file = RemoteFile(path)
        let size = try of(file).metadata(file, fetching: limit).size
        guard size <= limit else { return nil }
        return try [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            try of(file).read(into: .init(start: buffer.baseAddress, count: size), at: 0, of: file)
            count = size
        }
    }

    /// Makes the next read check the cached file with its server, unless that was done after `time`.
    package static func revalidate(_ path: String, from time: ContinuousClock.Instant) {
        let key = RemoteFile(path).key
        state.withLock { state in
            if let former = state.files[key], former.began < time {
                state.files[key] = Download(of: former.address, in: state.folder, after: former)
            }
        }
    }

    /// Drops the file's metadata and its pieces in memory.
    ///
    /// - Parameter isDamaged: whether its pieces on disk are deleted, too.
    static func forget(_ path: String, isDamaged: Bool = false) {
        let former = state.withLock { $0.files[RemoteFile(path).key].take() }
        if isDamaged { former?.discard() }
    }

    /// Frees the memory for files that no job reads any more. Their pieces on disk stay.
    package static func release(_ addresses: some Sequence<String>) {
        state.withLock { state in
            for address in addresses {
                if let key = state.keys[address].take() { state.files[key] = nil }
            }
        }
    }

    /// Forgets the files in a folder.
    static func forget(below path: String, isDamaged: Bool = false) {
        let start = path.prefix { $0 != "?" } + "/"
        for key in state.withLock({ $0.files.keys.filter { $0.hasPrefix(start) } }) {
            forget(key, isDamaged: isDamaged)
        }
    }
}
