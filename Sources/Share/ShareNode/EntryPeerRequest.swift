import Blobs
import Threads

/// What nodes ask each other about entries: a word, then lines.
enum EntryQuestion: Equatable {
    /// How many versions there are, and their sum.
    case state
    /// The names of all current versions.
    case list
    /// These versions, as many as fit.
    case get([String])
    /// Keep these versions: `EntryLine`s. Answered when they are on the disk.
    case keep([UInt8])
    /// Which of these files are there?
    case files([ContentHash])

    /// The answer to `keep`. A node of an older version answers all of this in another way.
    static let kept = Array("kept".utf8)
    /// Bytes of lines in one message.
    static let pieceBytes = 960 << 10
    /// Bytes of an answer, unless a single line has more.
    static let answerBytes = 16 << 20
    /// Names in one message.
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

    /// Nil for a word of a later version.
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

/// Waits until one of several others has done something, or none will.
final class FirstSuccess: Sendable {
    private let state: Monitor<(open: Int, successes: Int)>

    init(of count: Int) { state = Monitor((count, 0)) }

    func ended(_ isGood: Bool) {
        state.change { state in
            state.open -= 1
            state.successes += isGood ? 1 : 0
        }
    }

    /// - Returns: how many have done it by then.
    func wait(atMost span: Duration) -> Int {
        state.wait(atMost: span) { $0.successes > 0 || $0.open == 0 ? $0.successes : nil } ?? 0
    }
}
