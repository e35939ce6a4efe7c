import CExpat
import Foundation

/// An XML document that expat has parsed. Its elements are kept in flat arrays, because a workbook can have
/// millions. Expat never reads a document type definition, so no entity can refer to a file or expand.
final class XmlDocument {
    /// Locates the parts of an element in `bytes`.
    struct Node {
        /// This range holds the name and then each attribute's name and value, all terminated by zeros.
        let tag: Range<Int32>
        var text: Range<Int32> = 0..<0
        /// The index of the first node after this element's descendants.
        var next: Int32 = 0
    }

    private(set) var bytes: [UInt8] = []
    /// The elements in document order.
    private(set) var nodes: [Node] = []
    private var openElements: [(index: Int, text: [UInt8])] = []
    private var parser: XML_Parser?
    /// The hashes of all names of elements and attributes. Expat keeps about 100 bytes for each.
    private var nameHashes: Set<Int> = []
    private static let maxNames = 10_000

    /// - Parameter text: UTF-8, whatever encoding it declares.
    /// - Throws: `FeatureError` with the line of a mistake that `XmlRepair` cannot correct.
    init(_ text: [UInt8]) throws {
        do { try parse(text) } catch {
            let repaired = XmlRepair.repaired(text)
            // Escaping can make a text five times as long, and no memory is reserved for that.
            guard repaired.count <= text.count / 4 * 5 + (1 << 20) else { throw error }
            try parse(repaired)
        }
    }

    var root: XmlElement { XmlElement(document: self, index: 0) }

    private func parse(_ text: [UInt8]) throws {
        guard let count = Int32(exactly: text.count), let parser = XML_ParserCreate("UTF-8") else {
            throw FeatureError("it is too large")
        }
        defer { XML_ParserFree(parser) }
        self.parser = parser
        bytes = []
        nodes = []
        openElements = []
        nameHashes = []
        XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
        XML_SetStartDoctypeDeclHandler(parser) { data, _, _, _, _ in XML_StopParser(document(data).parser, 0)
        }
        XML_SetStartElementHandler(parser) { document($0).startElement($1!, attributes: $2!) }
        XML_SetEndElementHandler(parser) { data, _ in document(data).endElement() }
        XML_SetCharacterDataHandler(parser) {
            let target = document($0)
            target.openElements[target.openElements.count - 1].text += UnsafeRawBufferPointer(
                start: $1, count: Int($2))
        }
        if XML_Parse(parser, text, count, 1) == XML_STATUS_OK { return }
        let name = openElements.last.map { XmlElement(document: self, index: $0.index).name }
        let reason =
            switch (XML_GetErrorCode(parser), name) {
            case (XML_ERROR_TAG_MISMATCH, let name?): "</\(name)> is missing"
            case (XML_ERROR_NO_ELEMENTS, let name?), (XML_ERROR_UNCLOSED_TOKEN, let name?):
                "the file ends within <\(name)>; it may be incomplete"
            case (XML_ERROR_INVALID_TOKEN, _): "a tag is malformed; in text, write “<” as &lt;"
            case (XML_ERROR_ABORTED, _) where nameHashes.count > Self.maxNames:
                "it has over \(Self.maxNames) different names of elements and attributes"
            case (XML_ERROR_ABORTED, _): "elements are nested too deeply"
            case (let code, _): String(cString: XML_ErrorString(code))
            }
        throw FeatureError("line \(arbutus_xml_line_number(parser)): \(reason)")
    }

    private func startElement(_ name: UnsafePointer<CChar>, attributes: UnsafePointer<UnsafePointer<CChar>?>)
    {
        // The readers descend recursively.
        if openElements.count >= 256 || nameHashes.count > Self.maxNames { XML_StopParser(parser, 0) }
        let start = Int32(bytes.count)
        var next = Optional(name)
        var rest = attributes
        while let string = next {
            let text = UnsafeRawBufferPointer(start: string, count: strlen(string) + 1)
            bytes += text
            // The element's name is followed by the name and the value of each attribute.
            if rest == attributes || (rest - attributes) % 2 == 1 {
                nameHashes.insert(text.reduce(0) { $0 &* 131 &+ Int($1) })
            }
            next = rest.pointee
            rest += 1
        }
        openElements.append((nodes.count, []))
        nodes.append(Node(tag: start..<Int32(bytes.count)))
    }

    private func endElement() {
        let (index, text) = openElements.removeLast()
        nodes[index].text = Int32(bytes.count)..<Int32(bytes.count + text.count)
        nodes[index].next = Int32(nodes.count)
        bytes += text
    }
}

private func document(_ userData: UnsafeMutableRawPointer?) -> XmlDocument {
    Unmanaged.fromOpaque(userData!).takeUnretainedValue()
}
