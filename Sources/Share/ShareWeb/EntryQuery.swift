import Basics
import Entries
import Foundation
import HTTPTypes
import ShareNode
import Web

/// The filter and paging parameters of a request that lists or exports map entries.
struct EntryQuery {
    var filter = EntryFilter()
    var limit = 500
    var start = 0

    /// The maximum number of entries per response.
    static let maxEntries = 10_000
    /// The maximum length of a creator's name, which is that of the legacy table `overlays`.
    static let creatorLimit = 25

    /// Parses a form-encoded query string, in which plus signs are spaces.
    static func fields(_ query: String?) -> [String: String] {
        let pairs = (query ?? "").split(separator: "&").map { pair -> (String, String) in
            let parts = pair.replacing("+", with: " ").split(separator: "=", maxSplits: 1).map {
                String($0).removingPercentEncoding ?? String($0)
            }
            return (parts.first ?? "", parts.count > 1 ? parts[1] : "")
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// - Throws: `Problem` that names the parameter and shows what it takes.
    init(_ fields: [String: String]) throws {
        for (key, text) in fields.sorted(by: { $0.key < $1.key }) where !text.isEmpty {
            switch key {
            case "bbox": filter.area = try Self.area(text)
            case "datetime":
                do { filter.period = try DateRange(text) } catch { throw Problem(.badRequest, "\(error)") }
            case "kind":
                guard let kind = Entry.Kind(rawValue: text) else {
                    let known = Entry.Kind.allCases.map(\.rawValue).joined(separator: ", ")
                    throw Problem(.badRequest, "unknown kind \(text.prefix(40)); use one of \(known)")
                }
                filter.kind = kind
            case "creator": filter.creator = text
            case "shared":
                guard let flag = Bool(text) else {
                    throw Problem(
                        .badRequest, "invalid value \(text.prefix(40)) for shared; use true or false")
                }
                filter.isShared = flag
            case "q": filter.text = text
            case "limit": limit = min(try Self.number(key, text, from: 1), Self.maxEntries)
            case "offset": start = try Self.number(key, text, from: 0)
            default: break
            }
        }
    }

    private static func number(_ key: String, _ text: String, from least: Int) throws -> Int {
        guard let number = Int(text), number >= least else {
            throw Problem(
                .badRequest,
                "invalid value \(text.prefix(40)) for \(key); use an integer of at least \(least)")
        }
        return number
    }

    private static func area(_ text: String) throws -> Area {
        let numbers = text.split(separator: ",", omittingEmptySubsequences: false).map { Double($0) }
        let known = numbers.compactMap { $0 }
        guard numbers.count == 4, known.count == 4, known.allSatisfy(\.isFinite), known[1] <= known[3] else {
            throw Problem(
                .badRequest, "invalid value \(text.prefix(80)) for bbox; use west,south,east,north")
        }
        return Area(west: known[0], south: known[1], east: known[2], north: known[3])
    }
}
