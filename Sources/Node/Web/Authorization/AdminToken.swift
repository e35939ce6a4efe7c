import Foundation
package import Logging
import Synchronization

/// Holds the admin token from `web.token_file`. It reloads the file when that changes, so that the token can
/// be replaced without a restart.
package final class AdminToken: Sendable {
    private struct Source {
        let path: String
        let logger: Logger
        let read: @Sendable () throws -> String
        /// The inode, size and change time of the file when it was last read.
        var version: [Int] = []
    }

    private let state: Mutex<(token: WebToken?, source: Source?)>

    init(_ text: String?) { state = Mutex((text.map { WebToken($0) }, nil)) }

    /// Calls `read` whenever the file has changed. If that fails, the former token stays.
    package func follow(_ path: String, logger: Logger, read: @escaping @Sendable () throws -> String) {
        state.withLock { $0.source = Source(path: path, logger: logger, read: read) }
    }

    var current: WebToken? {
        state.withLock { state in
            var file = stat()
            guard let source = state.source, stat(source.path, &file) == 0, file.st_mode & S_IFMT == S_IFREG
            else { return state.token }
            let version = [
                Int(truncatingIfNeeded: file.st_ino), file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec,
            ]
            guard version != source.version else { return state.token }
            state.source?.version = version
            do {
                let token = WebToken(try source.read())
                if token.cookie != state.token?.cookie {
                    source.logger.notice("using the new token in \(source.path)")
                }
                state.token = token
            } catch { source.logger.warning("keeping the previous token: \(error)") }
            return state.token
        }
    }
}
