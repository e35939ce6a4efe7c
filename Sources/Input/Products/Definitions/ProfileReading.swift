import Basics
import Requests
import Yams

// Parses a profile, the YAML definition of a data product's file names, bands and masks (Profiles.md explains
// each key). An unknown key is an error, because a misspelt one would silently change the results.

extension Product {
    /// - Throws: `RequestError` that names the key which cannot be used.
    public init(yaml text: String) throws { try self.init(ProfileValue(parsing: text), text: text) }

    /// Parses a profile that is compiled into the program.
    init(builtIn text: String) throws {
        try self.init(ProfileValue(builtIn: text), text: text)
        isBuiltIn = true
    }

    private init(_ profile: ProfileValue, text: String) throws {
        let root = try profile.keys(
            "name", "title", "source", "sensor", "files", "stack", "sample", "collections", "platforms",
            "words",
            "hints", "marks", "years", "pixels", "finest", "scale", "offset", "nodata", "unit", "range",
            "bands",
            "masks", "passes", "valid", "classes", "corrects", "divides", "reflectances", "class_names",
            "qualifiers", "own_masks", "signed_square", "date_in_folder")
        guard let name = try root["name"]?.text(),
            name.wholeMatch(of: compiled(/[a-z0-9][a-z0-9_-]{0,39}/)) != nil
        else {
            throw RequestError(
                "it needs a name of up to 40 characters (a-z, 0-9, _ and -), such as name: my-camera")
        }
        self.init(name: name, title: try root["title"]?.text().onOneLine ?? name)
        self.text = text
        func patterns(_ key: String) throws -> [NamePattern] {
            try root[key]?.texts().map(NamePattern.init) ?? []
        }
        (files, collections, platforms) = try (
            patterns("files"), patterns("collections"), patterns("platforms")
        )
        // These name patterns tell which product a bare band code such as `B4` belongs to.
        (words, hints, marks) = try (patterns("words"), patterns("hints"), patterns("marks"))
        sensor = try root["sensor"]?.choice(of: [.sentinel2, .landsat, .earthDaily, .plain]) ?? .plain
        sample = try root["sample"]?.choice(of: [
            .uint8, .int8, .uint16, .int16, .uint32, .int32, .uint64, .int64, .float32, .float64,
        ])
        stack = try root["stack"]?.texts().map(NameWords.init) ?? []
        if let span = try root["years"]?.range() { years = Int(span.lowerBound)...Int(span.upperBound) }
        // `pixels` lists the product's typical pixel sizes in metres, and `finest` is the smallest possible.
        pixels = try root["pixels"]?.list().map { try $0.number() } ?? []
        finest = try root["finest"]?.number() ?? 0
        masks = try root["masks"]?.list().map(Mask.init) ?? []
        passes = try root["passes"].map { try Passes($0, of: name) }
        divides = try root["divides"]?.bool() ?? false
        isSquared = try root["signed_square"]?.bool() ?? false
        isDatedByFolder = try root["date_in_folder"]?.bool() ?? false
        (reflectances, classes) = try (patterns("reflectances"), patterns("class_names"))
        qualifiers = Set(try root["qualifiers"]?.texts() ?? [])
        maskTools = try root["own_masks"]?.list().map(MaskTool.init) ?? []
        try bandDefaults.readNumbers(root)
        setBands(try root["bands"]?.members().map { try Band($0.key, $0.value, like: bandDefaults) } ?? [])
    }

    /// Assigning outside the initialiser runs the `didSet` of `bands`.
    private mutating func setBands(_ all: [Band]) { bands = all }
}

extension Product.Band {
    /// - Parameter usual: the defaults for all bands.
    fileprivate init(_ name: String, _ value: ProfileValue, like usual: Product.Band) throws {
        guard FormulaNames.isName(name), name != BandName.classification else {
            throw value.failure(
                "is not a valid name in expressions; use up to 40 characters "
                    + "(a-z, 0-9, _), with a letter first"
            )
        }
        self = usual
        self.name = name
        defer { facts.isReflectance = isReflectance }
        guard value.isMapping else {
            names = try ([name] + value.texts()).map(NameWords.init)
            return
        }
        _ = try value.keys(
            "names", "number", "scale", "offset", "nodata", "unit", "range", "fallback", "valid", "classes",
            "corrects")
        names = try ([name] + (value["names"]?.texts() ?? [])).map(NameWords.init)
        (number, fallback) = try (value["number"]?.integer(1...65_535), value["fallback"]?.text())
        try readNumbers(value)
    }

    fileprivate mutating func readNumbers(_ value: ProfileValue) throws {
        facts.scale = try value["scale"]?.number() ?? facts.scale
        guard facts.scale.map({ Float($0).isNormal }) ?? true else {
            throw value.failure("has a scale of 0; use 1")
        }
        facts.offset = try value["offset"]?.number() ?? facts.offset
        if facts.offset ?? 0 != 0 { facts.scale = facts.scale ?? 1 }
        if let list = value["nodata"] {
            guard list.list().count <= BandFacts.maxNodata else {
                throw list.failure("lists too many values; give a range with the key `valid` instead")
            }
            facts.nodata = try list.texts() == ["none"] ? [] : list.list().map { try $0.number() }
        }
        if let valid = try value["valid"]?.range() {
            facts.valid = ValueRange(low: valid.lowerBound, high: valid.upperBound)
        }
        facts.unit = try value["unit"]?.text().onOneLine ?? facts.unit
        facts.isClasses = try value["classes"]?.bool() ?? facts.isClasses
        corrects =
            try value["corrects"]?.list().map { try $0.choice(of: Product.Correctable.allCases) } ?? corrects
        range = try value["range"]?.range() ?? range
    }
}

extension Product.Mask {
    fileprivate init(_ value: ProfileValue) throws {
        _ = try value.keys("names", "title", "decoder", "flags", "otherwise", "id")
        guard let names = try value["names"]?.texts(), let first = names.first else {
            throw value.failure("needs the key `names`, which lists the names of its file or band")
        }
        let meanings = MaskCoding.Meaning.allCases
        let flags = try value["flags"]?.list().map { flag in
            guard let meaning = try flag.keys("is", "band", "bits", "values")["is"]?.choice(of: meanings)
            else {
                throw flag.failure("needs a meaning, such as \"is: cloud\"")
            }
            return MaskCoding.Flag(
                meaning, band: try flag["band"]?.integer(1...65_535),
                bits: try flag["bits"]?.list().map { try $0.integer(0...15) },
                values: try flag["values"]?.list().map { try $0.integer(MaskCoding.samples) })
        }
        let otherwise = try value["otherwise"]?.choice(of: meanings) ?? .clear
        let coding = flags.map { MaskCoding($0, otherwise: otherwise) }
        let decoder = value["decoder"]
        guard (coding == nil) != (decoder == nil), coding?.isValid ?? true, flags?.isEmpty != true else {
            throw value.failure("needs either a decoder, or 1 to \(MaskCoding.maxFlags) flags")
        }
        var shared: Product.Mask?
        if let decoder, case let id = try decoder.text().lowercased(), id != BandName.classification {
            let all = Product.sharedMasks.masks
            shared = all.first { $0.id?.lowercased() == id }
            guard shared != nil else {
                throw decoder.failure("must be one of " + all.compactMap(\.id).joined(separator: ", "))
            }
        }
        self.init(
            title: try value["title"]?.text().onOneLine ?? shared?.title ?? first.onOneLine,
            names: names.map(NameWords.init), id: try value["id"]?.text() ?? shared?.id,
            coding: coding ?? shared?.coding)
    }
}

extension MaskTool {
    fileprivate init(_ value: ProfileValue) throws {
        _ = try value.keys("kind", "title", "names", "classes", "threshold", "certain")
        try self.init(
            kind: value["kind"]?.choice(of: MaskKind.allCases) ?? .flags, title: value["title"]?.text() ?? "",
            names: value["names"]?.texts().map(NameWords.init) ?? [],
            classes: value["classes"]?.list().map { try $0.choice(of: MaskCoding.Meaning.allCases).sclClass }
                ?? [],
            threshold: value["threshold"]?.number() ?? 0,
            fullScale: value["certain"]?.members().map { (NameWords($0.key), try $0.value.number()) } ?? [])
    }
}

extension Product.Passes {
    fileprivate init(_ value: ProfileValue, of product: String) throws {
        _ = try value.keys("constellation", "minutes", "names_datatake", "cycle", "least_sun", "satellites")
        let minutes = try value["minutes"]?.integer(0...1440) ?? 0
        self.init(
            rule: PassRule(
                constellation: try value["constellation"]?.text() ?? product, seconds: Double(minutes) * 60))
        hasDatatakeInName = try value["names_datatake"]?.text() == "true"
        (cycle, minSunElevation) = try (
            value["cycle"]?.integer(1...366) ?? 0, value["least_sun"]?.number() ?? 0
        )
        slots = try (value["satellites"]?.list() ?? []).map { slot in
            _ = try slot.keys("name", "day", "from", "until", "optional")
            return Slot(
                satellite: try slot["name"]?.text() ?? "", day: try slot["day"]?.integer(0...366) ?? 0,
                from: try slot["from"]?.date() ?? 0, until: try slot["until"]?.date() ?? .infinity,
                isOptional: try slot["optional"]?.text() == "true")
        }
    }
}

/// A part of a profile, and the keys that lead to it.
private struct ProfileValue {
    let node: Node
    let path: String
    /// The values of a mapping by their keys. Yams would search all keys for each one.
    private let values: [String: Node]

    init(_ node: Node, at path: String) {
        self.node = node
        self.path = path
        let pairs = node.mapping?.compactMap { key, value in key.scalar.map { ($0.string, value) } }
        values = Dictionary(pairs ?? []) { $1 }
    }

    /// Profiles are untrusted, so anchors, which can expand exponentially, and deep nesting are rejected.
    init(parsing text: String) throws {
        let openings =
            text.utf8.count { "[{".utf8.contains($0) } + text.ranges(of: "- ").count
            + text.ranges(of: "? ").count
        guard text.utf8.count <= MosaicRequest.maxProfileBytes, openings <= 500 else {
            throw RequestError("it is too large; describe fewer bands")
        }
        guard !text.utf8.contains(UInt8(ascii: "&")) || !text.contains(compiled(/&[A-Za-z0-9_-]/)) else {
            throw RequestError("it has an anchor (&name), which is not supported; repeat the values instead")
        }
        do { self.init(try Yams.compose(yaml: text) ?? Node(""), at: "") } catch {
            let line = "\(error)".split(separator: "\n").first ?? ""
            throw RequestError(
                "it is not valid YAML (\(String(line.prefix(200)).onOneLine)); put patterns in quotes")
        }
    }

    /// Every process parses the built-in profiles, so this skips the guards, and the regular expressions with
    /// which Yams infers the types of scalars. A profile reads all scalars as text.
    init(builtIn text: String) throws {
        self.init(try Yams.compose(yaml: text, .basic, .default, .utf8) ?? Node(""), at: "")
    }

    var isMapping: Bool { node.mapping != nil }

    func failure(_ reason: String) -> RequestError {
        RequestError("\(path.isEmpty ? "it" : path.onOneLine) \(reason)")
    }

    subscript(_ key: String) -> ProfileValue? {
        values[key].map { ProfileValue($0, at: path.isEmpty ? key : "\(path).\(key)") }
    }

    func members() throws -> [(key: String, value: ProfileValue)] {
        guard let mapping = node.mapping else {
            throw failure("must have keys and values, such as name: value")
        }
        return try mapping.map { key, value in
            let name = try ProfileValue(key, at: path).text()
            return (name, ProfileValue(value, at: path.isEmpty ? name : "\(path).\(name)"))
        }
    }

    /// Returns this value after checking that it has only the allowed keys.
    func keys(_ allowed: String...) throws -> ProfileValue {
        guard let other = try members().first(where: { !allowed.contains($0.key) }) else { return self }
        let near = NameSuggestions.of(other.key, among: allowed).first.map { "did you mean \($0)?" }
        throw other.value.failure("is an unknown key; \(near ?? "use " + allowed.joined(separator: ", "))")
    }

    /// A single value is a list of one.
    func list() -> [ProfileValue] {
        guard let items = node.sequence else { return node.null == nil ? [self] : [] }
        return items.enumerated().map { ProfileValue($1, at: "\(path)[\($0)]") }
    }

    func text() throws -> String {
        guard let text = node.scalar?.string else {
            throw failure("must be a string; put a pattern in quotes")
        }
        return text
    }

    func texts() throws -> [String] { try list().map { try $0.text() } }

    func number() throws -> Double {
        guard let number = Double(try text()), abs(number) < 1e39 else { throw failure("must be a number") }
        return number
    }

    func bool() throws -> Bool {
        guard let bool = Bool(try text().lowercased()) else { throw failure("must be true or false") }
        return bool
    }

    func integer(_ range: ClosedRange<Int>) throws -> Int {
        guard let number = Int(try text()), range.contains(number) else {
            throw failure("must be an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func range() throws -> ClosedRange<Double> {
        let ends = try list().map { try $0.number() }
        guard ends.count == 2, ends[0] <= ends[1], ends.allSatisfy({ abs($0) < 1e15 }) else {
            throw failure("must be [lowest, highest]")
        }
        return ends[0]...ends[1]
    }

    func date() throws -> Double {
        guard let seconds = Timestamp.seconds(try text()) else {
            throw failure("must be a date, such as 2024-07-01")
        }
        return seconds
    }

    func choice<Choice: RawRepresentable<String>>(of all: [Choice]) throws -> Choice {
        let word = try text().lowercased()
        guard let found = all.first(where: { $0.rawValue.lowercased() == word }) else {
            throw failure("must be one of " + all.map(\.rawValue).joined(separator: ", "))
        }
        return found
    }
}
