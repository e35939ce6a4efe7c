// The written form of a request (JSON, YAML, jsonb). Missing keys take their defaults, unknown ones are
// errors: a misspelt key would otherwise change a mosaic in silence.

extension MosaicRequest {
    /// The keys of a written request; `RequestSchema` describes the same ones.
    public enum CodingKeys: String, CodingKey, CaseIterable {
        case title, indices, expressions, scenes, items, search, found, datetime
        case maxCloud = "max_cloud"
        case product, bands
        case area = "bbox"
        case clip, fields
        case fieldID = "field_id"
        case radius, pixels, keep
        case select, each, months
        case condition = "where"
        case step, fill, layers, like, mask
        case maskFile = "mask_file"
        case maskKind = "mask_kind"
        case maskBuffer = "mask_buffer"
        case offset, scale
        case clamp, resampling, averaging, crs, resolution, colormap, range, png, overlay, provenance
        case onError = "on_error"
        case sheets, sheet
    }

    /// - Throws: `RequestError` for an unknown key or choice, `DecodingError` for a value of another type.
    public init(from decoder: any Decoder) throws {
        try refuseUnknownKeys(decoder, allowed: CodingKeys.allCases, of: "the request")
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        self.init()
        title = try keys.decodeIfPresent(String.self, forKey: .title)
        indices = try keys.decodeIfPresent([String].self, forKey: .indices) ?? indices
        expressions = try keys.decodeIfPresent([NamedExpression].self, forKey: .expressions) ?? expressions
        scenes = try keys.decodeIfPresent([String].self, forKey: .scenes) ?? scenes
        search = try keys.decodeIfPresent(SceneQuery.self, forKey: .search)
        found = try keys.decodeIfPresent([FoundScene].self, forKey: .found)
        datetime = try keys.decodeIfPresent(DateRange.self, forKey: .datetime)
        maxCloud = try keys.decodeIfPresent(Double.self, forKey: .maxCloud)
        if var query = search {
            query.datetime = query.datetime ?? datetime
            query.maxCloud = query.maxCloud ?? maxCloud
            search = query
        }
        product = try keys.decodeIfPresent(String.self, forKey: .product)
        bands = try keys.decodeIfPresent([String: Int].self, forKey: .bands) ?? bands
        area = try keys.decodeIfPresent(Area.self, forKey: .area)
        clip = try keys.decodeIfPresent(WrittenClip.self, forKey: .clip)?.text
        fields = try keys.decodeIfPresent(String.self, forKey: .fields)
        fieldID = try keys.decodeIfPresent(String.self, forKey: .fieldID)
        items = try keys.decodeIfPresent([String].self, forKey: .items).flatMap { $0.isEmpty ? nil : $0 }
        radius = try keys.decodeIfPresent(Double.self, forKey: .radius)
        pixels = try keys.decodeIfPresent(Bool.self, forKey: .pixels) == true ? true : nil
        keep = try keys.decodeIfPresent([String].self, forKey: .keep).flatMap { $0.isEmpty ? nil : $0 }
        months = try keys.decodeIfPresent(MonthSet.self, forKey: .months)
        condition = try keys.decodeIfPresent(String.self, forKey: .condition)
        step = try keys.choice(.step)
        fill = try keys.decodeIfPresent(FillRule.self, forKey: .fill)
        layers = try keys.decodeIfPresent([String: String].self, forKey: .layers)
        like = try keys.decodeIfPresent(String.self, forKey: .like)
        select = try keys.choice(.select) ?? (step == nil ? select : .median)
        each = try keys.choice(.each)
        mask = try keys.decodeIfPresent(MaskRule.self, forKey: .mask) ?? mask
        maskFile = try keys.decodeIfPresent(String.self, forKey: .maskFile)
        maskKind = try keys.choice(.maskKind)
        maskBuffer = try keys.decodeIfPresent(Double.self, forKey: .maskBuffer) ?? maskBuffer
        offset = try keys.decodeIfPresent(Double.self, forKey: .offset)
        scale = try keys.decodeIfPresent(Double.self, forKey: .scale)
        clamp = try keys.choice(.clamp) ?? clamp
        resampling = try keys.choice(.resampling) ?? resampling
        averaging = try keys.choice(.averaging)
        crs = try keys.decodeIfPresent(String.self, forKey: .crs)
        resolution = try keys.decodeIfPresent(Double.self, forKey: .resolution)
        colormap = try keys.choice(.colormap)
        range = try keys.decodeIfPresent(ValueRange.self, forKey: .range)
        png = try keys.decodeIfPresent(Bool.self, forKey: .png) ?? png
        overlay = try keys.decodeIfPresent(Bool.self, forKey: .overlay) ?? overlay
        provenance = try keys.decodeIfPresent(Bool.self, forKey: .provenance) ?? provenance
        onError = try keys.choice(.onError) ?? onError
        sheets = try keys.decodeIfPresent(Int.self, forKey: .sheets)
        sheet = try keys.decodeIfPresent(SheetPart.self, forKey: .sheet)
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

extension Area {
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
            try Self.check(classes, areNumbers: true)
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
    /// A list of so many numbers. A long one is refused unread.
    fileprivate func numbers(_ count: Int, refusal: (Int) -> String) throws -> [Double] {
        if let given = try unkeyedContainer().count, given > count { throw RequestError(refusal(given)) }
        let numbers = try [Double](from: self)
        guard numbers.count == count else { throw RequestError(refusal(numbers.count)) }
        return numbers
    }
}

extension KeyedDecodingContainer {
    /// One of the words of an enumeration; nil when the key is absent.
    fileprivate func choice<Choice>(_ key: Key) throws -> Choice?
    where Choice: RawRepresentable<String> & CaseIterable {
        guard let word = try decodeIfPresent(String.self, forKey: key) else { return nil }
        guard let choice = Choice(word: word) else {
            let words =
                Choice.self == SelectionRule.self ? SelectionRule.words : Choice.allCases.map(\.rawValue)
            throw RequestError(
                "invalid value \(RequestError.quoted(word)) for \(key.stringValue): use one of "
                    + words.joined(separator: ", "))
        }
        return choice
    }
}

extension RawRepresentable<String> {
    /// The choice that a person wrote, in whatever case: `First`, `LEAST-CLOUD`. A `day` is a `date`.
    public init?(word: String) {
        self.init(rawValue: word.lowercased() == "day" ? "date" : word.lowercased())
    }
}
