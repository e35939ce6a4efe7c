// The options whose values have a form of their own.

extension OptionType<[NamedExpression]> {
    static func expressions(of key: String) -> Self {
        json(
            "array",
            limits: """
                "items": {"type": "object", "additionalProperties": false, "required": ["name", "formula"], \
                "properties": {"name": {"type": "string", "pattern": \
                "^[a-z0-9_-]{1,\(SpectralIndex.maximumNameLength)}$"}, "formula": {"type": "string", \
                "maxLength": \(Expression.maximumLength)}}}
                """
        ).repeated(isSigned: true) { try $0.map { try ArgumentText.expression($0, of: key) } }
    }
}

extension OptionType<SceneQuery> {
    static var search: Self {
        json(
            "object",
            limits: """
                "additionalProperties": false, "required": ["stac"], "properties": {"stac": {"type": \
                "string", "minLength": 1, "description": "A service (earth-search, …), the address of a STAC \
                API, or nodes for the scenes on the nodes"}, "also": {"type": ["array", "null"], "items": \
                {"type": "string", "minLength": 1}, "description": "Further services, which fill the passes \
                that those before lack"}, "collections": {"type": "array", "items": {"type": "string", \
                "minLength": 1}}, "datetime": {"type": ["string", "null"], "examples": ["2024-07", \
                "2024-07-01/2024-07-31"]}, "max_cloud": {"type": ["number", "null"], "minimum": 0, \
                "maximum": 100}, "limit": {"type": ["integer", "null"], "minimum": 1, "description": \
                "Maximum acquisitions per tile"}}
                """)
    }
}

extension OptionType<[String: Int]> {
    static var bandNumbers: Self {
        json(
            "object",
            limits: """
                "propertyNames": {"pattern": "^[a-z_][a-z0-9_]{0,39}$"}, "additionalProperties": {"type": \
                "integer", "minimum": 1, "maximum": 65535}
                """
        ).typed(.signedValue) { try ArgumentText.bands($0) }
    }
}

extension OptionType<[String: String]> {
    static func files(of key: String, like example: String, atMost count: Int) -> Self {
        json(
            "object",
            limits: """
                "maxProperties": \(count), "additionalProperties": {"type": "string", \
                "minLength": 1}
                """
        ).repeated { try ArgumentText.files($0, of: key, like: example) }
    }
}

extension OptionType<String> {
    /// A path, or GeoJSON as text or as it is.
    static var shapes: Self {
        json("string", "object").typed { $0 }.with { type in
            type.remark = "Or GeoJSON, also as text."
            type.decode = { try $0.decodeIfPresent(WrittenClip.self, forKey: $1)?.text }
        }
    }

    /// Typed, `32633` is a code of EPSG.
    static var coordinateSystem: Self {
        json("string").typed { text in
            (4...6).contains(text.count) && text.allSatisfy { $0.isASCII && $0.isNumber }
                ? "EPSG:" + text : text
        }.with { $0.remark = "A written request needs the EPSG: before a code." }
    }
}

extension OptionType<SelectionRule> {
    static var rules: Self {
        let rule = Statistic.all.map(\.name) + ["p[0-9][0-9]?"]
        let one = "(\(rule.joined(separator: "|")))"
        let schema = """
            "anyOf": [{"enum": [\(RequestSchema.quoted(SelectionRule.allCases.map(\.rawValue)))]}, {"type": \
            "string", "pattern": "^(max|min):[a-z0-9_-]+$"}, {"type": "string", "pattern": \
            "^\(one)(, ?\(one))*$"}]
            """
        return choice.with { $0.schema = { _ in schema } }
    }
}

extension OptionType<PeriodRule> {
    static func periods(joiningYears: Bool) -> Self {
        let words = PeriodRule.allCases.filter { joiningYears || !$0.joinsYears }.map(\.rawValue)
        let schema = """
            "anyOf": [{"enum": [\(RequestSchema.quoted(words)), null]}, {"type": "string", "pattern": \
            "^[1-9][0-9]{0,2}-days\(joiningYears ? "(-of-year)?" : "")$"}]
            """
        return choice.with {
            $0.schema = { _ in schema }
            if !joiningYears { $0.form = .choice(StepWord.self) }
        }
    }
}

/// Help offers only the periods that are spans of time. The others are refused later, with a remedy.
private struct StepWord: OptionChoice {
    static var words: [String] { PeriodRule.words.filter { !$0.hasSuffix("-of-year") } }
    let rawValue: String

    init?(rawValue: String) {
        guard PeriodRule(rawValue: rawValue) != nil else { return nil }
        self.rawValue = rawValue
    }
}

extension OptionType<MaskRule> {
    static var mask: Self {
        let schema = """
            "anyOf": [{"enum": ["auto", "none"]}, {"type": "array", "minItems": 1, "uniqueItems": true, \
            "items": {"type": "integer", "minimum": 0, "maximum": 65535}}, {"type": "string", "pattern": \
            "^[0-9]+(, *[0-9]+)*$"}]
            """
        return Self(schema: { _ in schema }).typed(.signedValue) { try MaskRule($0) }
    }
}

extension OptionType<ValueRange> {
    static var range: Self {
        json("array", limits: #""items": {"type": "number"}, "minItems": 2, "maxItems": 2"#)
            .with { type in
                type.form = .signedValue
                type.parse = { texts, option in
                    let ends = try ArgumentText.numbers(texts.last ?? "", option: option, form: "LO,HI")
                    return ValueRange(low: ends[0], high: ends[1])
                }
                type.check = { range, _ in try range.validate() }
            }
    }
}

extension OptionType<[Double]> {
    /// Written as a list, as one number, or as it is typed.
    static var nodata: Self {
        json("array", "number", "string", limits: #""items": {"type": "number"}"#)
            .repeated(isSigned: true) { try $0.flatMap(ArgumentText.nodata) }
            .refusing {
                $0.count <= BandFacts.maxNodata && $0.allSatisfy(\.isFinite)
                    ? nil : "takes up to \(BandFacts.maxNodata) finite numbers; for more, use `valid`"
            }.with { type in
                type.decode = { keys, key in
                    // What has neither of the short forms gets the error of a list.
                    if let number = try? keys.decode(Double.self, forKey: key) { return [number] }
                    if let text = try? keys.decode(String.self, forKey: key) {
                        return try ArgumentText.nodata(text)
                    }
                    return try keys.decodeIfPresent([Double].self, forKey: key)
                }
            }
    }
}
