import ArgumentParser
import NodeRuntime

/// `arbutus render-task` is the child process in which a node isolates work that has crashed a process
/// before.
struct RenderTaskCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "render-task", abstract: "Renders, plans or assembles for the node that started it.",
        shouldDisplay: false)

    mutating func run() throws { try TaskChild.run() }
}
