import Foundation
import TestSupport
import Testing

/// Checks the repository against `ModuleRules`, and tests that each rule can fail.
struct ModuleRulesTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")

    private func text(_ path: String) throws -> String {
        try String(contentsOf: Self.root.appending(path: path), encoding: .utf8)
    }

    @Test func theModulesKeepTheRules() throws {
        var files: [String: String] = [:]
        for path in try StyleTests.files() { files[path] = try text(path) }
        let rules = ModuleRules(files)
        let pure = ModuleRules.pureModules(in: try text("Sources/README.md"))
        #expect(pure.isSuperset(of: ["Basics", "Cluster", "Plans"]))
        expectEqual(rules.impurities(in: pure), [])
        expectEqual(rules.unusedDependencies(in: try text("Package.swift")), [])
        expectEqual(rules.undeclaredImports(in: try text("Package.swift")), [])
    }

    @Test func theOverviewSaysWhichModulesArePure() {
        let overview = """
            ## One (pure)
            | `A` | Decides. |
            ## Two
            | `B` | Acts. |
            | `C` | Parses (pure). |
            """
        expectEqual(ModuleRules.pureModules(in: overview), ["A", "C"])
    }

    @Test func impureImportsAndNamesAreFound() {
        let rules = ModuleRules([
            "Sources/G/A/One.swift": "package import CGDAL\nimport B\nimport Foundation",
            "Sources/G/B/Two.swift": "let now = Date()  // Thread\nlet dates: DateRange",
            "Sources/G/C/Three.swift": "import CGDAL",
        ])
        expectEqual(
            rules.impurities(in: ["A", "B"]),
            [
                "Sources/G/A/One.swift imports CGDAL", "Sources/G/B/Two.swift uses Date",
            ])
    }

    @Test func unusedAndUndeclaredDependenciesAreFound() {
        let manifest = """
            targets: [
                .systemLibrary(name: "C"),
                .target(name: "A", dependencies: ["B", "C", "Yams"]),
                .target(name: "B"),
                .testTarget(name: "ATests", dependencies: ["A", "B"]),
            ], swiftLanguageModes: [.v6]
            let groups = ["G": ["A", "B", "C"]]
            """
        let rules = ModuleRules([
            "Sources/G/A/One.swift": "public import struct B.Two\n// import C",
            "Tests/ATests/OneTests.swift": "@testable import A\nimport C\nimport TestSupport",
            "Sources/G/B/Two.swift": "import A\nimport Foundation\nimport Yams",
        ])
        expectEqual(
            rules.unusedDependencies(in: manifest), ["A does not import C", "ATests does not import B"])
        expectEqual(
            rules.undeclaredImports(in: manifest), ["B does not declare A", "B does not declare Yams"])
    }
}
