import Foundation
import Raster

/// What the control groups of this process allow it (cgroups(7)), versions 1 and 2. A systemd unit and a
/// container each are a group, and each group above one's own holds its members back as well: the smallest
/// limit on the way up counts.
public struct ControlGroups: Sendable {
    /// One mounted hierarchy, as proc(5) describes it under mountinfo.
    private struct Mount {
        /// The group that is seen at `folder`.
        let root: Substring
        let folder: String
        /// `memory`, `cpu` and others; empty: version 2, with all of them.
        let controllers: [Substring]

        init?(_ line: Substring) {
            let halves = line.split(separator: " - ", maxSplits: 1)
            guard halves.count == 2 else { return nil }
            let (fields, kind) = (halves[0].split(separator: " "), halves[1].split(separator: " "))
            guard fields.count > 4, kind.count > 2, kind[0] == "cgroup" || kind[0] == "cgroup2" else {
                return nil
            }
            root = fields[3]
            // Blanks in paths are told as octal numbers.
            folder = String(fields[4]).replacing("\\040", with: " ")
            controllers = kind[0] == "cgroup2" ? [] : kind[2].split(separator: ",")
        }

        /// The folders of this group and of those above it; nil when it is not below this mount.
        func folders(of group: Substring) -> [String]? {
            let top = root == "/" ? "" : root
            guard group == root || group.hasPrefix(top + "/") else { return nil }
            let steps = group.dropFirst(top.count).split(separator: "/")
            return (0...steps.count).map { folder + steps.prefix($0).map { "/" + $0 }.joined() }
        }
    }

    /// Folders with limits, by the controller that they limit.
    private let memoryFolders: [String]
    private let processorFolders: [String]

    /// - Parameters:
    ///   - groups: the text of /proc/self/cgroup.
    ///   - mounts: the text of /proc/self/mountinfo.
    public init(groups: String, mounts: String) {
        let mounts = mounts.split(separator: "\n").compactMap(Mount.init)
        let groups = groups.split(separator: "\n").map {
            $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        }
        func folders(_ controller: Substring) -> [String] {
            groups.filter { $0.count == 3 }.flatMap { group in
                let names = group[1].split(separator: ",")
                guard names.isEmpty || names.contains(controller) else { return [String]() }
                let able = mounts.filter {
                    names.isEmpty ? $0.controllers.isEmpty : $0.controllers.contains(controller)
                }
                let found = able.compactMap { $0.folders(of: group[2]) }
                // A container may see its own group alone, and be told its name outside.
                return found.isEmpty ? able.map(\.folder) : found.flatMap(\.self)
            }
        }
        (memoryFolders, processorFolders) = (folders("memory"), folders("cpu"))
    }

    /// Those of this process; without any where the system has none.
    public static var own: ControlGroups {
        ControlGroups(
            groups: ProcFile.text("/proc/self/cgroup"), mounts: ProcFile.text("/proc/self/mountinfo"))
    }

    /// Bytes that the process may hold; nil without a limit. Above `memory.high` it is slowed down until it
    /// hardly moves, above the others it is killed.
    public var memory: Int? {
        let files = ["memory.max", "memory.high", "memory.limit_in_bytes"]
        return memoryFolders.flatMap { folder in
            files.compactMap { Self.words("\(folder)/\($0)").first.flatMap { Int($0) } }
        }.min()
    }

    /// Processors' time that the process may use in a second, in seconds; nil without a limit.
    public var processors: Double? {
        processorFolders.compactMap { folder -> Double? in
            var words = Self.words("\(folder)/cpu.max")
            if words.isEmpty {
                words = Self.words("\(folder)/cpu.cfs_quota_us") + Self.words("\(folder)/cpu.cfs_period_us")
            }
            guard words.count == 2, let quota = Double(words[0]), let period = Double(words[1]), quota > 0,
                period > 0
            else { return nil }
            return quota / period
        }.min()
    }

    private static func words(_ path: String) -> [Substring] {
        guard let bytes = FileManager.default.contents(atPath: path) else { return [] }
        return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    }
}
