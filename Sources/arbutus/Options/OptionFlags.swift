import ArgumentParser
import Mosaic

/// Names a group of a request's options as a type, which is what ArgumentParser asks for flags.
protocol FlagGroup: SendableMetatype {
    static var group: RequestOption.Group { get }
}

enum GeneralGroup: FlagGroup { static let group = RequestOption.Group.general }
enum AreaGroup: FlagGroup { static let group = RequestOption.Group.area }
enum TableGroup: FlagGroup { static let group = RequestOption.Group.table }
enum RulesGroup: FlagGroup { static let group = RequestOption.Group.rules }
enum TimeGroup: FlagGroup { static let group = RequestOption.Group.time }
enum OutputsGroup: FlagGroup { static let group = RequestOption.Group.outputs }

/// The flags of a group of `RequestOption`s. ArgumentParser finds a type's flags in its mirror and decodes
/// them by their labels, so these need no property each.
struct OptionFlags<Group: FlagGroup>: ParsableArguments, CustomReflectable {
    private static var options: [RequestOption] { RequestOption.byGroup[Group.group] ?? [] }

    /// By key: one text for each time that a flag was given.
    private(set) var given: [String: [String]] = [:]

    init() {}

    init(from decoder: any Decoder) throws {
        let keys = try decoder.container(keyedBy: WrittenKey.self)
        for option in Self.options {
            let texts = try option.texts(in: keys)
            if !texts.isEmpty { given[option.key] = texts }
        }
    }

    var customMirror: Mirror {
        Mirror(self, children: Self.options.map { Mirror.Child(label: $0.key, value: $0.declaration) })
    }

    /// Lays what was given over a request.
    ///
    /// - Parameter left: keys that the caller reads.
    /// - Throws: `RequestError` for a value that cannot be understood.
    func apply(to request: inout MosaicRequest, except left: Set<String> = []) throws {
        for option in Self.options where !left.contains(option.key) {
            if let texts = given[option.key] { try option.parse(&request, texts) }
        }
    }
}

extension RequestOption {
    // ArgumentParser asks for the flags many times during one start.
    fileprivate static let byGroup = Dictionary(grouping: all) { $0.flag?.group }
    private static let wordedHelp = Dictionary(
        uniqueKeysWithValues: all.map { ($0.key, OptionWords.worded($0.help)) })

    /// What a property for its flag would be.
    fileprivate var declaration: Any {
        let name = NameSpecification.customLong(flagName)
        let help = ArgumentHelp(Self.wordedHelp[key] ?? help, valueName: flag?.valueName)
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

    fileprivate func texts(in keys: KeyedDecodingContainer<WrittenKey>) throws -> [String] {
        let key = WrittenKey(stringValue: key)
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

/// One of the words of a choice, in any case.
private struct Word<Choice: OptionChoice>: ExpressibleByArgument {
    let text: String

    init?(argument: String) {
        guard Choice(word: argument) != nil else { return nil }
        text = argument
    }

    static var allValueStrings: [String] { Choice.words }
    static var defaultCompletionKind: CompletionKind { .list(Choice.words) }
}

extension OptionChoice {
    fileprivate static func declaration(_ name: NameSpecification, _ help: ArgumentHelp) -> Any {
        Option<Word<Self>?>(name: name, help: help)
    }

    fileprivate static func texts(in keys: KeyedDecodingContainer<WrittenKey>, _ key: WrittenKey) throws
        -> [String]
    {
        try keys.decode(Option<Word<Self>?>.self, forKey: key).wrappedValue.map { [$0.text] } ?? []
    }
}
