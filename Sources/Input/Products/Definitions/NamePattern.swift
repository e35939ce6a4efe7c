import Basics

/// Matches the names of files, items and collections against a pattern such as
/// `M[OY]D13??.A{yyyy}{ddd}.{tile}.*` (Profiles.md, Patterns). Case is ignored, and `_`, `-`, `.` and space
/// are equivalent.
///
/// Regular expressions are avoided, because a pattern in a user's product definition must not stall a node,
/// and searches match thousands of names.
package struct NamePattern: Hashable, Sendable {
    package enum Field: String, CaseIterable, Sendable {
        case yyyy, mm, dd, ddd, hh, mi, ss, tile, id, band
        /// A wildcard whose text is ignored.
        case rest = "*"

        fileprivate var digits: Int? {
            switch self {
            case .yyyy: 4
            case .ddd: 3
            case .mm, .dd, .hh, .mi, .ss: 2
            case .tile, .id, .band, .rest: nil
            }
        }
    }

    private enum Piece: Hashable {
        case oneOf([UInt8])
        case any
        case field(Field)
    }

    /// A matched name with the byte range of each field.
    package struct Match {
        let name: [UInt8]
        fileprivate(set) var captures: [(field: Field, range: Range<Int>)] = []

        package subscript(_ field: Field) -> String? {
            captures.first { $0.field == field }.map { String(decoding: name[$0.range], as: UTF8.self) }
        }

        /// The timestamp, such as `20240703T101559`, as far as the name has it, or nil without a year.
        package var stamp: String? {
            guard let year = self[.yyyy] else { return nil }
            let day =
                self[.ddd].map { Timestamp.calendar(year + $0) } ?? year + (self[.mm] ?? "01")
                + (self[.dd] ?? "01")
            return day.map { day in
                day + (self[.hh].map { "T\($0)\(self[.mi] ?? "00")\(self[.ss] ?? "00")" } ?? "")
            }
        }

        /// Returns the name without its band and wildcards, which all files of one scene share.
        package func identity(without band: Range<Int>?) -> String {
            let omitted =
                captures.filter { $0.field == .rest || $0.field == .band }.map(\.range) + [band ?? 0..<0]
            return NameWords.joined(
                name.indices.filter { offset in !omitted.contains { $0.contains(offset) } }.map { name[$0] })
        }
    }

    private var pieces: [Piece] = []
    private static let maxLength = 200
    private static let maxName = 512

    /// - Throws: `RequestError` for an unknown field and an open bracket.
    package init(_ text: String) throws {
        var rest = Array(text.utf8)[...]
        func inside(until end: Character) throws -> [UInt8] {
            guard let last = rest.firstIndex(where: { $0 == end.asciiValue }) else {
                throw RequestError("the pattern \(text.quoted) lacks \(end); add it")
            }
            defer { rest = rest[(last + 1)...] }
            return Array(rest[..<last])
        }
        guard rest.count <= Self.maxLength else {
            throw RequestError("a pattern is longer than \(Self.maxLength) bytes; shorten it with *")
        }
        while let byte = rest.popFirst() {
            switch Unicode.Scalar(byte) {
            case "*": pieces.append(.field(.rest))
            case "?": pieces.append(.any)
            case "#": pieces.append(.oneOf(Array("0123456789".utf8)))
            case "[": pieces.append(.oneOf(try inside(until: "]").map(Self.folded)))
            case "{":
                let name = String(decoding: try inside(until: "}"), as: UTF8.self)
                guard let field = Field(rawValue: name.lowercased()) else {
                    let known = Field.allCases.dropLast().map { "{\($0.rawValue)}" }.joined(separator: ", ")
                    throw RequestError(
                        "the pattern \(text.quoted) has the unknown field {\(name.onOneLine)}; use \(known)")
                }
                pieces.append(.field(field))
            default: pieces.append(.oneOf([Self.folded(byte)]))
            }
        }
    }

    /// Converts a letter to lower case, and a space, `-` or `.` to `_`.
    private static func folded(_ byte: UInt8) -> UInt8 {
        (65...90).contains(byte) ? byte + 32 : byte == 32 || byte == 45 || byte == 46 ? 95 : byte
    }

    /// Returns nil unless the whole name matches.
    func match(_ name: String) -> Match? {
        // Most names differ from a pattern's fixed beginning, which is tested without allocating memory.
        var rest = name.utf8.makeIterator()
        for piece in pieces {
            guard case .oneOf(let bytes) = piece else { break }
            guard let byte = rest.next(), bytes.contains(Self.folded(byte)) else { return nil }
        }
        guard name.utf8.count <= Self.maxName else { return nil }
        var found = Match(name: Array(name.utf8))
        var failed = Set<Int>()
        return matches(0, at: 0, &found, &failed) ? found : nil
    }

    /// - Parameter failed: memoises the pairs of piece and position from which matching failed.
    private func matches(_ piece: Int, at start: Int, _ found: inout Match, _ failed: inout Set<Int>) -> Bool
    {
        let name = found.name
        guard piece < pieces.count else { return start == name.count }
        switch pieces[piece] {
        case .any: return start < name.count && matches(piece + 1, at: start + 1, &found, &failed)
        case .oneOf(let bytes):
            return start < name.count && bytes.contains(Self.folded(name[start]))
                && matches(piece + 1, at: start + 1, &found, &failed)
        case .field(let field):
            guard failed.insert(piece * (Self.maxName + 1) + start).inserted else { return false }
            let candidateBytes = name[start...].prefix { byte in
                field.digits != nil ? (48...57).contains(byte) : field != .tile || NameWords.isLetter(byte)
            }
            let minCount = field.digits ?? (field == .tile || field == .band ? 1 : 0)
            for count in stride(
                from: minCount, through: min(candidateBytes.count, field.digits ?? .max), by: 1)
            where matches(piece + 1, at: start + count, &found, &failed) {
                found.captures.insert((field, start..<start + count), at: 0)
                return true
            }
            return false
        }
    }
}

extension [NamePattern] {
    /// Returns the match of the first pattern that fits.
    package func match(_ name: String) -> NamePattern.Match? {
        for pattern in self { if let found = pattern.match(name) { return found } }
        return nil
    }
}

extension Timestamp {
    /// Converts a year and day of year such as `2020218` to `20200805`. Returns nil for an invalid day.
    static func calendar(_ dayOfYear: some StringProtocol) -> String? {
        guard dayOfYear.utf8.count == 7, let day = Int(dayOfYear.suffix(3)), day > 0,
            let start = Timestamp.seconds("\(dayOfYear.prefix(4))0101")
        else { return nil }
        let date = Timestamp.day(start + Double(day - 1) * 86_400)
        return date.hasPrefix(dayOfYear.prefix(4)) ? date.filter { $0 != "-" } : nil
    }

}
