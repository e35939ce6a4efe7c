import ArgumentParser
import Basics
import Requests

/// Identifies a group of request options by a type, because ArgumentParser derives flags from types.
protocol FlagGroup: SendableMetatype {
    static var group: RequestOption.Group { get }
}

enum GeneralGroup: FlagGroup { static let group = RequestOption.Group.general }
enum AreaGroup: FlagGroup { static let group = RequestOption.Group.area }
enum TableGroup: FlagGroup { static let group = RequestOption.Group.table }
enum RulesGroup: FlagGroup { static let group = RequestOption.Group.rules }
enum TimeGroup: FlagGroup { static let group = RequestOption.Group.time }
enum FunctionGroup: FlagGroup { static let group = RequestOption.Group.function }
enum OutputsGroup: FlagGroup { static let group = RequestOption.Group.outputs }

/// The flags of a group of `RequestOption`s. ArgumentParser finds a type's flags in its mirror and decodes
/// them by their labels, so these need no property each.
struct OptionFlags<Group: FlagGroup>: ParsableArguments, CustomReflectable {
    private static var options: [RequestOption] {
        (RequestOption.byGroup[Group.group] ?? []).filter { DeclaredFlags.contains($0.key) }
    }

    /// The values on the command line, keyed by option, with one entry for each use of the flag.
    private(set) var given: [String: [String]] = [:]

    init() {}

    init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: StringCodingKey.self)
        for option in Self.options {
            let texts = try option.texts(in: keys)
            if !texts.isEmpty { given[option.key] = texts }
        }
    }

    var customMirror: Mirror {
        let all = RequestOption.declarations[Group.group] ?? []
        return Mirror(self, children: all.filter { DeclaredFlags.contains($0.label ?? "") })
    }

    /// Overrides a request's values with the flags that were given.
    ///
    /// - Parameter excluded: the keys that the caller handles itself.
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to request: inout MosaicRequest, except excluded: Set<String> = []) throws {
        for option in Self.options where !excluded.contains(option.key) {
            if let texts = given[option.key] { try option.parse(&request, texts) }
        }
    }
}

/// Limits `OptionFlags` to the flags that a command line mentions. ArgumentParser's time grows with the
/// number of declared flags, and the others affect neither a parsed command nor an error.
enum DeclaredFlags {
    @TaskLocal private static var keys: Set<String>?

    static var areLimited: Bool { keys != nil }

    fileprivate static func contains(_ key: String) -> Bool { keys?.contains(key) ?? true }

    /// Runs `parse` with only the flags whose names occur in the arguments.
    static func limited<Result>(to arguments: [String], _ parse: () throws -> Result) rethrows -> Result {
        let names = Set(arguments.filter { $0.hasPrefix("--") }.map { $0.dropFirst(2).prefix { $0 != "=" } })
        let mentioned = RequestOption.all.filter { option in
            let name = option.flagName
            return names.contains(name[...]) || names.contains("no-\(name)")
        }
        return try $keys.withValue(Set(mentioned.map(\.key)), operation: parse)
    }
}

extension RequestOption {
    // ArgumentParser asks for the flags many times during one start.
    fileprivate static let byGroup = Dictionary(grouping: all) { $0.flag?.group }
    // The property wrappers are values, and nothing changes them.
    nonisolated(unsafe) fileprivate static let declarations = byGroup.mapValues { options in
        options.map { Mirror.Child(label: $0.key, value: $0.declaration) }
    }

    /// The ArgumentParser property wrapper that declares this option's flag.
    private var declaration: Any {
        let name = NameSpecification.customLong(flagName)
        let help = ArgumentHelp(OptionMarkup.withFlags(help), valueName: flag?.valueName)
        let completion: CompletionKind? = flag?.completion.map {
            switch $0 {
            case .files(let extensions): .file(extensions: extensions)
            case .words(let words): .list(words)
            }
        }
        switch form {
        case .value: return Option<String?>(name: name, help: help, completion: completion)
        case .signedValue:
            return Option<String?>(name: name, parsing: .unconditional, help: help, completion: completion)
        case .choice(let choice): return choice.declaration(name, help)
        case .repeated(let isSigned):
            return Option<[String]>(
                wrappedValue: [], name: name, parsing: isSigned ? .unconditionalSingleValue : .singleValue,
                help: help, completion: completion)
        case .present: return ArgumentParser.Flag<Bool>(wrappedValue: false, name: name, help: help)
        case .toggle: return ArgumentParser.Flag<Bool?>(name: name, inversion: .prefixedNo, help: help)
        }
    }

    fileprivate func texts(in keys: KeyedDecodingContainer<StringCodingKey>) throws -> [String] {
        let key = StringCodingKey(stringValue: key)
        switch form {
        case .value, .signedValue:
            return try keys.decode(Option<String?>.self, forKey: key).wrappedValue.map { [$0] } ?? []
        case .choice(let choice): return try choice.texts(in: keys, key)
        case .repeated: return try keys.decode(Option<[String]>.self, forKey: key).wrappedValue
        case .present:
            return try keys.decode(ArgumentParser.Flag<Bool>.self, forKey: key).wrappedValue ? ["true"] : []
        case .toggle:
            let flag = try keys.decode(ArgumentParser.Flag<Bool?>.self, forKey: key)
            return flag.wrappedValue.map { ["\($0)"] } ?? []
        }
    }
}

/// An argument whose help lists a fixed set of words. The option itself rejects others, with a suggestion.
private struct Word<Choice: OptionChoice>: ExpressibleByArgument {
    let text: String

    init?(argument: String) { text = argument }

    static var allValueStrings: [String] { Choice.words }
    /// Patterns such as `N-days` and `p1 to p99` cannot be typed as they are.
    static var defaultCompletionKind: CompletionKind {
        .list(Choice.words.filter { !$0.contains { $0.isUppercase || $0 == " " } })
    }
}

extension OptionChoice {
    fileprivate static func declaration(_ name: NameSpecification, _ help: ArgumentHelp) -> Any {
        Option<Word<Self>?>(name: name, help: help)
    }

    fileprivate static func texts(in keys: KeyedDecodingContainer<StringCodingKey>, _ key: StringCodingKey)
        throws
        -> [String]
    {
        try keys.decode(Option<Word<Self>?>.self, forKey: key).wrappedValue.map { [$0.text] } ?? []
    }
}
