import ArgumentParser
import Basics

/// A command that takes the options of a request. It is listed as `WithRequest<Self>`, which fills `request`.
protocol RequestCommand: ParsableCommand {
    var request: RequestOptions { get set }
}

/// Shows ArgumentParser the properties of `RequestOptions` as if the command had declared them itself.
///
/// An `@OptionGroup` would do the same. But a debug build of ArgumentParser validates an option four times as
/// often for each group around it, and that took more than half of the CPU time of a small job.
struct WithRequest<Command: RequestCommand>: ParsableCommand, CustomReflectable {
    static var configuration: CommandConfiguration { Command.configuration }

    private(set) var command = Command()

    init() {}

    init(from decoder: any Decoder) throws {
        // The validation compares the mirror with the first container, which therefore has to take any key.
        _ = try decoder.container(keyedBy: StringCodingKey.self)
        command = try Command(from: decoder)
        command.request = try RequestOptions(from: decoder)
    }

    var customMirror: Mirror {
        let children = Mirror(reflecting: command).children.flatMap { child in
            child.value is RequestOptions ? Mirror(reflecting: child.value).children + [child] : [child]
        }
        let labels = children.map(\.label)
        precondition(Set(labels).count == labels.count, "\(Command.self) repeats a name of RequestOptions")
        return Mirror(self, children: children)
    }

    mutating func run() throws {
        ProgressPrinter.showWaits(.automatic(json: false))
        try command.run()
    }
}
