/// An element of an XML document. Names count without the prefix of their namespace, which many programs
/// leave undeclared.
struct XmlElement {
    private let document: XmlDocument
    /// The element's number in the document.
    private let index: Int

    init(_ document: XmlDocument, _ index: Int) { (self.document, self.index) = (document, index) }

    private var place: XmlDocument.Place { document.places[index] }
    private var nameBytes: ArraySlice<UInt8> {
        let tag = document.text[Int(place.start)..<Int(place.inside)]
        let whole = tag.prefix { $0 > 0x20 && $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: ">") }
        return whole.firstIndex(of: UInt8(ascii: ":")).map { whole[($0 + 1)...] } ?? whole
    }

    var name: String { String(decoding: nameBytes, as: UTF8.self) }

    func isNamed(_ name: String) -> Bool { nameBytes.elementsEqual(name.utf8) }

    /// The elements directly in this one.
    var children: some Sequence<XmlElement> {
        let last = Int(place.next)
        return sequence(state: index + 1) { next -> XmlElement? in
            guard next < last else { return nil }
            defer { next = Int(document.places[next].next) }
            return XmlElement(document, next)
        }
    }

    /// The first element of this name directly in this one.
    subscript(_ name: String) -> XmlElement? { children.first { $0.isNamed(name) } }

    /// Its text without that of elements in it, and without spaces around it.
    var text: String {
        let isSpace = { (byte: UInt8) in byte <= 0x20 }
        let trimmed = bytes.drop(while: isSpace)
        let end = trimmed.lastIndex { !isSpace($0) } ?? trimmed.startIndex - 1
        return String(decoding: trimmed[...end], as: UTF8.self)
    }

    /// The same with the spaces.
    var wholeText: String { String(decoding: bytes, as: UTF8.self) }

    private var bytes: [UInt8] {
        var text: [UInt8] = []
        var start = Int(place.inside)
        for child in children {
            Self.append(document.text[start..<(Int(child.place.start) - 1)], to: &text)
            start = child.behind
        }
        Self.append(document.text[start..<Int(place.end)], to: &text)
        return text
    }

    /// The first byte behind its end tag, or behind `<name/>`.
    private var behind: Int {
        let text = document.text
        if text[Int(place.inside) - 2] == UInt8(ascii: "/") { return Int(place.inside) }
        return (text[Int(place.end)...].firstIndex(of: UInt8(ascii: ">")) ?? text.count - 1) + 1
    }

    /// An attribute's value.
    func attribute(_ name: String) -> String? {
        var tag = document.text[Int(place.start)..<Int(place.inside)].drop { $0 > 0x20 }
        while let equals = tag.firstIndex(of: UInt8(ascii: "=")) {
            let isSpace = { (byte: UInt8) in byte <= 0x20 }
            let key = tag[..<equals].drop(while: isSpace).prefix { $0 > 0x20 }
            let value = tag[(equals + 1)...].drop(while: isSpace)
            guard let quote = value.first, let end = value.dropFirst().firstIndex(of: quote) else {
                return nil
            }
            let local = key.firstIndex(of: UInt8(ascii: ":")).map { key[($0 + 1)...] } ?? key
            if local.elementsEqual(name.utf8) {
                var text: [UInt8] = []
                Self.append(value[(value.startIndex + 1)..<end], to: &text)
                return String(decoding: text, as: UTF8.self)
            }
            tag = tag[(end + 1)...]
        }
        return nil
    }

    /// Appends character data as it is meant: entities resolved, comments left out, `\n` ends each line.
    private static func append(_ data: ArraySlice<UInt8>, to text: inout [UInt8]) {
        var rest = data
        while let byte = rest.first {
            switch byte {
            case UInt8(ascii: "<"):
                // Nothing but comments, instructions and CDATA is left here.
                let isData = rest.starts(with: "<![CDATA[".utf8)
                let close = isData ? "]]>" : rest.starts(with: "<?".utf8) ? "?>" : "-->"
                let end = rest.firstRange(of: Array(close.utf8)) ?? rest.endIndex..<rest.endIndex
                if isData { text.append(contentsOf: rest[(rest.startIndex + 9)..<end.lowerBound]) }
                rest = rest[end.upperBound...]
            case UInt8(ascii: "&"):
                let (scalar, length) = MarkupEntity.first(in: rest)
                if let scalar { text.append(contentsOf: String(scalar).utf8) } else { text.append(byte) }
                rest = rest.dropFirst(scalar == nil ? 1 : length)
            case 0x0D:
                text.append(0x0A)
                rest = rest.dropFirst(rest.dropFirst().first == 0x0A ? 2 : 1)
            default:
                let end = rest.firstIndex { $0 == 0x3C || $0 == 0x26 || $0 == 0x0D } ?? rest.endIndex
                text.append(contentsOf: rest[..<end])
                rest = rest[end...]
            }
        }
    }
}

/// `&amp;`, `&#228;`, `&#xE4;` and the like.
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
