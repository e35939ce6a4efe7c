import Blobs
import Synchronization

/// The files that this process reads at servers and on other nodes (Servers.md).
public enum Downloads {
    private struct State {
        var files: [String: Download] = [:]
        var folder: DownloadFolder?
        var bytes = 0
    }

    private static let state = Mutex(State())
    /// A file that is forgotten costs one small request.
    private static let maxFiles = 50_000

    /// Keeps what is fetched from now on in a store. Without one, only the latest pieces stay, in memory.
    public static func keep(in store: String) { state.withLock { $0.folder = DownloadFolder(store: store) } }

    /// The bytes of files that servers have sent to this process.
    public static var bytesReceived: Int { state.withLock { $0.bytes } }

    static func count(_ bytes: Int) { state.withLock { $0.bytes += bytes } }

    /// Returns what identifies the present state of a server's file, or nil if nothing does. A failure is
    /// left to whoever opens the file.
    public static func version(of access: SourceAccess) -> String? {
        guard ServerPath.isServed(access.path) else { return nil }
        return access.use { try? facts(access.path).version }
    }

    static func of(_ file: RemoteFile) -> Download {
        state.withLock { state in
            if let known = state.files[file.key] { return known }
            if state.files.count >= maxFiles { state.files = [:] }
            // Asking a peer again costs less than writing its bytes to the disk.
            let fresh = Download(in: file.peer == nil ? state.folder : nil)
            state.files[file.key] = fresh
            return fresh
        }
    }

    /// What the server says of the file at a path. It is asked once.
    static func facts(_ path: String) throws(RasterError) -> RemoteFile.Facts {
        let file = RemoteFile(path)
        return try of(file).facts(file)
    }

    /// All bytes of a file, as a rule with one request; nil when they are more than `limit`.
    static func whole(_ path: String, limit: Int) throws -> [UInt8]? {
        let file = RemoteFile(path)
        let size = try of(file).facts(file, fetching: limit).size
        guard size <= limit else { return nil }
        return try [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            try of(file).read(into: .init(start: buffer.baseAddress, count: size), at: 0, of: file)
            count = size
        }
    }

    /// The server is asked again before anything of the file is used, unless it was asked after `time`.
    static func revalidate(_ path: String, from time: ContinuousClock.Instant) {
        let key = RemoteFile(path).key
        state.withLock { state in
            if let former = state.files[key], former.began < time {
                state.files[key] = Download(in: state.folder, after: former)
            }
        }
    }

    /// The same, and what is in memory goes.
    ///
    /// - Parameter isDamaged: what is in the store goes, too.
    static func forget(_ path: String, isDamaged: Bool = false) {
        let former = state.withLock { $0.files.removeValue(forKey: RemoteFile(path).key) }
        if isDamaged { former?.discard() }
    }

    /// Forgets the files in a folder.
    static func forget(below path: String, isDamaged: Bool = false) {
        let start = path.prefix { $0 != "?" } + "/"
        for key in state.withLock({ $0.files.keys.filter { $0.hasPrefix(start) } }) {
            forget(key, isDamaged: isDamaged)
        }
    }
}
