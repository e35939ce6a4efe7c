/// Gives access to one element of an `XmlDocument`. Names are compared without their namespace prefix, which
/// many programs leave undeclared.
struct XmlElement {
    let document: XmlDocument
    /// The element's number in the document.
    let index: Int

    private var node: XmlDocument.Node { document.nodes[index] }
    private var nameBytes: ArraySlice<UInt8> { Self.withoutPrefix(bytes(node.tag).prefix { $0 != 0 }) }

    var name: String { String(decoding: nameBytes, as: UTF8.self) }

    func isNamed(_ name: String) -> Bool { nameBytes.elementsEqual(name.utf8) }

    var children: some Sequence<XmlElement> {
        let last = Int(node.next)
        return sequence(state: index + 1) { next -> XmlElement? in
            guard next < last else { return nil }
            defer { next = Int(document.nodes[next].next) }
            return XmlElement(document: document, index: next)
        }
    }

    /// Returns the first direct child with this name.
    subscript(_ name: String) -> XmlElement? { children.first { $0.isNamed(name) } }

    /// The element's text, trimmed, and without the text of its children.
    var text: String {
        let isSpace = { (byte: UInt8) in byte <= 0x20 }
        let trimmed = bytes(node.text).drop(while: isSpace)
        let end = trimmed.lastIndex { !isSpace($0) } ?? trimmed.startIndex - 1
        return String(decoding: trimmed[...end], as: UTF8.self)
    }

    /// The element's text, including the whitespace around it.
    var wholeText: String { String(decoding: bytes(node.text), as: UTF8.self) }

    func attribute(_ name: String) -> String? {
        var keysAndValues = bytes(node.tag).split(separator: 0, omittingEmptySubsequences: false).dropFirst()
        while let key = keysAndValues.popFirst(), let value = keysAndValues.popFirst() {
            if Self.withoutPrefix(key).elementsEqual(name.utf8) {
                return String(decoding: value, as: UTF8.self)
            }
        }
        return nil
    }

    private func bytes(_ range: Range<Int32>) -> ArraySlice<UInt8> {
        document.bytes[Int(range.lowerBound)..<Int(range.upperBound)]
    }

    private static func withoutPrefix(_ name: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        name.firstIndex(of: UInt8(ascii: ":")).map { name[($0 + 1)...] } ?? name
    }
}
