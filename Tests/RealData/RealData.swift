import Foundation

/// Locates the real satellite scenes that tests use. `Tests/python/real_scenes.py` extracts them from
/// packages, and a test fails without them.
public enum RealData {
    /// The error that is thrown if the scenes are not installed.
    public struct Missing: Error, CustomStringConvertible {
        public var description: String { "the real scenes are missing; run scripts/setup --test" }
    }

    /// A winter scene of Sentinel-2 level 1C.
    public static let winter = "S2A_33UUU_20170216_L1C"

    /// Returns the path of a file or folder in the test data.
    public static func path(_ name: String) throws -> String {
        let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../.build-data")
            .standardizedFileURL.path
        guard FileManager.default.fileExists(atPath: folder + "/reference.json") else { throw Missing() }
        return "\(folder)/\(name)"
    }

    /// Returns the sorted paths of a folder's entries.
    public static func paths(in name: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: path(name)).sorted().map {
            try path("\(name)/\($0)")
        }
    }

    /// Returns the path of the Sentinel-2 forest scene of a day, such as `20160805`.
    public static func forest(_ day: String) throws -> String { try path("forest/S2A_35TLM_\(day)_0_L2A") }
}
