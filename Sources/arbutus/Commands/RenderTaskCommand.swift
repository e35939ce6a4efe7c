import ArgumentParser
import NodeRuntime
import NodeWork

/// `arbutus render-task` is the child process in which a node isolates work that has crashed a process
/// before.
struct RenderTaskCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "render-task", abstract: "Runs a step of a job in a child process of a node (internal).",
        shouldDisplay: false)

    mutating func run() throws { try TaskChild.run() }
}
