/// An error of a user's function, or of the process that runs it.
public struct FunctionFailure: Error, Sendable, CustomStringConvertible {
    /// The beginning of the message about a task, by which clients find its traceback in the job's log.
    public static let chunkPrefix = "the function failed in the chunk"
    /// The command that runs the function on the chunk at a point again.
    public static let rerunCommand = "arbutus chunk --at"

    /// One line that says what happened and what to do.
    public package(set) var description: String
    /// The user's part of the Python traceback, in several lines. It is empty unless an exception was raised.
    public let traceback: String
    /// Whether another process has ended the function's, as a service manager does when it stops a node.
    package var isInterruption = false

    package init(_ description: String, traceback: String = "") {
        self.description = description
        self.traceback = traceback
    }
}
