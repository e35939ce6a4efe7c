import Foundation
import TestSupport
import Testing

/// Tests that the manual's links and anchors resolve, and that the pages which comments cite exist.
struct ManualTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
        .standardizedFileURL

    private func files(below folder: String, ending: String) throws -> [URL] {
        let folder = Self.root.appending(path: folder)
        return try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter {
            $0.hasSuffix(ending)
        }
        .map { folder.appending(path: $0) }
    }

    /// Returns the anchors that sites such as GitHub generate for a page's headings.
    private func anchors(of page: URL) throws -> [String] {
        try String(contentsOf: page, encoding: .utf8).split(separator: "\n").filter { $0.hasPrefix("#") }.map
        { line in
            let words = line.drop { "# ".contains($0) }.lowercased()
            return words.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
        }
    }

    @Test func allLinksResolveAndEveryPageIsLinked() throws {
        let manual = try files(below: "docs", ending: ".md")
        var linked: Set<String> = []
        for page in manual + ["README.md", "Sources/README.md"].map({ Self.root.appending(path: $0) }) {
            let text = try String(contentsOf: page, encoding: .utf8)
            for rest in text.components(separatedBy: "](").dropFirst() where !rest.hasPrefix("http") {
                let link = rest.prefix { $0 != ")" }
                let parts = link.split(separator: "#", omittingEmptySubsequences: false)
                let target =
                    parts[0].isEmpty
                    ? page : page.deletingLastPathComponent().appending(path: parts[0]).standardizedFileURL
                linked.insert(target.path)
                let isThere = FileManager.default.fileExists(atPath: target.path)
                expectTrue(
                    try isThere && (parts.count == 1 || anchors(of: target).contains(String(parts[1]))),
                    "\(page.path): \(link)")
            }
        }
        expectEqual(manual.map(\.path).filter { !linked.contains($0) }, [])
    }

    @Test func pagesCitedInCommentsExist() throws {
        let pages = Set(try files(below: "docs", ending: ".md").map(\.lastPathComponent))
        for file in try files(below: "Sources", ending: ".swift") where !file.path.hasSuffix(".pb.swift") {
            let text = try Data(contentsOf: file)
            var start = text.startIndex
            while let end = text[start...].range(of: Data(".md".utf8)) {
                let letters = text[..<end.lowerBound].reversed().prefix { isalnum(Int32($0)) != 0 }.reversed()
                let name = String(decoding: letters, as: UTF8.self) + ".md"
                expectTrue(
                    name.first?.isUppercase != true || pages.contains(name),
                    "\(file.lastPathComponent): \(name)")
                start = end.upperBound
            }
        }
    }
}
