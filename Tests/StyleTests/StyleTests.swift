import Foundation
import TestSupport
import Testing

/// Checks all Swift files against the style rules (Sources/README.md, Style), and tests that each rule can
/// fail.
struct StyleTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    /// Returns the paths of all hand-written Swift files, relative to the repository.
    static func files() throws -> [String] {
        var found: [String] = []
        for top in ["Sources", "Tests"] {
            let folder = root.appending(path: top)
            let walk = try unwrap(FileManager.default.enumerator(atPath: folder.path))
            for case let path as String in walk
            where path.hasSuffix(".swift") && !path.hasSuffix(".pb.swift") {
                found.append("\(top)/\(path)")
            }
        }
        return found.sorted()
    }

    /// The files by their paths. They are parsed once for all tests.
    private static let parsed = Result {
        var texts: [String: SourceText] = [:]
        for path in try files() {
            texts[path] = SourceText(try String(contentsOf: root.appending(path: path), encoding: .utf8))
        }
        return texts
    }

    @Test func theSourcesKeepTheStyle() throws {
        let files = try Self.parsed.get().sorted { $0.key < $1.key }
        #expect(files.count > 10, "the sources are not where this test looks: \(Self.root.path)")
        let violations = files.flatMap { StyleRule.violations(in: $1, path: $0) }
        let list = violations.map(\.description).joined(separator: "\n")
        if !violations.isEmpty { Issue.record("\(violations.count) places break the style:\n\(list)") }
    }

    /// Returns the parsed files below `Sources` by their paths.
    static func sources() throws -> [String: SourceText] {
        try parsed.get().filter { $0.key.hasPrefix("Sources/") }
    }

    @Test func modulesAreSmallAndTheirFoldersDependOneWay() throws {
        let files = try Self.sources().filter { !$0.key.hasPrefix("Sources/Protocol/") }
        let lines = Dictionary(files.map { (FileCycles.module($0), $1.lines.count) }, uniquingKeysWith: +)
        expectEqual(lines.filter { $0.value > 11_000 }, [:])
        let cycles = FileCycles(files).amongFolders()
        expectEqual(cycles, [])
    }

    @Test func theWebServerAndTheDataShareDoNotImportTheRenderer() throws {
        let users = try Self.sources().filter { $0.value.lines.contains { $0.hasSuffix("import Render") } }
        expectEqual(
            Set(users.keys.map(FileCycles.module)),
            [
                "Engine", "NodeRuntime", "NodeWork", "Previews", "arbutus",
            ])
    }

    @Test func cyclesOfFoldersAreFound() {
        var texts = [
            "Sources/G/A/Low/One.swift": "struct One {}",
            "Sources/G/A/Two.swift": "struct Two { let one: One }",
        ]
        expectEqual(FileCycles(texts.mapValues { SourceText($0) }).amongFolders(), [])
        texts["Sources/G/A/Four.swift"] = "struct Four {\n    struct Entry {}\n}"
        texts["Sources/G/A/Low/Three.swift"] = "struct Three { let entry: Entry }"
        expectEqual(FileCycles(texts.mapValues { SourceText($0) }).amongFolders(), [])
        texts["Sources/G/A/Low/Three.swift"] = "struct Three { let entry: Four.Entry }"
        expectEqual(
            FileCycles(texts.mapValues { SourceText($0) }).amongFolders(),
            [
                ["Sources/G/A", "Sources/G/A/Low"]
            ])
    }

    @Test func dependencyCyclesAreSmall() throws {
        let files = try Self.sources()
        let cycles = FileCycles(files).larger(than: StyleRule.cycleLimit)
        let list = cycles.map { "a circle of \($0.count): " + $0.joined(separator: ", ") }
        if !cycles.isEmpty { Issue.record("\(list.joined(separator: "\n"))") }
    }

    @Test func dependencyCyclesAreFound() {
        let texts = [
            "Sources/G/A/One.swift": "struct One { let two: Two }",
            "Sources/G/A/Two.swift": "struct Two { var a = Three.b }",
            "Sources/G/A/Three.swift": "// One\nenum Three { static let b: One? = nil }",
            "Sources/G/A/Four.swift": "struct Four { let one: One }",
            "Sources/G/B/Five.swift": "struct Five { let one: One }",
        ]
        let cycles = FileCycles(texts.mapValues { SourceText($0) })
        expectEqual(
            cycles.larger(than: 2),
            [
                ["Sources/G/A/One.swift", "Sources/G/A/Three.swift", "Sources/G/A/Two.swift"]
            ])
        expectEqual(cycles.larger(than: 3), [])
    }

    @Test func oddWordsInCommentsAreFound() {
        expectEqual(lines("// a dea\u{72} task").count, 1)
        expectEqual(lines("let dea\u{72} = 1  // costly"), [])
        expectEqual(
            lines("/// What stand\u{73} in a file"), ["1: \"stand\u{73} in\": write is in, or replaces"])
    }

    private func lines(_ text: String, path: String = "Sources/Bad/Bad.swift") -> [String] {
        StyleRule.violations(in: SourceText(text), path: path).map { "\($0.line): \($0.message)" }
    }

    @Test func aCleanFilePasses() {
        let text = """
            /// A number.
            public struct Number: Equatable {
                public let value: Int
                public init(value: Int) { self.value = value }
                public static func + (a: Number, b: Number) -> Number { Number(value: a.value + b.value) }

                /// Says "try\u{3f} nothing {".
                @inlinable
                public func words() -> String { "try\u{3f} { \\(value > 0 ? "}" : "{") fatalErr" }
            }

            """
        expectEqual(lines(text), [])
    }

    @Test func longLinesFilesAndFunctionsAreFound() {
        let long = "// " + String(repeating: "x", count: 108)
        expectEqual(lines(long), ["1: the line has 111 columns, more than 110"])

        let body = String(repeating: "    work()\n", count: 69)
        expectEqual(lines("func f() {\n\(body)}\n"), ["1: f has 71 lines, more than 70; it fits no screen"])
        expectEqual(lines("func f(\n    a: () -> Void = {},\n    b: Int\n) {\n\(body)}\n").count, 1)
        expectEqual(lines("var v: Int {\n\(body)}\n").count, 1)
        expectEqual(lines("func f() {\n\(body.dropLast(11))}\n"), [])

        let file = String(repeating: "// x\n", count: 501)
        expectEqual(lines(file), ["501: the file has 501 lines, more than 500; split it by idea"])
        expectEqual(lines(file, path: "Tests/T/T.swift"), [])
    }

    @Test func librariesDoNotMentionFlags() {
        let sentence = "let a = \"check --clip\""
        expectEqual(lines(sentence, path: "Sources/Jobs/Engine/A.swift").count, 1)
        expectEqual(lines(sentence, path: "Sources/arbutus/A.swift"), [])
        expectEqual(lines("let a = \"check `clip`, a--b\"", path: "Sources/Jobs/Engine/A.swift"), [])
    }

    @Test func swallowedErrorsAndUnfinishedWorkAreFound() {
        expectEqual(lines("let a = try? f()"), [])
        expectEqual(lines("    fatal\u{45}rror(\"x\")").count, 1)
        expectEqual(lines("// TO\u{44}O later").count, 1)
        expectEqual(lines("// FIX\u{4d}E").count, 1)
        let swallowed = "do {\n    try f()\n} catch {\n    // nothing to be done\n}\n"
        expectEqual(lines(swallowed), ["3: an empty catch swallows the error: say what happens"])
        expectEqual(lines("do { try f() } catch { throw g(error) }"), [])
    }

    @Test func onlyTestsMayUseJSONSerialization() {
        let call = "let a = try JSONSerialization.jsonObject(with: b)"
        expectEqual(lines(call), ["1: JSONSerialization is banned: use Json, JSONValue or Codable"])
        expectEqual(lines(call, path: "Tests/T/T.swift"), [])
    }

    @Test func switchesOverMessagesNameEveryCase() {
        func found(_ last: String, path: String = "Sources/Protocol/Cluster/A.swift") -> [Int] {
            let text = "func f() {\n    switch a {\n    case .b: c()\n    \(last)\n    }\n}\n"
            return StyleRule.violations(in: SourceText(text), path: path).map(\.line)
        }
        expectEqual(found("default: break"), [4])
        expectEqual(found("case _: break"), [4])
        expectEqual(found("case .d, .e: break"), [])
        expectEqual(found("default: break", path: "Sources/Node/Web/A.swift"), [])
        let numbers = "    switch a {\n    case 0: b()\n    default: c()\n    }\n"
        expectEqual(lines(numbers, path: "Sources/Protocol/Cluster/A.swift"), [])
    }

    @Test func namesThatSayNothingAreFound() {
        expectEqual(lines("struct Tile\u{4d}anager {}").count, 1)
        expectEqual(lines("private final class PathHelper {}").count, 1)
        expectEqual(lines("enum StringUtils {}").count, 1)
        expectEqual(lines("let manager = FileManager.default"), [])
    }

    @Test func publicDeclarationsWantADocComment() {
        expectEqual(lines("public enum E {}"), ["1: public enum E has no /// comment"])
        expectEqual(lines("@frozen public struct S {}"), ["1: public struct S has no /// comment"])
        expectEqual(lines("public static func f<T>(_ x: T) {}"), ["1: public func f has no /// comment"])
        expectEqual(lines("public var area: Int { 1 }"), ["1: public var area has no /// comment"])
        expectEqual(lines("public var x: Int"), [])
        expectEqual(lines("public var description: String { \"\" }"), [])
        expectEqual(lines("func f() {}"), [])
        expectEqual(lines("public func f() {}", path: "Tests/T/T.swift"), [])
    }
}
