import Foundation

@testable import arbutus

/// Reads files from the source checkout, for tests that check the documentation.
enum Repository {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
        .standardizedFileURL

    static func text(_ path: String) throws -> String {
        try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }

    /// Returns the paths of all files below a folder that have one of the suffixes, relative to the root.
    static func files(below folder: String, suffixes: [String]) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: root.appending(path: folder).path)
            .filter { suffixes.contains(where: $0.hasSuffix) }.sorted().map { "\(folder)/\($0)" }
    }
}

extension NodeSettings {
    /// Reads the settings as an ordinary user would on a machine with 3 cores and 10 GB.
    init(example table: SettingsTable, user: UInt32 = 1000) throws {
        try self.init(
            table, hostName: "vm 1", home: "/home/u", cores: 3, installed: 10_000_000_000, user: user)
    }
}
