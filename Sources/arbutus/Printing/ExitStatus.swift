/// How a command ends; a contract with scripts (Commands.md, Exit codes).
enum ExitStatus {
    static let done: Int32 = 0
    static let failed: Int32 = 1
    static let usage: Int32 = 2
    /// The mosaic was written, with holes where tasks failed.
    static let partial: Int32 = 3
    /// 128 + SIGINT, as shells count.
    static let stopped: Int32 = 130
    /// 128 + SIGPIPE: the reader of stdout went away before it had all.
    static let unread: Int32 = 141
}
