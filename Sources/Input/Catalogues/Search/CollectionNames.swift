public import Basics
public import Foundation

/// Checks the names of STAC collections, and formats them for error messages.
public enum CollectionNames {
    /// Returns an error with suggestions if a wanted collection does not exist.
    public static func unknownCollectionError(about wanted: [String], among known: [String], at name: String)
        -> RequestError?
    {
        guard !known.isEmpty, let missing = wanted.first(where: { !known.contains($0) }) else { return nil }
        var suggestions = NameSuggestions.of(missing, among: known)
        let start = missing.lowercased().prefix { $0.isLetter }
        if suggestions.isEmpty {
            suggestions = Array(known.filter { $0.lowercased().hasPrefix(start) }.prefix(5))
        }
        let hint =
            suggestions.isEmpty
            ? "use one of " + shown(known) : "did you mean " + suggestions.joined(separator: " or ") + "?"
        return RequestError("\(name) has no collection \(RequestError.quoted(missing)); \(hint)")
    }

    /// Returns whether a response body is the collection of this name.
    public static func isNamed(_ name: String, _ bytes: Data) -> Bool {
        guard let json = try? Json(Array(bytes)) else { return false }
        return json["id"]?.string == name
    }

    /// Lists the first twelve names in sorted order, and counts the rest.
    public static func shown(_ names: [String]) -> String {
        let sorted = names.sorted().map { String($0.filter(\.isPrintableASCII)) }
        return sorted.prefix(12).joined(separator: ", ")
            + (sorted.count > 12 ? " and \(sorted.count - 12) more" : "")
    }
}

extension Character {
    /// Text from a server may contain terminal control sequences.
    fileprivate var isPrintableASCII: Bool { isASCII && unicodeScalars.allSatisfy(\.isPrintable) }
}
