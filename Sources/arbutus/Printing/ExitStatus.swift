/// The program's exit codes, on which scripts rely (Commands.md, Exit codes).
enum ExitStatus {
    static let done: Int32 = 0
    static let failed: Int32 = 1
    static let usage: Int32 = 2
    /// The mosaic was written, with holes where tasks failed.
    static let partial: Int32 = 3
    /// The command was interrupted: 128 + SIGINT, by shell convention.
    static let stopped: Int32 = 130
    /// The reader of stdout closed the pipe early: 128 + SIGPIPE.
    static let brokenPipe: Int32 = 141
}
