import Basics

/// The value type of a request option: its JSON Schema, decoder, command-line parser and validation.
struct OptionType<Value: Codable & Sendable>: Sendable {
    /// The members of its JSON Schema, for an option that may be null or not.
    var schema: @Sendable (_ isOptional: Bool) -> String
    /// A note for the schema's description that applies only to JSON and YAML requests.
    var remark: String?
    var form = RequestOption.Form.value
    /// Decodes the value. A nil result is treated like an absent key.
    var decode: @Sendable (KeyedDecodingContainer<StringCodingKey>, StringCodingKey) throws -> Value? = {
        try $0.decodeIfPresent(Value.self, forKey: $1)
    }
    var parse: @Sendable (_ texts: [String], _ option: String) throws -> Value? = { _, _ in nil }
    var check: @Sendable (Value, _ option: String) throws -> Void = { _, _ in }

    /// Creates a type that accepts these JSON types.
    ///
    /// - Parameter limits: further members of its schema.
    static func json(_ types: String..., limits: String = "") -> Self {
        Self(schema: { isOptional in
            let all = types + (isOptional ? ["null"] : [])
            let type = all.count == 1 ? RequestSchema.quoted(all) : "[\(RequestSchema.quoted(all))]"
            return #""type": \#(type)"# + (limits.isEmpty ? "" : ", \(limits)")
        })
    }

    /// Adds a parser for a single command-line value.
    func parsing(_ form: RequestOption.Form = .value, _ read: @escaping @Sendable (String) throws -> Value)
        -> Self
    {
        with { ($0.form, $0.parse) = (form, { texts, _ in try texts.last.map(read) }) }
    }

    /// Adds a parser for a repeatable flag.
    func repeated(isSigned: Bool = false, _ read: @escaping @Sendable ([String]) throws -> Value) -> Self {
        with { ($0.form, $0.parse) = (.repeated(isSigned: isSigned), { texts, _ in try read(texts) }) }
    }

    /// Also decodes the value from its command-line text, and from a list or a mapping of the text's parts.
    ///
    /// - Parameter mark: stands between a key and its value on the command line.
    func decodingText(pairedBy mark: String = "=") -> Self {
        with { type in
            type.decode = { keys, key in
                do { return try decode(keys, key) } catch let error as DecodingError {
                    let pairs =
                        (try? keys.decode([String: String].self, forKey: key))
                        ?? (try? keys.decode([String: Double].self, forKey: key))?.mapValues { "\($0)" }
                    // A value of any other shape gets the error of the usual one.
                    guard
                        let parts = (try? keys.decode([String].self, forKey: key))
                            ?? pairs?.map({ $0 + mark + $1 }).sorted()
                            ?? (try? [keys.decode(String.self, forKey: key)])
                    else { throw error }
                    return try parse([parts.joined(separator: ",")], "`\(key.stringValue)`")
                }
            }
        }
    }

    /// Adds a validation, in which `fault` returns an error message or nil.
    func validating(_ fault: @escaping @Sendable (Value) -> String?) -> Self {
        with { type in
            type.check = { value, option in
                if let fault = fault(value) { throw RequestError("\(option) \(fault)") }
            }
        }
    }

    /// Treats some decoded values, such as an empty list, as absent.
    func absent(if isAbsent: @escaping @Sendable (Value) -> Bool) -> Self {
        with { type in type.decode = { try decode($0, $1).flatMap { isAbsent($0) ? nil : $0 } } }
    }

    func with(_ change: (inout Self) -> Void) -> Self {
        var changed = self
        change(&changed)
        return changed
    }
}

extension OptionType<String> {
    static func text(_ limits: String = "", remark: String? = nil) -> Self {
        json("string", limits: limits).parsing { $0 }.with { $0.remark = remark }
    }
}

extension OptionType<[String]> {
    /// A list of names, separated by commas on the command line.
    static func names(_ limits: String = "") -> Self {
        json("array", limits: #""items": {"type": "string"}"# + (limits.isEmpty ? "" : ", \(limits)"))
            .repeated { $0.flatMap(ArgumentText.list) }
    }

    /// A list of keywords in any case, which a request may also give as one text.
    static var keywords: Self {
        let type = names().repeated { $0.flatMap { ArgumentText.list($0.lowercased()) } }.decodingText()
        return type.with { $0.decode = { try type.decode($0, $1)?.map { $0.lowercased() } } }
            .absent { $0.isEmpty }
    }
}

extension OptionType<Bool> {
    static var toggle: Self { json("boolean").parsing(.toggle) { $0 == "true" } }

    /// A flag that is either true or absent.
    static var present: Self { json("boolean").parsing(.present) { _ in true }.absent { !$0 } }
}

extension OptionType<Double> {
    static func number(of unit: String, _ limits: String = "") -> Self {
        json("number", limits: limits).with { type in
            type.form = .signedValue
            type.parse = { texts, option in
                try texts.last.map { try ArgumentText.number($0, option: option, unit: unit) }
            }
        }
    }

    static func number(of unit: String, in range: ClosedRange<Double>) -> Self {
        let (low, high) = (RequestError.formatted(range.lowerBound), RequestError.formatted(range.upperBound))
        return number(of: unit, #""minimum": \#(low), "maximum": \#(high)"#).validating {
            range.contains($0)
                ? nil : "\(RequestError.formatted($0)) is out of range; use \(low) to \(high) \(unit)"
        }
    }
}

extension OptionType<Int> {
    static func count(of unit: String, _ limits: String = "") -> Self {
        json("integer", limits: limits).with { type in
            type.parse = { texts, option in
                guard let count = texts.last.flatMap({ Int($0) }) else {
                    throw RequestError(
                        "invalid value \(RequestError.quoted(texts.last ?? "")) for \(option): use an "
                            + "integer number of \(unit)"
                    )
                }
                return count
            }
        }
    }
}

extension OptionType where Value: OptionChoice {
    static var choice: Self { choice(of: Value.words) }

    /// - Parameter words: the values that the schema lists.
    static func choice(of words: [String]) -> Self {
        @Sendable func read(_ word: String, _ option: String) throws -> Value {
            guard let choice = Value(word: word) else {
                throw RequestError(unknown: word, for: option, among: Value.words)
            }
            return choice
        }
        var type = Self(schema: { #""enum": [\#(RequestSchema.quoted(words))\#($0 ? ", null" : "")]"# })
        type.form = .choice(Value.self)
        type.decode = { keys, key in
            try keys.decodeIfPresent(String.self, forKey: key).map { try read($0, key.stringValue) }
        }
        type.parse = { texts, option in try texts.last.map { try read($0, option) } }
        return type
    }
}
