import Foundation

/// Normalises command-line options that take several numbers. Users may write them as a list (`--bbox
/// -123,49,-122,50`), separately (`--corners -17 -179 -16 179`) or in pairs (`--corners 46.9,15.0
/// 47.0,15.1`).
///
/// ArgumentParser accepts one argument per value and reads a leading minus as an option, so the numbers are
/// joined into a list before it sees them.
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
            guard let (numbers, usedCount) = readNumbers(count, from: first + rest) else {
                result.append(argument)
                continue
            }
            result += [name, numbers.joined(separator: ",")]
            rest = rest.dropFirst(usedCount - first.count)
        }
        return result
    }

    /// Reads `count` numbers from the leading arguments, and returns them with the number of arguments used.
    /// Returns nil if an argument is not numeric or has numbers left over.
    private static func readNumbers(_ count: Int, from words: [String]) -> (numbers: [String], used: Int)? {
        // If there is one argument per number, any commas are decimal separators.
        let leading = words.prefix(count)
        let areNumbers = leading.allSatisfy {
            $0.wholeMatch(of: /[-+]?[0-9]+(,[0-9]+)?/) != nil && !FileManager.default.fileExists(atPath: $0)
        }
        if leading.count == count, areNumbers { return (leading.map { $0.replacing(",", with: ".") }, count) }
        var numbers: [String] = []
        for (index, word) in words.enumerated() {
            var parts = word.split(separator: ",", omittingEmptySubsequences: false).map { part in
                String(part.filter { $0 != " " })
            }
            // In `46.9, 15.0` the first argument ends with a comma.
            if parts.count > 1, parts.last == "" { parts.removeLast() }
            guard parts.allSatisfy({ Double($0) != nil }) else { return nil }
            numbers += parts
            if numbers.count >= count { return numbers.count == count ? (numbers, index + 1) : nil }
        }
        return nil
    }
}
