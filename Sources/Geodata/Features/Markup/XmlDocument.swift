/// The text of an XML document, and where in it each element stands.
///
/// Neither a document type nor what it declares is looked at, so that no entity refers to a file or grows.
final class XmlDocument: Sendable {
    /// An element's place in the text, and in the list of all.
    struct Place {
        /// The first byte of its name.
        var start: Int32
        /// The first byte behind its start tag.
        var inside: Int32
        /// The first byte of its end tag.
        var end: Int32
        /// The number of the first element behind this one and all that it holds.
        var next: Int32
    }

    let text: [UInt8]
    /// All elements in the order of the text.
    let places: [Place]

    /// - Parameter text: UTF-8.
    /// - Throws: `FeatureError` that names the line where it is not well-formed.
    init(_ text: [UInt8]) throws {
        guard text.count < Int(Int32.max) else { throw FeatureError("it is too large") }
        self.text = text
        places = try text.withUnsafeBufferPointer { text in
            var scanner = XmlScanner(text)
            try scanner.scan()
            return scanner.places
        }
    }

    /// The element that holds all others.
    var root: XmlElement { XmlElement(self, 0) }
}

/// Reads an XML text once from its first byte to its last.
private struct XmlScanner {
    private(set) var places: [XmlDocument.Place] = []
    private let text: UnsafeBufferPointer<UInt8>
    private var at = 0
    /// The numbers of the elements around the current byte.
    private var open: [Int] = []

    init(_ text: UnsafeBufferPointer<UInt8>) { self.text = text }

    mutating func scan() throws {
        while let tag = text[at...].firstIndex(of: UInt8(ascii: "<")) {
            at = tag
            if begins("<!--") {
                try skip(past: "-->", "a comment")
            } else if begins("<![CDATA[") {
                try skip(past: "]]>", "a CDATA section")
            } else if begins("<?") {
                try skip(past: "?>", "an instruction")
            } else if begins("<!") {
                try skipDocumentType()
            } else if begins("</") {
                try endElement()
            } else {
                try startElement()
            }
        }
        if let last = open.last {
            throw fault("the file ends within <\(name(last))>; it may be incomplete", text.count)
        }
        guard !places.isEmpty else { throw fault("there is no element", at) }
    }

    private func begins(_ mark: StaticString) -> Bool {
        let count = mark.utf8CodeUnitCount
        guard at + count <= text.count else { return false }
        return (0..<count).allSatisfy { text[at + $0] == mark.utf8Start[$0] }
    }

    private mutating func skip(past mark: StaticString, _ what: String) throws {
        let start = at
        while !begins(mark) {
            guard at < text.count else { throw fault("\(what) is not closed", start) }
            at += 1
        }
        at += mark.utf8CodeUnitCount
    }

    /// Skips `<!DOCTYPE …>` with all that is in its brackets.
    private mutating func skipDocumentType() throws {
        let start = at
        var depth = 0
        repeat {
            guard at < text.count else { throw fault("the document type is not closed", start) }
            if text[at] == UInt8(ascii: "<") { depth += 1 }
            if text[at] == UInt8(ascii: ">") { depth -= 1 }
            at += 1
        } while depth > 0
    }

    private mutating func startElement() throws {
        let start = at + 1
        guard start < text.count, text[start] > 0x40 else {
            throw fault("“<” does not start a tag; write &lt;", at)
        }
        guard open.count < 256 else { throw fault("elements are nested too deeply", at) }
        guard places.isEmpty || !open.isEmpty else { throw fault("there is a second root element", at) }
        var quote: UInt8?
        at = start
        while true {
            guard at < text.count else { throw fault("a tag is not closed", start) }
            let byte = text[at]
            at += 1
            if let mark = quote {
                if byte == mark { quote = nil }
            } else if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") {
                quote = byte
            } else if byte == UInt8(ascii: ">") {
                break
            } else if byte == UInt8(ascii: "<") {
                throw fault("a tag is not closed", start)
            }
        }
        let place = Int32(at)
        places.append(
            XmlDocument.Place(start: Int32(start), inside: place, end: place, next: Int32(places.count + 1)))
        if text[at - 2] != UInt8(ascii: "/") { open.append(places.count - 1) }
    }

    private mutating func endElement() throws {
        let start = at + 2
        guard let element = open.popLast() else { throw fault("an end tag has no start tag", at) }
        let name = name(element)
        let end = start + name.utf8.count
        guard end < text.count, text[start..<end].elementsEqual(name.utf8),
            let close = text[end...].firstIndex(where: { $0 > 0x20 }), text[close] == UInt8(ascii: ">")
        else { throw fault("</\(name)> is missing", at) }
        places[element].end = Int32(at)
        places[element].next = Int32(places.count)
        at = close + 1
    }

    /// An element's name with its prefix.
    private func name(_ element: Int) -> String {
        let rest = text[Int(places[element].start)...]
        return String(
            decoding: rest.prefix { $0 > 0x20 && $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: ">") },
            as: UTF8.self)
    }

    private func fault(_ reason: String, _ place: Int) -> FeatureError {
        FeatureError("line \(text.prefix(place).count(where: { $0 == 0x0A }) + 1): \(reason)")
    }
}
