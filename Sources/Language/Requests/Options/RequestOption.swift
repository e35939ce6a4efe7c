/// One option of a request. Its key in JSON and YAML, its schema, its limits, its flag and its help all
/// follow from this; `RequestOption.all` declares them.
public struct RequestOption: Sendable {
    /// Where help lists a flag.
    public enum Group: Sendable { case general, area, table, rules, time, outputs }

    /// How a flag is given.
    public enum Form: Sendable {
        /// With one value.
        case value
        /// With one value, which may begin with a minus.
        case signedValue
        /// With one of some words.
        case choice(any OptionChoice.Type)
        /// Any number of times.
        case repeated(isSigned: Bool)
        /// Alone.
        case present
        /// Alone, or after `no-`.
        case toggle
    }

    /// What a shell offers for a value.
    public enum Completion: Sendable {
        case files([String])
        case words([String])
    }

    /// An option on the command line.
    public struct Flag: Sendable {
        public let group: Group
        /// What help calls its value.
        public let valueName: String
        public let completion: Completion?
        let name: String?

        /// - Parameter name: nil: the key, with hyphens.
        init(_ group: Group, _ valueName: String = "", name: String? = nil, completion: Completion? = nil) {
            (self.group, self.valueName, self.name, self.completion) = (group, valueName, name, completion)
        }
    }

    typealias Field<Value> = WritableKeyPath<MosaicRequest, Value> & Sendable

    /// As a written request has it: `mask_buffer`.
    public let key: String
    /// Names other options between backticks, as `RequestError` does.
    public let help: String
    /// Nil: only written requests have it, or a command reads it together with others.
    public let flag: Flag?
    public let form: Form
    /// Its JSON Schema.
    let schema: String
    let decode: @Sendable (inout MosaicRequest, KeyedDecodingContainer<WrittenKey>) throws -> Void
    let encode: @Sendable (MosaicRequest, inout KeyedEncodingContainer<WrittenKey>) throws -> Void
    /// Throws `RequestError` for a value that is wrong whatever the other options say.
    let check: @Sendable (MosaicRequest) throws -> Void
    /// Sets it to what was typed: one text for each time that its flag was given.
    public let parse: @Sendable (inout MosaicRequest, [String]) throws -> Void

    /// Without the dashes: `mask-buffer`.
    public var flagName: String { flag?.name ?? String(key.map { $0 == "_" ? "-" : $0 }) }

    /// An option that may be absent.
    init<Value>(
        _ key: String, _ field: any Field<Value?>, _ type: OptionType<Value>, _ flag: Flag? = nil,
        help: String
    ) {
        self.init(key, type, flag, help, get: { $0[keyPath: field] }, set: { $0[keyPath: field] = $1 })
    }

    /// An option that has a value, if only its default.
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
        (self.key, self.help, self.flag, form) = (key, help, flag, type.form)
        let description = [help, type.remark].compactMap(\.self).joined(separator: " ")
        schema = #"{\#(type.schema(get(MosaicRequest()) == nil)), "description": "\#(description)"}"#
        let written = WrittenKey(stringValue: key)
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

/// The words of which an option takes one.
public protocol OptionChoice: RawRepresentable<String>, Codable, Sendable {
    /// For help, and for whoever wrote something else.
    static var words: [String] { get }
}

extension OptionChoice where Self: CaseIterable {
    /// Those of all cases.
    public static var words: [String] { allCases.map(\.rawValue) }
}

extension SelectionRule: OptionChoice {}
extension PeriodRule: OptionChoice {}
extension ClampRule: OptionChoice {}
extension AveragingRule: OptionChoice {}
extension MaskKind: OptionChoice {}
extension Resampling: OptionChoice {}
extension Colormap: OptionChoice {}
extension ErrorRule: OptionChoice {}

extension RawRepresentable<String> {
    /// The choice that a person wrote, in whatever case: `First`, `LEAST-CLOUD`. A `day` is a `date`.
    public init?(word: String) {
        self.init(rawValue: word.lowercased() == "day" ? "date" : word.lowercased())
    }
}
