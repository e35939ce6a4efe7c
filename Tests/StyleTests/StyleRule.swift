import Foundation

/// One place where a file breaks the style, ready to print: `Sources/X.swift:12: what is wrong`.
struct Violation: Hashable, CustomStringConvertible {
    let path: String
    let line: Int
    let message: String

    var description: String { "\(path):\(line): \(message)" }
}

/// The style rules that can be checked from a file's text, such as length limits and banned words.
///
/// The checks use lines and braces instead of a parser. This works because comments and string literals are
/// blanked first (`SourceText`), and every declaration in formatted code begins a line.
enum StyleRule {
    static let lineLimit = 110
    static let functionLimit = 70
    static let fileLimit = 500
    static let testFileLimit = 700
    /// The most files in one dependency cycle. A reader has to understand all files of a cycle together.
    static let cycleLimit = 4

    /// Returns all violations in one file, sorted by line.
    static func violations(in source: SourceText, path: String) -> [Violation] {
        let isSource = path.hasPrefix("Sources/")
        let found =
            lengths(source, path: path)
            + longFunctions(source, path: path)
            + bannedText(source, path: path)
            + options(source, path: path)
            + bannedNames(source, path: path)
            + openSwitches(source, path: path)
            + oddWords(source, path: path)
            + (isSource ? undocumented(source, path: path) : [])
        return found.sorted { ($0.line, $0.message) < ($1.line, $1.message) }
    }

    private static func lengths(_ source: SourceText, path: String) -> [Violation] {
        let limit = path.hasPrefix("Tests/") ? testFileLimit : fileLimit
        var found: [Violation] = []
        if source.lines.count > limit {
            found.append(
                Violation(
                    path: path, line: limit + 1,
                    message: "the file has \(source.lines.count) lines, more than \(limit); split it by idea")
            )
        }
        for (index, line) in source.lines.enumerated()
        where line.utf8.count > lineLimit && line.count > lineLimit {
            found.append(
                Violation(
                    path: path, line: index + 1,
                    message: "the line has \(line.count) columns, more than \(lineLimit)"))
        }
        return found
    }

    private static func longFunctions(_ source: SourceText, path: String) -> [Violation] {
        source.functions().filter { $0.length > functionLimit }.map {
            Violation(
                path: path, line: $0.line,
                message: "\($0.name) has \($0.length) lines, more than \(functionLimit); it fits no screen")
        }
    }

    /// What the style forbids anywhere in code; comments are searched for unfinished work too.
    private static func bannedText(_ source: SourceText, path: String) -> [Violation] {
        var inCode = [
            ("fatal" + "Error(", "end with a thrown sentence, or with a precondition that prints the state")
        ]
        // Only this call prints its message in a release build, which the protocol's invariants need.
        if path.hasSuffix("/Cluster/Invariant.swift") { inCode = [] }
        // Tests may use it as an independent parser.
        if path.hasPrefix("Sources/") {
            inCode.append(("JSONSerialization", "use Json, JSONValue or Codable"))
        }
        let anywhere = [("TO" + "DO", "unfinished work"), ("FIX" + "ME", "unfinished work")]
        var found: [Violation] = []
        for index in source.lines.indices {
            for (word, why) in inCode where holds(source.code[index], word) {
                found.append(Violation(path: path, line: index + 1, message: "\(word) is banned: \(why)"))
            }
            if path.hasPrefix("Sources/"), source.code[index].includes("(self."),
                source.code[index].contains(") = (")
            {
                found.append(
                    Violation(path: path, line: index + 1, message: "assign one property in each statement"))
            }
            for (word, why) in anywhere where source.lines[index].includes(word) {
                found.append(Violation(path: path, line: index + 1, message: "\(word) is banned: \(why)"))
            }
        }
        for line in source.emptyCatches() {
            found.append(
                Violation(
                    path: path, line: line, message: "an empty catch swallows the error: say what happens"))
        }
        return found
    }

    /// The modules whose requests come from other sources besides the command line.
    private static let libraryModules = [
        "Language", "Compute/Render", "Output", "Jobs", "Support/Basics", "Support/Platform", "Input/Files",
        "Input/Projection", "Input/Formats", "Input/Products", "Input/Scenes", "Input/Catalogues",
        "Input/Vectors", "Input/Archives", "Node/NodeRuntime", "Node/NodeState", "Node/NodeDisk",
        "Node/NodeScenes", "Node/NodeWork", "Node/Transfers",
    ]

    /// Finds command-line flags in the messages of modules that must not mention them.
    private static func options(_ source: SourceText, path: String) -> [Violation] {
        guard libraryModules.contains(where: { path.hasPrefix("Sources/\($0)/") }) else { return [] }
        return source.lines.enumerated().compactMap { index, line in
            guard line.includes("--"), let match = line.firstMatch(of: /(?:^|[\s"(`])(--[a-z][a-z-]*)/) else {
                return nil
            }
            return Violation(
                path: path, line: index + 1,
                message: "\(match.1) is an option of the command line: name the field, as in `mask_buffer`")
        }
    }

    /// The folders that dispatch on events, messages, effects and statistics. A `default` there would
    /// silently drop new cases.
    private static let exhaustiveFolders = [
        "Protocol/Cluster", "Protocol/Wire", "Protocol/Simulator/Checkers", "Language/Plans",
        "Language/Requests/Statistics", "Language/Requests/Expressions", "Language/Requests/Request",
    ]

    /// These files switch over the arithmetic operations, most of which they treat alike.
    private static let arithmeticFiles = [
        "ExpressionTerm", "IndexFormula", "IndexOperation", "BandUses", "OutputCaptions",
    ]

    private static func openSwitches(_ source: SourceText, path: String) -> [Violation] {
        guard !arithmeticFiles.contains(where: { path.hasSuffix("/\($0).swift") }) else { return [] }
        guard exhaustiveFolders.contains(where: { path.hasPrefix("Sources/\($0)/") }) else { return [] }
        return source.openSwitches().map { line in
            Violation(
                path: path, line: line,
                message:
                    "this switch over an enumeration has a default: name every case, or new ones are lost")
        }
    }

    /// Whether `code` holds `word` and not just as the end of a longer one.
    private static func holds(_ code: String, _ word: String) -> Bool {
        code.includes(word)
            && code.ranges(of: word).contains { range in
                range.lowerBound == code.startIndex || !code[code.index(before: range.lowerBound)].isLetter
            }
    }

    /// Unusual phrases that are banned in comments, each with its plain replacement.
    private static let plainWords = [
        ("dea" + "r", "costly"), ("dea" + "rer", "costlier"), ("dea" + "rest", "costliest"),
        ("is none " + "of", "is not"), ("are none " + "of", "are not"),
        ("stands " + "in", "is in, or replaces"),
        ("stand " + "in", "are in, or replace"),
    ]

    private static func oddWords(_ source: SourceText, path: String) -> [Violation] {
        source.lines.indices.flatMap { index -> [Violation] in
            guard source.lines[index].includes("//"), let start = source.lines[index].firstRange(of: "//")
            else { return [] }
            let comment = " " + source.lines[index][start.upperBound...].lowercased() + " "
            return plainWords.compactMap { word, plain in
                guard comment.includes(" \(word) ") || comment.includes(" \(word),") else { return nil }
                return Violation(path: path, line: index + 1, message: "\"\(word)\": write \(plain)")
            }
        }
    }

    private static func bannedNames(_ source: SourceText, path: String) -> [Violation] {
        source.types().compactMap { type in
            guard let word = ["Manager", "Helper", "Util"].first(where: type.name.contains) else {
                return nil
            }
            return Violation(
                path: path, line: type.line,
                message: "\(type.name): \"\(word)\" says nothing; name the type after what it is or decides")
        }
    }

    private static func undocumented(_ source: SourceText, path: String) -> [Violation] {
        source.undocumentedPublicDeclarations().map {
            Violation(path: path, line: $0.line, message: "public \($0.name) has no /// comment")
        }
    }
}
