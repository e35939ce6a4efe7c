import Foundation

/// What a request's `Range` asks of a file (RFC 9110, section 14.2).
enum ByteRanges: Equatable {
    /// All of it: there is no `Range`, or none that counts.
    case whole
    /// First and last byte of each part, in the order in which they were asked for.
    case parts([ClosedRange<Int>])
    /// Nothing of what is asked for exists.
    case beyond

    /// More are answered with the whole file: many small parts cost more than they save.
    static let maxParts = 16

    /// - Parameters:
    ///   - text: the field's value.
    ///   - size: of the file.
    init(_ text: String?, of size: Int) {
        guard let text, let equals = text.firstIndex(of: "="), text[..<equals].lowercased() == "bytes" else {
            self = .whole
            return
        }
        let pieces = text[text.index(after: equals)...].split(separator: ",")
        let ranges = pieces.map { Self.range($0.trimmingCharacters(in: .whitespaces), of: size) }
        // One that is malformed spoils them all.
        guard !ranges.isEmpty, !ranges.contains(nil) else {
            self = .whole
            return
        }
        let parts = ranges.compactMap { $0 }.filter { !$0.isEmpty }.map { $0.lowerBound...$0.upperBound - 1 }
        guard !parts.isEmpty else {
            self = .beyond
            return
        }
        let isThrifty = parts.count == 1 || parts.reduce(0) { $0 + $1.count } < size
        self = isThrifty && parts.count <= Self.maxParts ? .parts(parts) : .whole
    }

    /// `0-499`, `500-` or `-500`; empty where the file has nothing of it, nil when it is none.
    private static func range(_ text: String, of size: Int) -> Range<Int>? {
        let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard ends.count == 2, ends.allSatisfy({ $0.allSatisfy { $0.isASCII && $0.isNumber } }) else {
            return nil
        }
        // A number beyond all files is beyond this one, too.
        let numbers = ends.map { $0.isEmpty ? nil : Int($0) ?? .max }
        switch (numbers[0], numbers[1]) {
        case (let first?, let last?):
            guard first <= last else { return nil }
            return min(first, size)..<min(last, size - 1) + 1
        case (let first?, nil): return min(first, size)..<size
        case (nil, let count?): return max(0, size - count)..<size
        case (nil, nil): return nil
        }
    }
}
