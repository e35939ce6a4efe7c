import Blobs
import Threads

/// A request between nodes for replicating map entries. It is encoded as a keyword followed by lines of text.
enum EntryPeerRequest: Equatable {
    /// Requests the number of versions and their checksum.
    case state
    /// Requests the names of all current versions.
    case list
    /// Requests the named versions, as many as fit into a reply.
    case get([String])
    /// Asks the peer to store these `EntryLine`s. It replies once they are on disk.
    case keep([UInt8])
    /// Asks which of these files the peer has.
    case files([ContentHash])

    /// The acknowledgement of `keep`.
    static let kept = Array("kept".utf8)
    /// The maximum bytes of lines in one message.
    static let pieceBytes = 960 << 10
    /// The maximum bytes of an answer, unless a single line has more.
    static let answerBytes = 16 << 20
    /// The maximum number of names in one message.
    static let maxNames = 5000

    var bytes: [UInt8] {
        switch self {
        case .state: Array("state".utf8)
        case .list: Array("list".utf8)
        case .get(let names): Array("get\n\(names.joined(separator: "\n"))".utf8)
        case .keep(let lines): Array("keep\n".utf8) + lines
        case .files(let digests):
            Array("files\n\(digests.map(\.description).joined(separator: "\n"))".utf8)
        }
    }

    /// Decodes a request; nil for a keyword of a later release.
    init?(_ bytes: [UInt8]) {
        let end = bytes.firstIndex(of: UInt8(ascii: "\n")) ?? bytes.endIndex
        let rest = bytes[end...].dropFirst()
        switch String(decoding: bytes[..<end], as: UTF8.self) {
        case "state": self = .state
        case "list": self = .list
        case "get": self = .get(Self.lines(rest))
        case "keep": self = .keep(Array(rest))
        case "files": self = .files(Self.lines(rest).compactMap { ContentHash(hexadecimal: $0) })
        default: return nil
        }
    }

    /// The lines of an answer.
    static func lines(_ bytes: some Collection<UInt8>) -> [String] {
        bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    }
}

/// Waits until one of several operations succeeds, or all have failed.
final class FirstSuccess: Sendable {
    private let state: Monitor<(pending: Int, successes: Int)>

    init(of count: Int) { state = Monitor((count, 0)) }

    func ended(_ succeeded: Bool) {
        state.change { state in
            state.pending -= 1
            state.successes += succeeded ? 1 : 0
        }
    }

    /// Waits, and returns the number of operations that have succeeded, or 0 on timeout.
    func count(within span: Duration, on clock: NodeClock) -> Int {
        clock.wait(on: state, atMost: span) { $0.successes > 0 || $0.pending == 0 ? $0.successes : nil } ?? 0
    }
}
