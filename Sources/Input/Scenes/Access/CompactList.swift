import Foundation

/// A type that a `CompactList` can store. Its values typically differ from each other in only a few fields.
package protocol CompactElement: Codable, Equatable, Sendable {
    /// Passes each field that varies to the coder. All other fields are stored in a template, so a varying
    /// field that is not passed costs time and space, but is not lost.
    mutating func moveVaryingFields(_ coder: inout FieldCoder)
}

/// A list that is stored as a few templates and one row of bytes for each element. It is coded many times
/// faster than the JSON of its elements, and each element can be decoded alone.
package struct CompactList<Element: CompactElement>: Codable, Sendable {
    private var templates: [Element] = []
    private var templateNumbers: [Int] = []
    private var offsets: [Int] = []
    private var rows = Data()

    package init(_ elements: [Element]) {
        var coder = FieldCoder()
        // The search is limited to the templates that were used last, so that it takes linear time.
        var recent: [Int] = []
        for var element in elements {
            offsets.append(coder.written.count)
            element.moveVaryingFields(&coder)
            let number =
                recent.lastIndex { templates[$0] == element }.map { recent.remove(at: $0) } ?? templates.count
            if number == templates.count { templates.append(element) }
            recent.append(number)
            if recent.count > 32 { recent.removeFirst() }
            templateNumbers.append(number)
        }
        rows = Data(coder.written)
    }

    package var count: Int { min(offsets.count, templateNumbers.count) }

    /// Decodes all elements. Returns nil if the list is damaged.
    package func elements() -> [Element]? {
        let all = (0..<count).compactMap { element($0) }
        return all.count == count ? all : nil
    }

    /// Decodes an element, or only its first fields with another `move`. Returns nil if its row is damaged.
    package func element(
        _ index: Int, by move: (inout Element, inout FieldCoder) -> Void = { $0.moveVaryingFields(&$1) }
    ) -> Element? {
        guard templates.indices.contains(templateNumbers[index]), (0...rows.count).contains(offsets[index])
        else { return nil }
        return rows.withUnsafeBytes { bytes in
            var element = templates[templateNumbers[index]]
            var coder = FieldCoder(unread: bytes[offsets[index]...])
            move(&element, &coder)
            return coder.isDamaged ? nil : element
        }
    }
}

/// Moves fields from a value into a row and leaves blanks, or moves them back. One function of the value
/// serves both directions, so they cannot disagree.
package struct FieldCoder {
    /// The bytes left to decode, or nil while encoding.
    fileprivate var unread: Slice<UnsafeRawBufferPointer>?
    fileprivate var written: [UInt8] = []
    fileprivate var isDamaged = false

    package mutating func move(_ number: inout Int) {
        var bits = UInt(bitPattern: exchange(&number, with: 1))
        var shift = 0
        guard unread != nil else {
            repeat {
                written.append(UInt8(bits & 127) | (bits > 127 ? 128 : 0))
                bits >>= 7
            } while bits > 0
            return
        }
        bits = 0
        while let byte = take(1)?.first {
            bits |= UInt(byte & 127) << shift
            shift += 7
            if byte < 128 { break }
        }
        number = Int(bitPattern: bits)
    }

    package mutating func move(_ number: inout Double) {
        // Round numbers end in zero bytes. Swapping makes them leading zeros, which take no space.
        var bits = Int(truncatingIfNeeded: number.bitPattern.byteSwapped)
        move(&bits)
        number = unread == nil ? 0 : Double(bitPattern: UInt64(truncatingIfNeeded: bits).byteSwapped)
    }

    /// - Parameter blank: returns what the template keeps of the text.
    package mutating func move(_ text: inout String, leaving blank: (String) -> String = { _ in "" }) {
        var count = text.utf8.count
        move(&count)
        if unread == nil {
            text.withUTF8 { written.append(contentsOf: $0) }
            text = blank(text)
        } else if let bytes = take(count) {
            text = String(decoding: bytes, as: UTF8.self)
        }
    }

    // The template says whether an optional field is there.

    package mutating func move(_ number: inout Int?) { if number != nil { move(&number!) } }

    package mutating func move(_ number: inout Double?) { if number != nil { move(&number!) } }

    /// Moves seconds since 1970. A number that no date has marks the row as damaged.
    package mutating func move(time: inout Double?) {
        move(&time)
        if let time, !(abs(time) < 1e12) { isDamaged = true }
    }

    package mutating func move(_ text: inout String?) { if text != nil { move(&text!) } }

    package mutating func move(_ texts: inout [String]) { for index in texts.indices { move(&texts[index]) } }

    /// Moves a list of any length, and leaves an empty one. Each element must take at least one byte.
    package mutating func move<Element>(
        _ list: inout [Element], blank: Element, by moveItem: (inout Element, inout FieldCoder) -> Void
    ) {
        var count = list.count
        move(&count)
        if let unread {
            isDamaged = isDamaged || !(0...unread.count).contains(count)
            list = Array(repeating: blank, count: isDamaged ? 0 : count)
        }
        for index in list.indices { moveItem(&list[index], &self) }
        if unread == nil { list = [] }
    }

    package mutating func move(list numbers: inout [Int]) { move(&numbers, blank: 0) { $1.move(&$0) } }
    package mutating func move(list texts: inout [String]) { move(&texts, blank: "") { $1.move(&$0) } }

    private mutating func take(_ count: Int) -> UnsafeRawBufferPointer? {
        guard let rest = unread, (0...rest.count).contains(count) else {
            isDamaged = true
            return nil
        }
        unread = rest.dropFirst(count)
        return UnsafeRawBufferPointer(rebasing: rest.prefix(count))
    }
}
