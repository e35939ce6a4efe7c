/// Corrects mistakes that are common in KML and GPX files but that expat rejects, such as a bare `&`, HTML
/// entities, control characters, malformed attributes and text outside the root element. It also removes
/// comments, processing instructions and the document type. Line numbers are preserved for error messages.
struct XmlRepair {
    private var rest: ArraySlice<UInt8>
    private var output: [UInt8] = []
    private var depth = 0

    static func repaired(_ text: [UInt8]) -> [UInt8] {
        var repair = XmlRepair(rest: text[...])
        while !repair.rest.isEmpty { repair.copyNext() }
        return repair.output
    }

    private mutating func copyNext() {
        if !skip("<") { return escape(take { $0 != "<" }) }
        if skip("![CDATA[") { return escape(take(until: "]]>"), hasEntities: false) }
        guard let ignored = takeIgnoredMarkup() else { return copyTag() }
        output += "<!--".utf8
        omit(ignored)
        output += "-->".utf8
    }

    private mutating func takeIgnoredMarkup() -> ArraySlice<UInt8>? {
        if skip("!--") { return take(until: "-->") }
        if skip("?") { return take(until: "?>") }
        guard skip("!") else { return nil }
        var brackets = 1
        return take { mark in
            defer { brackets += mark == "<" ? 1 : mark == ">" ? -1 : 0 }
            return brackets > 0
        }
    }

    private mutating func copyTag() {
        let isEnd = skip("/")
        depth += isEnd ? -1 : 1
        output += (isEnd ? "</" : "<").utf8
        output += takeName()
        var names: Set<[UInt8]> = []
        while let byte = rest.first, byte != UInt8(ascii: "<") {
            if skip(">") {
                output += ">".utf8
                return
            }
            if skip("/>") {
                depth -= 1
                output += "/>".utf8
                return
            }
            let name = skip("/") ? [] : takeName()
            omit(take { $0 <= " " || $0 == "=" })
            // Attributes that are repeated or have no quoted value are dropped.
            guard let quote = ["\"", "'"].first(where: { skip($0) }) else { continue }
            let value = take(until: quote)
            if name.first ?? 0 > 0x40, names.insert(name).inserted {
                output += [0x20] + name + "=\"".utf8
                escape(value)
                output += "\"".utf8
            } else {
                omit(value)
            }
        }
    }

    /// Replaces unusual characters with `_`. The names that the readers look for have none.
    private mutating func takeName() -> [UInt8] {
        take { $0 > " " && !"<>/=\"'".unicodeScalars.contains($0) }.map {
            (0x2D...0x3A).contains($0) || (0x61...0x7A).contains($0 | 0x20) ? $0 : UInt8(ascii: "_")
        }
    }

    private mutating func escape(_ text: ArraySlice<UInt8>, hasEntities: Bool = true) {
        guard depth > 0 else { return omit(text) }
        var text = text
        while let byte = text.first {
            var scalar = Unicode.Scalar(byte)
            var length = 1
            if hasEntities, scalar == "&", case (let entity?, let count) = MarkupEntity.first(in: text) {
                scalar = entity
                length = count
            } else if byte == 0xEF, text.starts(with: "\u{FFFE}".utf8) || text.starts(with: "\u{FFFF}".utf8) {
                scalar = " "
                length = 3
            }
            switch scalar.value {
            case 0...8, 11, 12, 14...31, 0xFFFE, 0xFFFF: output.append(0x20)  // XML forbids these.
            case _ where length > 1, 0x22, 0x26, 0x3C, 0x3E: output += "&#\(scalar.value);".utf8
            default: output.append(byte)
            }
            text = text.dropFirst(length)
        }
    }

    /// Keeps only the line breaks.
    private mutating func omit(_ text: ArraySlice<UInt8>) { output += text.filter { $0 == 0x0A } }

    private mutating func skip(_ mark: String) -> Bool {
        guard rest.starts(with: mark.utf8) else { return false }
        rest = rest.dropFirst(mark.utf8.count)
        return true
    }

    private mutating func take(while matches: (Unicode.Scalar) -> Bool) -> ArraySlice<UInt8> {
        let taken = rest.prefix { matches(Unicode.Scalar($0)) }
        rest = rest[taken.endIndex...]
        return taken
    }

    private mutating func take(until mark: String) -> ArraySlice<UInt8> {
        let end = rest.indices.first { rest[$0...].starts(with: mark.utf8) } ?? rest.endIndex
        defer { rest = rest[end...].dropFirst(mark.utf8.count) }
        return rest[..<end]
    }
}

/// Decodes XML and HTML character entities such as `&amp;`, `&#228;` and `&#xE4;`.
enum MarkupEntity {
    private static let named: [String: Unicode.Scalar] = [
        "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'", "nbsp": "\u{A0}", "deg": "°",
        "auml": "ä",
        "ouml": "ö", "uuml": "ü", "Auml": "Ä", "Ouml": "Ö", "Uuml": "Ü", "szlig": "ß", "eacute": "é",
        "egrave": "è", "agrave": "à", "ccedil": "ç", "ntilde": "ñ", "ndash": "–", "mdash": "—", "hellip": "…",
        "copy": "©", "sup2": "²", "euro": "€",
    ]

    /// The character for the entity at the beginning of a text, and the entity's length; nil for others.
    static func first(in text: ArraySlice<UInt8>) -> (Unicode.Scalar?, length: Int) {
        guard let end = text.prefix(12).firstIndex(of: UInt8(ascii: ";")) else { return (nil, 1) }
        let word = String(decoding: text[(text.startIndex + 1)..<end], as: UTF8.self)
        let length = end + 1 - text.startIndex
        guard word.hasPrefix("#") else { return (named[word], length) }
        let isHexadecimal = word.dropFirst().first.map { $0 == "x" || $0 == "X" } ?? false
        let code = UInt32(word.dropFirst(isHexadecimal ? 2 : 1), radix: isHexadecimal ? 16 : 10)
        return (code.flatMap { $0 == 0 ? nil : Unicode.Scalar($0) }, length)
    }
}
