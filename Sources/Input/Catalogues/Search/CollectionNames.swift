public import Foundation
public import Mosaic
import Raster

/// The names of collections, for people.
public enum CollectionNames {
    /// Why a search in collections that are not all there finds nothing; nil when they are there.
    public static func complaint(about wanted: [String], among known: [String], at name: String)
        -> RequestError?
    {
        guard !known.isEmpty, let missing = wanted.first(where: { !known.contains($0) }) else { return nil }
        var near = NearNames.of(missing, among: known)
        let start = missing.lowercased().prefix { $0.isLetter }
        if near.isEmpty { near = Array(known.filter { $0.lowercased().hasPrefix(start) }.prefix(5)) }
        let hint =
            near.isEmpty
            ? "use one of " + shown(known) : "did you mean " + near.joined(separator: " or ") + "?"
        return RequestError("\(name) has no collection \(RequestError.quoted(missing)); \(hint)")
    }

    /// Whether an answer is the collection of this name.
    public static func isNamed(_ name: String, _ bytes: Data) -> Bool {
        guard let json = try? Json(Array(bytes)) else { return false }
        return json["id"]?.string == name
    }

    /// Some of many names.
    public static func shown(_ names: [String]) -> String {
        let sorted = names.sorted().map { String($0.filter(\.isPrintableASCII)) }
        return sorted.prefix(12).joined(separator: ", ")
            + (sorted.count > 12 ? " and \(sorted.count - 12) more" : "")
    }
}

extension Character {
    /// A server's text may steer a terminal.
    fileprivate var isPrintableASCII: Bool { isASCII && unicodeScalars.allSatisfy(\.isPrintable) }
}
