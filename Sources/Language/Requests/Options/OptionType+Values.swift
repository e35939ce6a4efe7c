import Basics

// Defines the JSON Schemas and parsers of request options with structured values, such as formulas and
// ranges.

extension OptionType<[NamedExpression]> {
    static func expressions(of key: String) -> Self {
        json(
            "array",
            limits: """
                "items": {"type": "object", "additionalProperties": false, "required": ["name", "formula"], \
                "properties": {"name": {"type": "string", "pattern": \
                "^[a-z0-9_-]{1,\(OutputLayer.maximumNameLength)}$"}, "formula": {"type": "string", \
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
                "string", "minLength": 1, "description": "A service (earth-search, …), the URL of a STAC \
                API, or nodes for the scenes on the nodes"}, "also": {"type": ["array", "null"], "items": \
                {"type": "string", "minLength": 1}, "description": "Further services, which supply the \
                acquisitions missing from the earlier ones"}, \
                "collections": {"type": "array", "items": {"type": "string", \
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
        ).parsing(.signedValue) { try ArgumentText.bands($0) }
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
    /// A path, or GeoJSON as a string or an object.
    static var shapes: Self {
        json("string", "object").parsing { $0 }.with { type in
            type.remark = "The value can also be GeoJSON, as an object or a string."
            type.decode = { try $0.decodeIfPresent(ClipOptionValue.self, forKey: $1)?.text }
        }
    }

    /// A CRS. On the command line, a bare number such as `32633` is an EPSG code.
    static var coordinateSystem: Self {
        json("string").parsing { text in
            (4...6).contains(text.count) && text.allSatisfy { $0.isASCII && $0.isNumber }
                ? "EPSG:" + text : text
        }.with { $0.remark = "In a JSON or YAML request, an EPSG code needs its prefix, as in EPSG:32633." }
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
        return choice.with { $0.schema = { _ in schema } }.decodingText(pairedBy: ":")
    }
}

extension OptionType<PeriodRule> {
    static func periods(joiningYears: Bool) -> Self {
        let words = PeriodRule.allCases.filter { joiningYears || !$0.poolsYears }.map(\.rawValue)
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
        return Self(schema: { _ in schema }).parsing(.signedValue) { try MaskRule($0) }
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
    /// Accepts a list, one number, or a string in command-line syntax.
    static var nodata: Self {
        json("array", "number", "string", limits: #""items": {"type": "number"}"#)
            .repeated(isSigned: true) { try $0.flatMap(ArgumentText.nodata) }
            .validating {
                $0.count <= BandFacts.maxNodata && $0.allSatisfy(\.isFinite)
                    ? nil : "takes up to \(BandFacts.maxNodata) finite numbers; for more, use `valid`"
            }.with { type in
                type.decode = { keys, key in
                    // Any other value is reported as an invalid list.
                    if let number = try? keys.decode(Double.self, forKey: key) { return [number] }
                    if let text = try? keys.decode(String.self, forKey: key) {
                        return try ArgumentText.nodata(text)
                    }
                    return try keys.decodeIfPresent([Double].self, forKey: key)
                }
            }
    }
}

extension OptionType<ResamplingChoice> {
    static var methods: Self {
        let words = Resampling.allCases.map(\.rawValue)
        let one = "([^,=]+=)?(\(words.joined(separator: "|")))"
        let schema = """
            "anyOf": [{"enum": [\(RequestSchema.quoted(words))]}, {"type": "string", "pattern": \
            "^\(one)(, ?\(one))*$"}]
            """
        return Self(schema: { _ in schema }).repeated { try ResamplingChoice($0.joined(separator: ",")) }
            .decodingText()
    }
}
