public import Basics

/// One option of a request. Its key in JSON and YAML, its schema, its limits, its flag and its help all
/// follow from this; `RequestOption.all` declares them.
public struct RequestOption: Sendable {
    /// The section of the help that lists a flag.
    public enum Group: Sendable { case general, area, table, rules, time, function, outputs }

    /// The command-line syntax of a flag.
    public enum Form: Sendable {
        /// The flag takes one value.
        case value
        /// The flag takes one value, which may begin with a minus.
        case signedValue
        /// The flag takes one of a fixed set of values.
        case choice(any OptionChoice.Type)
        /// The flag may be repeated.
        case repeated(isSigned: Bool)
        /// The flag takes no value.
        case present
        /// The flag takes no value, and the prefix `no-` negates it.
        case toggle
    }

    /// The shell completion for a value.
    public enum Completion: Sendable {
        case files([String])
        case words([String])
    }

    /// An option on the command line.
    public struct Flag: Sendable {
        public let group: Group
        /// The value's placeholder in the help.
        public let valueName: String
        public let completion: Completion?
        let name: String?

        /// - Parameter name: the flag's name, which defaults to the option's key with hyphens.
        init(_ group: Group, _ valueName: String = "", name: String? = nil, completion: Completion? = nil) {
            self.group = group
            self.valueName = valueName
            self.name = name
            self.completion = completion
        }
    }

    typealias Field<Value> = WritableKeyPath<MosaicRequest, Value> & Sendable

    /// The key in JSON and YAML: `mask_buffer`.
    public let key: String
    /// Names other options between backticks, as `RequestError` does.
    public let help: String
    /// Is nil if the option has no flag, or if a command parses it together with others.
    public let flag: Flag?
    public let form: Form
    /// The option's JSON Schema.
    let schema: String
    let decode: @Sendable (inout MosaicRequest, KeyedDecodingContainer<StringCodingKey>) throws -> Void
    let encode: @Sendable (MosaicRequest, inout KeyedEncodingContainer<StringCodingKey>) throws -> Void
    /// Throws `RequestError` for a value that is wrong whatever the other options say.
    let check: @Sendable (MosaicRequest) throws -> Void
    /// Sets the option from the command line, given one string per occurrence of its flag.
    public let parse: @Sendable (inout MosaicRequest, [String]) throws -> Void

    /// The flag without its leading dashes: `mask-buffer`.
    public var flagName: String { flag?.name ?? String(key.map { $0 == "_" ? "-" : $0 }) }

    /// An option that may be absent.
    init<Value>(
        _ key: String, _ field: any Field<Value?>, _ type: OptionType<Value>, _ flag: Flag? = nil,
        help: String
    ) {
        self.init(key, type, flag, help, get: { $0[keyPath: field] }, set: { $0[keyPath: field] = $1 })
    }

    /// Creates an option that always has a value, because it has a default.
    init<Value>(
        _ key: String, always field: any Field<Value>, _ type: OptionType<Value>, _ flag: Flag? = nil,
        help: String
    ) {
        self.init(key, type, flag, help, get: { $0[keyPath: field] }, set: { $0[keyPath: field] = $1 })
    }

    private init<Value>(
        _ key: String, _ type: OptionType<Value>, _ flag: Flag?, _ help: String,
        get: @escaping @Sendable (MosaicRequest) -> Value?,
        set: @escaping @Sendable (inout MosaicRequest, Value) -> Void
    ) {
        self.key = key
        self.help = help
        self.flag = flag
        form = type.form
        let description = [help, type.remark].compactMap(\.self).joined(separator: " ")
        schema = #"{\#(type.schema(get(MosaicRequest()) == nil)), "description": "\#(description)"}"#
        let written = StringCodingKey(stringValue: key)
        decode = { request, keys in
            if let value = try type.decode(keys, written) { set(&request, value) }
        }
        encode = { try $1.encodeIfPresent(get($0), forKey: written) }
        check = { if let value = get($0) { try type.check(value, "`\(key)`") } }
        parse = { request, texts in
            if let value = try type.parse(texts, "`\(key)`") { set(&request, value) }
        }
    }
}

/// An option value that is chosen from a set of keywords.
public protocol OptionChoice: RawRepresentable<String>, Codable, Sendable {
    /// The keywords that help and error messages list.
    static var words: [String] { get }
}

extension OptionChoice where Self: CaseIterable {
    /// The raw values of all cases.
    public static var words: [String] { allCases.map(\.rawValue) }
}

extension SelectionRule: OptionChoice {}
extension PeriodRule: OptionChoice {}
extension ClampRule: OptionChoice {}
extension AveragingRule: OptionChoice {}
extension MaskKind: OptionChoice {}
extension Colormap: OptionChoice {}
extension ErrorRule: OptionChoice {}

extension RawRepresentable<String> {
    /// Parses a keyword, ignoring case. `day` is an alias of `date`.
    public init?(word: String) {
        self.init(rawValue: word.lowercased() == "day" ? "date" : word.lowercased())
    }
}
