import Foundation
import Logging

/// A log handler that formats a node's messages as logfmt lines, for example:
/// `2026-07-01T10:00:00.000Z info node=vm1 msg="a member is dead" member=1f0e…`
struct LogfmtHandler: LogHandler {
    /// The names of the log levels, least severe first.
    static let levels = Logger.Level.allCases.map(\.rawValue)

    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.info
    private let node: String
    private let write: @Sendable (String) -> Void

    /// - Parameter node: the node's name, which appears in every line.
    init(node: String, level: Logger.Level, write: @escaping @Sendable (String) -> Void) {
        self.node = node
        logLevel = level
        self.write = write
    }

    /// Creates the queue that writes a node's log to stderr.
    static func queue(node: String) -> LogQueue {
        LogQueue(
            loss: { count in
                line(
                    time: Date(), .warning, node: node,
                    "dropped log lines, because the log was not being read",
                    ["lines": "\(count)"])
            }, write: { Terminal.say($0) })
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let extra = metadata.merging(event.metadata ?? [:]) { $1 }
        write(
            Self.line(
                time: Date(), event.level, node: node, "\(event.message)", extra.mapValues { "\($0)" }))
    }

    /// Formats one log line, without the newline.
    static func line(
        time: Date, _ level: Logger.Level, node: String, _ message: String, _ extra: [String: String]
    ) -> String {
        let stamp = time.formatted(.iso8601.year().month().day().time(includingFractionalSeconds: true))
        let pairs = extra.sorted { $0.key < $1.key }.map { " \($0.key)=\(value($0.value))" }.joined()
        return "\(stamp)Z \(level.rawValue) node=\(value(node)) msg=\(quoted(message))\(pairs)"
    }

    /// Quotes a value unless it is one plain word.
    private static func value(_ text: String) -> String {
        let isPlain =
            !text.isEmpty && text.unicodeScalars.allSatisfy { $0.value > 32 && $0 != "\"" && $0 != "=" }
        return isPlain ? Terminal.printable(text) : quoted(text)
    }

    private static func quoted(_ text: String) -> String {
        let plain = text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing(
            "\n", with: "\\n")
        return "\"\(Terminal.printable(plain))\""
    }
}
