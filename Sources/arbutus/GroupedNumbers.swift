import Foundation

/// Options whose value is several numbers, written as a list (`--bbox -123,49,-122,50`), as words
/// (`--corners -17 -179 -16 179`) or as pairs (`--corners 46.9,15.0 47.0,15.1`).
///
/// The parser takes one word for a value, and a word that begins with a minus for an option; so the words are
/// joined to a list before it sees them.
enum GroupedNumbers {
    /// How many numbers follow each option.
    static let counts = ["--bbox": 4, "--corners": 4, "--range": 2, "--at": 2]

    /// The arguments with `--corners 1 2 3 4` turned into `--corners 1,2,3,4`; everything else is left alone.
    static func joined(_ arguments: [String]) -> [String] {
        var result: [String] = []
        var rest = arguments[...]
        while let argument = rest.popFirst() {
            if argument == "--" { return result + [argument] + rest }
            let name = String(argument.prefix { $0 != "=" })
            guard let count = counts[name] else {
                result.append(argument)
                continue
            }
            let first = name == argument ? [] : [String(argument.dropFirst(name.count + 1))]
            guard let (numbers, words) = take(count, from: first + rest) else {
                result.append(argument)
                continue
            }
            result += [name, numbers.joined(separator: ",")]
            rest = rest.dropFirst(words - first.count)
        }
        return result
    }

    /// So many numbers from the first words, and how many words they were; nil when these hold other things,
    /// or do not end with the last number.
    private static func take(_ count: Int, from words: [String]) -> (numbers: [String], words: Int)? {
        // As many words as numbers: their commas are decimal ones.
        let own = words.prefix(count)
        let areNumbers = own.allSatisfy {
            $0.wholeMatch(of: /[-+]?[0-9]+(,[0-9]+)?/) != nil && !FileManager.default.fileExists(atPath: $0)
        }
        if own.count == count, areNumbers { return (own.map { $0.replacing(",", with: ".") }, count) }
        var numbers: [String] = []
        for (place, word) in words.enumerated() {
            var parts = word.split(separator: ",", omittingEmptySubsequences: false).map { part in
                String(part.filter { $0 != " " })
            }
            // `46.9, 15.0` as one reads it: the comma stays at its word.
            if parts.count > 1, parts.last == "" { parts.removeLast() }
            guard parts.allSatisfy({ Double($0) != nil }) else { return nil }
            numbers += parts
            if numbers.count >= count { return numbers.count == count ? (numbers, place + 1) : nil }
        }
        return nil
    }
}
