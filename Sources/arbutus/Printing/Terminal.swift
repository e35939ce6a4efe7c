import Basics
import Foundation

/// Writes a command's data to stdout and its messages to stderr, and detects what the terminal supports.
enum Terminal {
    /// Writes data, with a line end, to stdout.
    ///
    /// - Throws: `StdoutWriteError` when not all of it could be written.
    static func print(_ text: String) throws {
        let failure = write(text + "\n", to: .standardOutput)
        if failure != 0 { throw StdoutWriteError(code: failure) }
    }

    /// Writes a message and a newline to stderr. A failure is ignored, as there is nowhere to report it.
    static func say(_ text: String) { write(text + "\n", to: .standardError) }

    /// Writes all of the text.
    ///
    /// - Returns: 0, or the `errno` of the failed write.
    @discardableResult
    static func write(_ text: String, to stream: FileHandle) -> Int32 {
        var bytes = Array(text.utf8)[...]
        while !bytes.isEmpty {
            let written = bytes.withUnsafeBytes {
                Foundation.write(stream.fileDescriptor, $0.baseAddress, $0.count)
            }
            if written < 0, errno == EINTR { continue }
            if written < 0, errno == EAGAIN {
                // Someone made the terminal non-blocking: wait until it takes more.
                var poll = pollfd(fd: stream.fileDescriptor, events: Int16(POLLOUT), revents: 0)
                Foundation.poll(&poll, 1, -1)
                continue
            }
            guard written > 0 else { return errno }
            bytes = bytes.dropFirst(written)
        }
        return 0
    }

    /// Makes the standard streams safe to use. A closed stream is bound to `/dev/null`, because the next file
    /// opened would otherwise get its descriptor, and messages could end up in a mosaic. SIGPIPE and SIGXFSZ
    /// are ignored, so that a closed pipe or `ulimit -f` causes a write error instead of killing the job.
    static func secureStreams() {
        signal(SIGPIPE, SIG_IGN)
        signal(SIGXFSZ, SIG_IGN)
        // stdin and stdout get the opposite mode, so that using them still fails.
        for (number, mode) in [
            (STDIN_FILENO, O_WRONLY), (STDOUT_FILENO, O_RDONLY), (STDERR_FILENO, O_WRONLY),
        ]
        where fcntl(number, F_GETFD) < 0 {
            // `open` returns the lowest free descriptor, and all below this one are in use.
            _ = open("/dev/null", mode)
        }
    }

    /// The text with every control character replaced, so that a file's name cannot steer the terminal.
    static func printable(_ text: String) -> String {
        String(String.UnicodeScalarView(text.unicodeScalars.map { $0.isPrintable ? $0 : "?" }))
    }

    /// Prepares a library's message for the terminal: request keys become flags, and control characters go.
    static func userMessage(_ text: String) -> String { printable(OptionMarkup.withFlags(text)) }

    /// Makes a text of several lines printable, and keeps their indentation.
    static func lines(_ text: String, after prefix: String = "") -> String {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return (lines.last?.isEmpty == true ? lines.dropLast() : lines[...])
            .map { prefix + printable(String($0).replacing("\t", with: "    ")) }.joined(separator: "\n")
    }

    /// Whether stderr is a terminal that can redraw a line.
    static var canRedraw: Bool {
        isatty(STDERR_FILENO) == 1 && ProcessInfo.processInfo.environment["TERM"] != "dumb"
    }

    /// Whether colours are welcome on stderr (https://no-color.org).
    static var wantsColour: Bool {
        canRedraw && (ProcessInfo.processInfo.environment["NO_COLOR"] ?? "").isEmpty
    }

    /// The width of stderr's terminal, or 80 if it is unknown.
    static var columns: Int { columns(of: STDERR_FILENO) }

    /// The width of stdout's terminal, or nil if stdout is not a terminal.
    static var outputColumns: Int? { isatty(STDOUT_FILENO) == 1 ? columns(of: STDOUT_FILENO) : nil }

    private static func columns(of stream: Int32) -> Int {
        var size = winsize()
        guard ioctl(stream, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return 80 }
        return Int(size.ws_col)
    }
}

/// A write to stdout failed.
struct StdoutWriteError: Error, CustomStringConvertible {
    /// The `errno` of the write.
    let code: Int32

    /// Whether the reader closed the pipe, as `head` does, which needs no error message.
    var isBrokenPipe: Bool { code == EPIPE }

    var description: String { "cannot write to stdout: \(String(cString: strerror(code)))" }
}
