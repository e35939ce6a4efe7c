import Foundation

/// The `Range` header of a request, resolved against the size of a file (RFC 9110, section 14.2).
enum ByteRanges: Equatable {
    /// The whole file is sent, because the header is absent or ignored.
    case whole
    /// First and last byte of each part, in the order in which they were asked for.
    case parts([ClosedRange<Int>])
    /// All requested ranges start past the end of the file.
    case unsatisfiable

    /// A request with more ranges gets the whole file: many small parts cost more than they save.
    static let maxParts = 16

    /// - Parameters:
    ///   - text: the value of the `Range` header.
    ///   - size: the file size in bytes.
    init(_ text: String?, of size: Int) {
        guard let text, let equals = text.firstIndex(of: "="), text[..<equals].lowercased() == "bytes" else {
            self = .whole
            return
        }
        let pieces = text[text.index(after: equals)...].split(separator: ",")
        let ranges = pieces.map { Self.range($0.trimmingCharacters(in: .whitespaces), of: size) }
        // One malformed range invalidates the whole header.
        guard !ranges.isEmpty, !ranges.contains(nil) else {
            self = .whole
            return
        }
        let parts = ranges.compactMap { $0 }.filter { !$0.isEmpty }.map { $0.lowerBound...$0.upperBound - 1 }
        guard !parts.isEmpty else {
            self = .unsatisfiable
            return
        }
        let savesBytes = parts.count == 1 || parts.reduce(0) { $0 + $1.count } < size
        self = savesBytes && parts.count <= Self.maxParts ? .parts(parts) : .whole
    }

    /// Parses `0-499`, `500-` or `-500`. The range is empty if outside the file, and nil if malformed.
    private static func range(_ text: String, of size: Int) -> Range<Int>? {
        let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard ends.count == 2, ends.allSatisfy({ $0.allSatisfy { $0.isASCII && $0.isNumber } }) else {
            return nil
        }
        // A number that overflows is past the end of any file.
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
