public import Basics

// Encodes and decodes requests (JSON, YAML, jsonb). Missing keys take their defaults. Unknown keys are
// errors, because a misspelt key would silently change a mosaic.

extension MosaicRequest {
    /// - Throws: `RequestError` for an unknown key or choice, `DecodingError` for a value of another type.
    public init(from decoder: any Decoder) throws {
        let known = RequestOption.all.map { StringCodingKey(stringValue: $0.key) }
        try refuseUnknownKeys(decoder, allowed: known, of: "the request")
        let keys = try decoder.container(keyedBy: StringCodingKey.self)
        self.init()
        // With temporal resampling (`step`), the default compositing method is the median.
        if try keys.decodeIfPresent(String.self, forKey: StringCodingKey(stringValue: "step")) != nil {
            select = .median
        }
        for option in RequestOption.all { try option.decode(&self, keys) }
        if var query = search {
            query.datetime = query.datetime ?? datetime
            query.maxCloud = query.maxCloud ?? maxCloud
            search = query
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var keys = encoder.container(keyedBy: StringCodingKey.self)
        for option in RequestOption.all { try option.encode(self, &keys) }
    }
}

extension NamedExpression {
    enum CodingKeys: String, CodingKey, CaseIterable { case name, formula }

    /// - Throws: `RequestError` for an unknown key, `DecodingError` for a missing one.
    public init(from decoder: any Decoder) throws {
        try refuseUnknownKeys(decoder, allowed: CodingKeys.allCases, of: "an expression")
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        name = try keys.decode(String.self, forKey: .name)
        formula = try keys.decode(String.self, forKey: .formula)
    }
}

extension Area: Codable {
    /// Reads `[west, south, east, north]`, as GeoJSON writes a `bbox` (RFC 7946, section 5).
    public init(from decoder: any Decoder) throws {
        let numbers = try decoder.numbers(4) {
            "bbox has \($0) numbers; use four: [west, south, east, north]"
        }
        self.init(west: numbers[0], south: numbers[1], east: numbers[2], north: numbers[3])
    }

    public func encode(to encoder: any Encoder) throws {
        try [west, south, east, north].encode(to: encoder)
    }
}

extension ValueRange {
    /// Reads `[low, high]`.
    public init(from decoder: any Decoder) throws {
        let numbers = try decoder.numbers(2) { "range has \($0) numbers; use two: [low, high]" }
        self.init(low: numbers[0], high: numbers[1])
    }

    public func encode(to encoder: any Encoder) throws {
        try [low, high].encode(to: encoder)
    }
}

extension MaskRule {
    /// Reads `auto`, `none`, or SCL classes with commas between: `0,1,3`.
    ///
    /// - Throws: `RequestError` for anything else.
    public init(_ text: String) throws {
        switch text.lowercased() {
        case "auto": self = .automatic
        case "none": self = .none
        default:
            let parts = text.split(separator: ",", omittingEmptySubsequences: false)
            let classes = parts.compactMap { part in Int(part.filter { $0 != " " }) }
            guard classes.count == parts.count else {
                throw RequestError(
                    "invalid mask \(RequestError.quoted(text)): use auto, none, or SCL classes "
                        + "separated by commas, such as 3,8,9,10")
            }
            try Self.check(classes, areCustomValues: true)
            self = .classes(classes)
        }
    }

    /// Reads `"auto"`, `"none"`, `"0,1,3"` or `[0, 1, 3]`.
    public init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        do {
            self = .classes(try value.decode([Int].self))
        } catch is DecodingError {
            try self.init(value.decode(String.self))
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var value = encoder.singleValueContainer()
        switch self {
        case .automatic: try value.encode("auto")
        case .none: try value.encode("none")
        case .classes(let classes): try value.encode(classes)
        }
    }
}

extension Decoder {
    /// Decodes exactly `count` numbers. A longer list is rejected before it is decoded.
    fileprivate func numbers(_ count: Int, refusal: (Int) -> String) throws -> [Double] {
        if let given = try unkeyedContainer().count, given > count { throw RequestError(refusal(given)) }
        let numbers = try [Double](from: self)
        guard numbers.count == count else { throw RequestError(refusal(numbers.count)) }
        return numbers
    }
}
