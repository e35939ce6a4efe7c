import Foundation

/// Reads the memory and CPU limits that Linux control groups (cgroups(7), versions 1 and 2) impose on this
/// process, as in a container or systemd unit. Ancestor groups also apply, so the smallest limit counts.
public struct ControlGroups: Sendable {
    /// One mounted hierarchy, as proc(5) describes it under mountinfo.
    private struct Mount {
        /// The control group that is mounted at `folder`.
        let root: Substring
        let folder: String
        /// The controllers, such as `memory` and `cpu`. The list is empty for version 2, which has all.
        let controllers: [Substring]

        init?(_ line: Substring) {
            let halves = line.split(separator: " " as Character).split(separator: "-", maxSplits: 1)
            guard halves.count == 2 else { return nil }
            let (fields, kind) = (Array(halves[0]), Array(halves[1]))
            guard fields.count > 4, kind.count > 2, kind[0] == "cgroup" || kind[0] == "cgroup2" else {
                return nil
            }
            root = fields[3]
            // Spaces in paths are escaped in octal.
            folder = String(fields[4]).replacing("\\040", with: " ")
            controllers = kind[0] == "cgroup2" ? [] : kind[2].split(separator: ",")
        }

        /// Returns the folders of a group and its ancestors, or nil if it is not under this mount.
        func folders(of group: Substring) -> [String]? {
            let top = root == "/" ? "" : root
            guard group == root || group.hasPrefix(top + "/") else { return nil }
            let steps = group.dropFirst(top.count).split(separator: "/")
            return (0...steps.count).map { folder + steps.prefix($0).map { "/" + $0 }.joined() }
        }
    }

    /// The folders that hold the limit files of each controller.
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
                let matching = mounts.filter {
                    names.isEmpty ? $0.controllers.isEmpty : $0.controllers.contains(controller)
                }
                let found = matching.compactMap { $0.folders(of: group[2]) }
                // A container may mount only its own group, while /proc gives the group's path on the host.
                return found.isEmpty ? matching.map(\.folder) : found.flatMap(\.self)
            }
        }
        (memoryFolders, processorFolders) = (folders("memory"), folders("cpu"))
    }

    /// The control groups of this process. They impose no limits on a system without cgroups.
    public static var current: ControlGroups {
        ControlGroups(
            groups: ProcFile.text("/proc/self/cgroup"), mounts: ProcFile.text("/proc/self/mountinfo"))
    }

    /// The memory limit in bytes, if any. Above `memory.high` the process is throttled almost to a halt, and
    /// above the other limits it is killed.
    public var memory: Int? {
        let files = ["memory.max", "memory.high", "memory.limit_in_bytes"]
        return memoryFolders.flatMap { folder in
            // In version 1, this includes the limits of parents that a container cannot see.
            let inherited = Self.tokens("\(folder)/memory.stat").drop { $0 != "hierarchical_memory_limit" }
                .dropFirst().prefix(1)
            return (files.compactMap { Self.tokens("\(folder)/\($0)").first } + inherited).compactMap {
                Int($0)
            }
        }.min()
    }

    /// The CPU quota in cores, if any.
    public var processors: Double? {
        processorFolders.compactMap { folder -> Double? in
            var tokens = Self.tokens("\(folder)/cpu.max")
            if tokens.isEmpty {
                tokens =
                    Self.tokens("\(folder)/cpu.cfs_quota_us") + Self.tokens("\(folder)/cpu.cfs_period_us")
            }
            guard tokens.count == 2, let quota = Double(tokens[0]), let period = Double(tokens[1]), quota > 0,
                period > 0
            else { return nil }
            return quota / period
        }.min()
    }

    private static func tokens(_ path: String) -> [Substring] {
        guard let bytes = FileManager.default.contents(atPath: path) else { return [] }
        return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    }
}
