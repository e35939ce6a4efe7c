/// Converts between plain text and the HTML of KML descriptions (OGC KML 2.3, `kml:description`).
package enum HTMLText {
    private static let blocks: Set<String> = [
        "br", "p", "div", "tr", "li", "table", "ul", "ol", "h1", "h2", "h3", "h4", "h5", "h6", "hr",
    ]

    /// Escapes text where needed, so that it displays unchanged as HTML.
    package static func html(_ text: String) -> String {
        if plain(text) == text { return text }
        return text.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
    }

    /// Returns the visible text of HTML. Text without tags keeps its line breaks.
    static func plain(_ html: String) -> String {
        guard html.utf8.contains(where: { $0 == UInt8(ascii: "<") || $0 == UInt8(ascii: "&") }) else {
            return html
        }
        var (text, hasTags): ([UInt8], Bool) = ([], false)
        var rest = Array(html.utf8)[...]
        while let byte = rest.first {
            if byte == UInt8(ascii: "&") {
                let (scalar, length) = MarkupEntity.first(in: rest)
                text.append(contentsOf: scalar.map { Array(String($0).utf8) } ?? [byte])
                rest = rest.dropFirst(scalar == nil ? 1 : length)
            } else if byte == UInt8(ascii: "<"), let tag = tag(rest) {
                if !hasTags { text = text.map { $0 == 0x0A ? 0x20 : $0 } }
                hasTags = true
                if blocks.contains(tag.name) { text.append(0x0A) }
                if tag.name == "td" || tag.name == "th" { text.append(0x20) }
                rest = rest[tag.end...]
                // The content of scripts and styles is not visible.
                if tag.name == "script" || tag.name == "style", !tag.isEnd {
                    rest =
                        rest[
                            (rest.firstRange(of: Array("</\(tag.name)".utf8))?.lowerBound ?? rest.endIndex)...
                        ]
                }
            } else {
                text.append(hasTags && byte == 0x0A ? 0x20 : byte)
                rest = rest.dropFirst()
            }
        }
        let result = String(decoding: text, as: UTF8.self)
        return hasTags ? collapsed(result) : result
    }

    /// Parses the HTML tag at the start of a text, or returns nil if there is none.
    private static func tag(_ text: ArraySlice<UInt8>) -> (name: String, isEnd: Bool, end: Int)? {
        var inside = text.dropFirst()
        let isEnd = inside.first == UInt8(ascii: "/")
        if isEnd { inside = inside.dropFirst() }
        guard let first = inside.first, (65...90).contains(first & 0xDF) || first == UInt8(ascii: "!"),
            let end = inside.firstIndex(of: UInt8(ascii: ">"))
        else { return nil }
        let name = inside.prefix { (65...90).contains($0 & 0xDF) || (48...57).contains($0) }
        return (String(decoding: name, as: UTF8.self).lowercased(), isEnd, end + 1)
    }

    /// Collapses runs of whitespace and removes empty lines.
    private static func collapsed(_ text: String) -> String {
        text.split(separator: "\n").map { line in
            line.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }.filter { !$0.isEmpty }.joined(separator: "\n")
    }
}
