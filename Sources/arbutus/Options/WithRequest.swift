import ArgumentParser
import Basics

/// A command that takes the options of a request. It is listed as `WithRequest<Self>`, which fills `request`.
protocol RequestCommand: ParsableCommand {
    var request: RequestOptions { get set }
}

/// Shows ArgumentParser the properties of `RequestOptions` as if the command had declared them itself.
///
/// An `@OptionGroup` would do the same. But a debug build of ArgumentParser validates an option four times as
/// often for each group around it, which would slow the Swift tests. The other groups are therefore shown
/// only for the help, which needs their titles.
struct WithRequest<Command: RequestCommand>: ParsableCommand, CustomReflectable {
    static var configuration: CommandConfiguration { Command.configuration }

    private(set) var command = Command()

    init() {}

    init(from decoder: any Decoder) throws {
        // The validation compares the mirror with the first container, which therefore has to take any key.
        _ = try decoder.container(keyedBy: StringCodingKey.self)
        try Ungrouped.$current.withValue(DeclaredFlags.areLimited ? Ungrouped(decoder: decoder) : nil) {
            command = try Command(from: decoder)
            command.request = try RequestOptions(from: decoder)
        }
    }

    var customMirror: Mirror {
        func options(of value: Any) -> [Mirror.Child] {
            Mirror(reflecting: value).children.flatMap { child in
                if child.value is RequestOptions { return options(of: child.value) + [child] }
                guard DeclaredFlags.areLimited, let group = child.value as? any AnyOptionGroup else {
                    return [child]
                }
                return options(of: group.declaration)
            }
        }
        let children = options(of: command)
        // The help shows all options, so it is enough to check them there.
        let labels = DeclaredFlags.areLimited ? [] : children.map { $0.label?.trimmingPrefix("_") }
        precondition(Set(labels).count == labels.count, "\(Command.self) repeats the name of an option")
        return Mirror(self, children: children)
    }

    mutating func run() throws {
        ProgressPrinter.showWaits(.automatic(json: false))
        try command.run()
    }
}

/// The decoder of a command whose groups ArgumentParser has not seen. It never leaves the parsing thread.
private struct Ungrouped: @unchecked Sendable {
    @TaskLocal static var current: Ungrouped?

    let decoder: any Decoder
}

private protocol AnyOptionGroup {
    /// An instance whose properties declare the group's options.
    var declaration: Any { get }
}

extension OptionGroup: AnyOptionGroup {
    fileprivate var declaration: Any { Value() }
}

extension KeyedDecodingContainer {
    /// Reads a group's options from wherever `WithRequest` has shown them. The synthesised initialisers of
    /// commands prefer this method to the general one.
    func decode<Options>(_ type: OptionGroup<Options>.Type, forKey key: Key) throws -> OptionGroup<Options> {
        func grouped<Value: Decodable>() throws -> Value { try decode(Value.self, forKey: key) }
        guard let decoder = Ungrouped.current?.decoder else { return try grouped() }
        var group = OptionGroup<Options>(title: "")
        group.wrappedValue = try Options(from: decoder)
        try group.wrappedValue.validate()
        return group
    }
}
