import Cluster
import Foundation
import Simulator
import TestSupport
import Testing

/// Tests the simulator's checks: each bug that can be switched on in the protocol must violate the invariant
/// that its documentation names.
struct DeliberateFaultTests {
    /// Returns the invariant for each fault, parsed from the tables in the documentation of
    /// `DeliberateFault`.
    private static func documented() throws -> [String: String] {
        let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
        let file = root.appending(path: "Sources/Protocol/Cluster/DeliberateFault.swift")
        var named: [String: String] = [:]
        for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
            let cells = line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            guard cells.count == 4, cells[1].hasPrefix("`") else { continue }
            named[cells[1].filter { $0 != "`" }] = cells[3].split(separator: " ").first.map(String.init)
        }
        return named
    }

    @Test func theListIsComplete() throws {
        try expectEqual(Self.documented().keys.sorted(), DeliberateFault.allCases.map(\.rawValue).sorted())
    }

    /// The compiler accepts any name after `fault.isInjected`, so this finds misspelt and unused names.
    @Test func theSourcesUseExactlyTheDeclaredFaults() throws {
        let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Sources")
        var asked: Set<String> = []
        for path in try FileManager.default.subpathsOfDirectory(atPath: root.path)
        where path.hasSuffix(".swift") && (path.contains("Cluster/") || path.contains("Simulator/")) {
            let code = try String(contentsOf: root.appending(path: path), encoding: .utf8)
            for rest in code.components(separatedBy: "fault.isInjected.").dropFirst() {
                asked.insert(String(rest.prefix { $0.isLetter }))
            }
        }
        expectEqual(asked, Set(DeliberateFault.allCases.map(\.rawValue)))
    }

    @Test(arguments: DeliberateFault.allCases)
    func isNoticed(_ fault: DeliberateFault) throws {
        let wanted = try unwrap(try Self.documented()[fault.rawValue])
        var found: [String] = []
        for (tried, options) in FaultScenarios.runs(for: fault).enumerated() {
            guard let violation = Simulation.run(options).violation else { continue }
            found.append(violation.invariant)
            if violation.invariant == wanted {
                print("\(fault): \(violation.invariant) after \(tried + 1) runs")
                return
            }
        }
        Issue.record("\(fault) should break \(wanted) and broke \(found)")
    }
}
