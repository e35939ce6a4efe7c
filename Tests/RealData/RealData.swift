import Foundation

/// The real scenes that `Tests/python/real_scenes.py` takes from packages. A test fails without them.
public enum RealData {
    /// They are not there.
    public struct Missing: Error, CustomStringConvertible {
        public var description: String { "the real scenes are missing; run scripts/setup --test" }
    }

    /// A winter scene of Sentinel-2 level 1C.
    public static let winter = "S2A_33UUU_20170216_L1C"

    /// The path of a file or folder among them.
    public static func path(_ name: String) throws -> String {
        let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../.build-data")
            .standardizedFileURL.path
        guard FileManager.default.fileExists(atPath: folder + "/reference.json") else { throw Missing() }
        return "\(folder)/\(name)"
    }

    /// The paths of all that a folder holds, by name.
    public static func paths(in name: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: path(name)).sorted().map {
            try path("\(name)/\($0)")
        }
    }

    /// The forest on a day, `20160805`.
    public static func forest(_ day: String) throws -> String { try path("forest/S2A_35TLM_\(day)_0_L2A") }
}
