import Mosaic
import Raster

/// A pattern for the names of files, items and collections, as profiles write it (Profiles.md, Patterns):
/// `M[OY]D13??.A{yyyy}{ddd}.{tile}.*`. Capitals do not count, and `_`, `-`, `.` and space are one mark.
///
/// It is no regular expression: a stranger's profile must not keep a node busy, and searches match thousands.
struct NamePattern: Hashable, Sendable {
    enum Field: String, CaseIterable, Sendable {
        case yyyy, mm, dd, ddd, hh, mi, ss, tile, id, band
        /// What does not matter.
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

    /// Where the fields lie in a name.
    struct Match {
        let name: [UInt8]
        fileprivate(set) var places: [(field: Field, range: Range<Int>)] = []

        subscript(_ field: Field) -> String? {
            places.first { $0.field == field }.map { String(decoding: name[$0.range], as: UTF8.self) }
        }

        /// `20240703T101559`, or as much of it as the name has; nil without a year.
        var stamp: String? {
            guard let year = self[.yyyy] else { return nil }
            let day =
                self[.ddd].map { Timestamp.calendar(year + $0) } ?? year + (self[.mm] ?? "01")
                + (self[.dd] ?? "01")
            return day.map { day in
                day + (self[.hh].map { "T\($0)\(self[.mi] ?? "00")\(self[.ss] ?? "00")" } ?? "")
            }
        }

        /// What the files of one scene have in common: the name without its band and what does not matter.
        func identity(without band: Range<Int>?) -> String {
            let gone = places.filter { $0.field == .rest || $0.field == .band }.map(\.range) + [band ?? 0..<0]
            return NameWords.joined(
                name.indices.filter { place in !gone.contains { $0.contains(place) } }.map { name[$0] })
        }
    }

    private var pieces: [Piece] = []
    private static let maxLength = 200
    private static let maxName = 512

    /// - Throws: `RequestError` for an unknown field and an open bracket.
    init(_ text: String) throws {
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

    private static func folded(_ byte: UInt8) -> UInt8 {
        (65...90).contains(byte) ? byte + 32 : byte == 32 || byte == 45 || byte == 46 ? 95 : byte
    }

    /// nil for a name that does not fit as a whole.
    func match(_ name: String) -> Match? {
        if case .oneOf(let bytes) = pieces.first, !bytes.contains(Self.folded(name.utf8.first ?? 0)) {
            return nil
        }
        guard name.utf8.count <= Self.maxName else { return nil }
        var (found, failed) = (Match(name: Array(name.utf8)), Set<Int>())
        return fit(0, at: 0, &found, &failed) ? found : nil
    }

    /// - Parameter failed: pieces and places from which the rest did not fit.
    private func fit(_ piece: Int, at start: Int, _ found: inout Match, _ failed: inout Set<Int>) -> Bool {
        let name = found.name
        guard piece < pieces.count else { return start == name.count }
        switch pieces[piece] {
        case .any: return start < name.count && fit(piece + 1, at: start + 1, &found, &failed)
        case .oneOf(let bytes):
            return start < name.count && bytes.contains(Self.folded(name[start]))
                && fit(piece + 1, at: start + 1, &found, &failed)
        case .field(let field):
            guard failed.insert(piece * (Self.maxName + 1) + start).inserted else { return false }
            let reach = name[start...].prefix { byte in
                field.digits != nil ? (48...57).contains(byte) : field != .tile || NameWords.isLetter(byte)
            }
            let least = field.digits ?? (field == .tile || field == .band ? 1 : 0)
            for count in stride(from: least, through: min(reach.count, field.digits ?? .max), by: 1)
            where fit(piece + 1, at: start + count, &found, &failed) {
                found.places.insert((field, start..<start + count), at: 0)
                return true
            }
            return false
        }
    }
}

extension [NamePattern] {
    /// That of the first pattern that fits.
    func match(_ name: String) -> NamePattern.Match? {
        for pattern in self { if let found = pattern.match(name) { return found } }
        return nil
    }
}

extension Timestamp {
    /// `20200805` of `2020218`, the 218th day of 2020; nil for a day that the year has not.
    static func calendar(_ dayOfYear: some StringProtocol) -> String? {
        guard dayOfYear.utf8.count == 7, let day = Int(dayOfYear.suffix(3)), day > 0,
            let start = Timestamp.seconds("\(dayOfYear.prefix(4))0101")
        else { return nil }
        let date = Timestamp.day(start + Double(day - 1) * 86_400)
        return date.hasPrefix(dayOfYear.prefix(4)) ? date.filter { $0 != "-" } : nil
    }

}
